import { cpSync, existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { mustRunCommand, nodeBinary, withFileLock } from '@skep/testing';
import { inject } from 'vitest';

const BUILD_TIMEOUT_MS = 600_000;

export const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));

export const VERSION = (JSON.parse(readFileSync(`${CHECKOUT}/package.json`, 'utf8')) as { version: string }).version;

/** The directory with every package of the current build. The first file of a run that needs them builds them. */
export async function builtPackages(): Promise<string> {
  const directory = `${inject('runDirectory')}/packages`;
  const build = async (): Promise<void> => {
    if (existsSync(`${directory}/SHA256SUMS`)) return;
    const command = [nodeBinary(), `${CHECKOUT}/tools/package/src/main.ts`, '--output', directory];
    await mustRunCommand(command, { timeoutMs: BUILD_TIMEOUT_MS });
  };
  await withFileLock(`${directory}.lock`, build, BUILD_TIMEOUT_MS);
  return directory;
}

/** Copies the .deb for amd64 into a directory, and returns the copy's path. */
export async function copyDeb(directory: string): Promise<string> {
  const name = `skep_${VERSION}_amd64.deb`;
  cpSync(`${await builtPackages()}/${name}`, `${directory}/${name}`);
  return `${directory}/${name}`;
}
