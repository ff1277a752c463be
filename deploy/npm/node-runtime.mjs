import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const REQUIRED_MAJOR = 24;

/** Exists only in a global installation from Git, where npm may lose the optional dependency. */
export const INCLUDED_NODE = fileURLToPath(
  new URL(process.platform === 'win32' ? 'node.exe' : 'node', import.meta.url),
);

const require = createRequire(import.meta.url);

/**
 * The Node.js binary that can run Skep: the running one if it is recent enough, or else the one that npm installed as
 * an optional dependency for this platform. Throws if there is neither.
 * @returns {string}
 */
export function suitableNode() {
  if (Number.parseInt(process.versions.node, 10) >= REQUIRED_MAJOR) return process.execPath;
  if (existsSync(INCLUDED_NODE)) return INCLUDED_NODE;
  const pinned = pinnedNode();
  if (pinned !== undefined) return pinned;
  throw new Error(
    `Skep needs Node.js ${REQUIRED_MAJOR} or newer, but this is ${process.version}, and npm installed no other for ` +
      `${process.platform} on ${process.arch}. Upgrade Node.js, or reinstall Skep with its optional dependencies.`,
  );
}

/**
 * The Node.js binary that npm installed as an optional dependency for this platform.
 * @returns {string | undefined}
 */
export function pinnedNode() {
  for (const name of Object.keys(require('../../package.json').optionalDependencies)) {
    const folder = require.resolve.paths(name).find((modules) => existsSync(path.join(modules, name, 'package.json')));
    if (folder === undefined) continue;
    const { bin, os, cpu } = JSON.parse(readFileSync(path.join(folder, name, 'package.json'), 'utf8'));
    if ([os].flat().includes(process.platform) && [cpu].flat().includes(process.arch)) {
      return path.join(folder, name, bin.node);
    }
  }
  return undefined;
}
