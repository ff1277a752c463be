// Stand-ins for the public images that the tutorial names, because a test can pull none. They hold the real programs,
// from conda-forge, and follow the public images' conventions as far as the tutorial uses them.
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { buildTestImage, condaForgeProgram, mustRunCommand, needsPrograms } from '@skep/testing';
import { buildPostgresImage, postgresProgram } from '@skep/testing/databases';

/** It has the layout of the tutorial's version, and other tests install it anyway. */
const POSTGRES_MAJOR = 15;
const BUN = await condaForgeProgram('bun', 'bun', { ignoresPath: true });

export const NEEDS_PROGRAMS = needsPrograms({ postgres: await postgresProgram(POSTGRES_MAJOR), bun: BUN });

/** Adds a conda environment, and the system's libraries that its program loads, to an archive. */
const ADD_PROGRAM = `prefix=$(dirname $(dirname $1))
tar --delete --file $0 etc/passwd etc/group
tar --append --file $0 --directory $2 etc/passwd etc/group
tar --append --file $0 --exclude include --exclude man --exclude doc --exclude '*.a' --exclude conda-meta $prefix
tar --append --file $0 --dereference $(ldd $1 | grep -o '\\s/lib[^ ]*' | sort --unique)`;

/** Writes the images into a directory, and returns the script that imports them where it is mounted. */
export async function buildTutorialImages(directory: string, mountedAt: string): Promise<string> {
  const [postgres, base] = await Promise.all([buildPostgresImage(POSTGRES_MAJOR), buildTestImage()]);
  const extras = `${directory}/extras`;
  mkdirSync(`${extras}/etc`, { recursive: true });
  writeFileSync(`${extras}/etc/passwd`, 'root:x:0:0::/root:/bin/sh\nbun:x:1000:1000::/tmp:/bin/sh\n');
  writeFileSync(`${extras}/etc/group`, 'root:x:0:\nbun:x:1000:\n');
  writeFileSync(`${directory}/postgres.tar`, postgres.archive);
  writeFileSync(`${directory}/bun.tar`, base.archive);
  await mustRunCommand(['sh', '-ec', ADD_PROGRAM, `${directory}/bun.tar`, BUN ?? '', extras]);
  const toImport = (file: string, reference: string, ...changes: string[]): string =>
    `docker import ${changes.map((change) => `-c '${change}'`).join(' ')} ${mountedAt}/${file} ${reference}`;
  return [
    toImport('postgres.tar', 'postgres:17-trixie', ...postgres.changes, 'STOPSIGNAL SIGINT'),
    toImport('bun.tar', 'oven/bun:1-alpine', `ENV PATH=/bin:${path.dirname(BUN ?? '')}`),
  ].join('\n');
}
