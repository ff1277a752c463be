// npm's "prepare" script: builds the programs when Skep is installed from Git, or packed. It runs on any Node.js.
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { INCLUDED_NODE, suitableNode } from '../../../deploy/npm/node-runtime.mjs';

const root = realpathSync(fileURLToPath(new URL('../../..', import.meta.url)));
const { env } = process;

// npm also runs this script after "npm ci" in a checkout, where nothing needs to be built. It sets this variable only
// when it treats the folder as a package to install or pack.
if (env.npm_package_resolved !== undefined) {
  // "npm install -g" passes its -g on to the second npm that should install the dependencies of its temporary clone.
  // That one installs no dependencies. It links the clone into the global folder instead, replacing what the first
  // npm has unpacked there, which may include the pinned Node.js.
  const isGlobalClone = env._PACOTE_NO_PREPARE_ !== undefined && env.npm_config_global === 'true';
  if (isGlobalClone) undoGlobalLink();
  if (isGlobalClone || !existsSync(path.join(root, 'node_modules', 'esbuild'))) installDependencies();
  const node = suitableNode();
  run(node, ['node_modules/typescript7/bin/tsc', '--build']);
  run(node, ['tools/package/src/build-release.ts']);
  if (isGlobalClone && node !== process.execPath) copyFileSync(node, INCLUDED_NODE);
} else if (existsSync(path.join(root, 'node_modules', '.bin'))) {
  await import('./link-node.mjs');
}

/** Gives the first npm a real folder to unpack into. The clone is deleted after the installation. */
function undoGlobalLink() {
  const link = path.join(env.npm_config_global_prefix, process.platform === 'win32' ? '' : 'lib', 'node_modules/skep');
  if (!lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() || realpathSync(link) !== root) return;
  unlinkSync(link);
  mkdirSync(link, { recursive: true });
}

function installDependencies() {
  const options = ['--global=false', '--location=project', `--prefix=${root}`, '--include=dev', '--include=optional'];
  run(process.execPath, [env.npm_execpath, 'ci', '--ignore-scripts', '--no-audit', ...options]);
}

/**
 * @param {string} node
 * @param {string[]} args
 */
function run(node, args) {
  execFileSync(node, args, { cwd: root, stdio: ['ignore', process.stderr, process.stderr] });
}
