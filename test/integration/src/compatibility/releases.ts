import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { LAB_CACHE, mustRunCommand, runCommand, withFileLock } from '@skep/testing';

export const ROOT = path.resolve(import.meta.dirname, '../../../..');

const BUILD_TIMEOUT_MS = 15 * 60_000;

export interface Release {
  /** The abbreviated commit. */
  readonly name: string;
  readonly commit: string;
  readonly featureLevel: number;
  /** The commands that build its programs once its dependencies are installed. */
  readonly build: readonly (readonly string[])[];
}

/** Every release, oldest first. After adding one, run `npm run record -w @skep/integration -- NAME`. */
export const RELEASES: readonly Release[] = [
  {
    name: '220734c',
    commit: '220734c015b8203762f94c9dd25a00d0aa99b0e0',
    featureLevel: 6,
    build: [['node_modules/.bin/node', 'node_modules/typescript7/bin/tsc', '--build'], ['deploy/build-release.sh']],
  },
  {
    name: 'bc7ba48d',
    commit: 'bc7ba48d9c5431fd93e127561aa2a31977c8c80d',
    featureLevel: 8,
    // Nx must not take the checkout for a part of the workspace whose tests are running.
    build: [
      ['env', '--unset=NX_WORKSPACE_ROOT', '--unset=NX_WORKSPACE_ROOT_PATH', 'NX_DAEMON=false', 'npm', 'run', 'build'],
    ],
  },
  {
    name: 'cf003ee5',
    commit: 'cf003ee59e6cfd4bf47a072d7826c9c42ba65dc1',
    featureLevel: 9,
    build: [
      ['node_modules/.bin/node', 'node_modules/typescript7/bin/tsc', '--build'],
      ['npm', 'run', 'build', '--workspace=clients/dashboard'],
      ['node_modules/.bin/node', 'tools/package/src/build-release.ts'],
    ],
  },
];

/** The directory with what record.ts has recorded from a release's programs. */
export function recordingsOf({ name }: Release): string {
  return path.join(ROOT, 'test/integration/testdata', name);
}

function cacheOf({ commit }: Release): string {
  return `${LAB_CACHE}/releases/${commit}`;
}

/** False in a shallow clone or an exported tree, unless an earlier run has cached the build. */
export async function canBuild(release: Release): Promise<boolean> {
  if (existsSync(cacheOf(release))) return true;
  const lookup = await runCommand(['sh', '-c', `git cat-file -e '${release.commit}^{tree}'`], { cwd: ROOT });
  return lookup.code === 0;
}

/** The directory with the programs of a release. They are built once per machine. */
export async function cachedRelease(release: Release): Promise<string> {
  const cache = cacheOf(release);
  const build = async (): Promise<void> => {
    if (existsSync(cache)) return;
    const checkout = `${cache}.build`;
    renameSync(await buildRelease(release, checkout), cache);
    rmSync(checkout, { recursive: true });
  };
  await withFileLock(`${cache}.lock`, build, BUILD_TIMEOUT_MS);
  return cache;
}

/** Replaces `checkout` with a release's commit, built with its own lock file. Returns the directory of its programs. */
export async function buildRelease({ commit, build }: Release, checkout: string): Promise<string> {
  rmSync(checkout, { recursive: true, force: true });
  mkdirSync(checkout, { recursive: true });
  await mustRunCommand(['git', 'archive', `--output=${checkout}/source.tar`, commit], { cwd: ROOT });
  const steps = [
    ['tar', '--extract', '--file=source.tar'],
    ['npm', 'ci', `--prefix=${checkout}`, '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'],
    ...build,
  ];
  for (const step of steps) await mustRunCommand(step, { cwd: checkout, timeoutMs: BUILD_TIMEOUT_MS });
  return `${checkout}/deploy/dist/release`;
}
