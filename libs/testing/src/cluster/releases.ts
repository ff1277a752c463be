import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { mustRunCommand, runCommand } from '../lab/command.ts';
import { LAB_CACHE } from '../lab/debian-suite.ts';
import { withFileLock } from '../lab/file-lock.ts';
import { findOnPath } from '../lab/lab-requirements.ts';
import { type SkipOptions, skipUnless } from '../test-outcomes.ts';

export const ROOT = path.resolve(import.meta.dirname, '../../../..');

const BUILD_TIMEOUT_MS = 15 * 60_000;

const NODE = 'node_modules/.bin/node';
/** A release's types were checked before it was released. */
const COMPILE = [NODE, 'node_modules/typescript7/bin/tsc', '--build', '--noCheck'];
const BUNDLE = [NODE, 'tools/package/src/build-release.ts'];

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
    build: [COMPILE, ['deploy/build-release.sh']],
  },
  {
    name: 'bc7ba48d',
    commit: 'bc7ba48d9c5431fd93e127561aa2a31977c8c80d',
    featureLevel: 8,
    build: [COMPILE, BUNDLE],
  },
  {
    name: 'cf003ee5',
    commit: 'cf003ee59e6cfd4bf47a072d7826c9c42ba65dc1',
    featureLevel: 9,
    build: [COMPILE, BUNDLE],
  },
  {
    name: '0a530a9f',
    commit: '0a530a9ff5d43a7006a9ad782c3a5615d0abb0ab',
    featureLevel: 10,
    build: [COMPILE, BUNDLE],
  },
  {
    name: 'be669119',
    commit: 'be66911984031ce2308f07fcb3fa6c4a59c7563f',
    featureLevel: 11,
    build: [COMPILE, BUNDLE],
  },
  {
    name: '3d53a10b',
    commit: '3d53a10b426b820ee4224c622ca656f18c4696dd',
    featureLevel: 12,
    build: [COMPILE, BUNDLE],
  },
];

/** The only release that a running cluster can be upgraded from. */
export const PREVIOUS_RELEASE = RELEASES.at(-1) as Release;

/** The directory with what record.ts has recorded from a release's programs. */
export function recordingsOf({ name }: Release): string {
  return path.join(ROOT, 'test/integration/testdata', name);
}

function cacheOf({ commit }: Release): string {
  return `${LAB_CACHE}/releases/${commit}`;
}

/** False without Git, in a shallow clone and in an exported tree. */
export async function canBuild({ commit }: Release): Promise<boolean> {
  if (findOnPath('git') === undefined) return false;
  return (await runCommand(['git', 'cat-file', '-e', `${commit}^{tree}`], { cwd: ROOT })).code === 0;
}

/** Skips tests that cannot build a release. */
export async function needsHistory(release: Release): Promise<SkipOptions> {
  return skipUnless(
    await canBuild(release),
    `Needs the commit ${release.name}. Use a Git clone with its full history.`,
  );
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
  // An archive gets the line ends of a working tree, and scripts with CRLF do not start.
  const git = ['git', '-c', 'core.autocrlf=false', '-c', 'core.eol=lf'];
  await mustRunCommand([...git, 'archive', `--output=${checkout}/source.tar`, commit], { cwd: ROOT });
  const run = (step: readonly string[]): Promise<string> =>
    mustRunCommand(step, { cwd: checkout, timeoutMs: BUILD_TIMEOUT_MS });
  await run(['tar', '--extract', '--file=source.tar']);
  await run(['npm', 'ci', `--prefix=${checkout}`, '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund']);
  // npm 10 deletes this link when it discards the Node.js packages of other platforms.
  rmSync(`${checkout}/${NODE}`, { force: true });
  symlinkSync(`../node-linux-${process.arch}/bin/node`, `${checkout}/${NODE}`);
  for (const step of build) await run(step);
  return `${checkout}/deploy/dist/release`;
}
