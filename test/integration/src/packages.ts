import { cpSync } from 'node:fs';
import { inject } from 'vitest';
import { buildPackages, VERSION } from './package-builds.ts';

export { CHECKOUT, VERSION } from './package-builds.ts';

/** The directory with every package of the current build. */
export function builtPackages(): Promise<string> {
  return buildPackages(inject('runDirectory'));
}

/** Copies the .deb for amd64 into a directory, and returns the copy's path. */
export async function copyDeb(directory: string): Promise<string> {
  const name = `skep_${VERSION}_amd64.deb`;
  cpSync(`${await buildPackages(inject('runDirectory'), 'deb-amd64')}/${name}`, `${directory}/${name}`);
  return `${directory}/${name}`;
}
