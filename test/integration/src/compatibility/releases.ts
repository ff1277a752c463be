import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { LAB_CACHE, mustRunCommand, runCommand, withFileLock } from '@skep/testing';

/** The last release. After changing it, run `npm run record -w @skep/integration`. */
export const RELEASED_COMMIT = '220734c015b8203762f94c9dd25a00d0aa99b0e0';

export const ROOT = path.resolve(import.meta.dirname, '../../../..');

/** What record.ts has recorded from the released programs. */
export const RECORDED = path.join(ROOT, 'test/integration/testdata', RELEASED_COMMIT.slice(0, 7));

const CACHED_RELEASE = `${LAB_CACHE}/releases/${RELEASED_COMMIT}`;
const BUILD_TIMEOUT_MS = 15 * 60_000;

/** False in a shallow clone or an exported tree, unless an earlier run has cached the build. */
export async function canBuildRelease(): Promise<boolean> {
  if (existsSync(CACHED_RELEASE)) return true;
  const lookup = await runCommand(['sh', '-c', `git cat-file -e '${RELEASED_COMMIT}^{tree}'`], { cwd: ROOT });
  return lookup.code === 0;
}

/** The directory with the programs of the released commit. They are built once per machine. */
export async function cachedRelease(): Promise<string> {
  const build = async (): Promise<void> => {
    if (existsSync(CACHED_RELEASE)) return;
    const checkout = `${CACHED_RELEASE}.build`;
    renameSync(await buildReleasedCommit(checkout), CACHED_RELEASE);
    rmSync(checkout, { recursive: true });
  };
  await withFileLock(`${CACHED_RELEASE}.lock`, build, BUILD_TIMEOUT_MS);
  return CACHED_RELEASE;
}

/** Replaces `checkout` with the released commit, built with its own lock file. Returns the directory of its release. */
export async function buildReleasedCommit(checkout: string): Promise<string> {
  rmSync(checkout, { recursive: true, force: true });
  mkdirSync(checkout, { recursive: true });
  await mustRunCommand(['git', 'archive', `--output=${checkout}/source.tar`, RELEASED_COMMIT], { cwd: ROOT });
  const steps = [
    ['tar', '--extract', '--file=source.tar'],
    ['npm', 'ci', `--prefix=${checkout}`, '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'],
    ['node_modules/.bin/node', 'node_modules/typescript7/bin/tsc', '--build'],
    ['deploy/build-release.sh'],
  ];
  for (const step of steps) await mustRunCommand(step, { cwd: checkout, timeoutMs: BUILD_TIMEOUT_MS });
  return `${checkout}/deploy/dist/release`;
}
