// What several files of a run need, or what only computes. Each is built once, by whoever asks first.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { mustRunCommand, nodeBinary, withFileLock } from '@skep/testing';

const BUILD_TIMEOUT_MS = 900_000;

export const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));

export const VERSION = (JSON.parse(readFileSync(`${CHECKOUT}/package.json`, 'utf8')) as { version: string }).version;

export const NPM_INSTALL = 'npm install --prefer-offline --no-audit';

/** Runs a script in a folder, as in a user's shell: without npm's variables and the Node.js that the project pins. */
export function userShell(script: string, cwd: string, prefix: readonly string[] = []): Promise<string> {
  mkdirSync(cwd, { recursive: true });
  const unset = Object.keys(process.env).flatMap((name) => (name.startsWith('npm_') ? ['-u', name] : []));
  const PATH = (process.env['PATH'] ?? '')
    .split(':')
    .filter((folder) => !folder.includes('node_modules'))
    .join(':');
  const options = { cwd, env: { PATH }, timeoutMs: BUILD_TIMEOUT_MS };
  return mustRunCommand([...prefix, 'env', ...unset, 'sh', '-ec', script], options);
}

/** A build that failed is repeated by the next caller, who then sees its error. */
async function buildOnce(directory: string, build: () => Promise<unknown>): Promise<string> {
  const buildIfMissing = async (): Promise<void> => {
    if (existsSync(`${directory}.built`)) return;
    rmSync(directory, { recursive: true, force: true });
    await build();
    writeFileSync(`${directory}.built`, '');
  };
  await withFileLock(`${directory}.lock`, buildIfMissing, BUILD_TIMEOUT_MS);
  return directory;
}

/** Returns the directory with the current build's packages: those of `targets`, or else all. */
export function buildPackages(runDirectory: string, ...targets: string[]): Promise<string> {
  const directory = [`${runDirectory}/packages`, ...targets].join('-');
  const command = [nodeBinary(), `${CHECKOUT}/tools/package/src/main.ts`, '--output', directory, ...targets];
  return buildOnce(directory, () => mustRunCommand(command, { timeoutMs: BUILD_TIMEOUT_MS }));
}

/** Installs a commit of the working tree globally, so that uncommitted changes are tested too. Returns the prefix. */
export function installFromGit(runDirectory: string): Promise<string> {
  const directory = `${runDirectory}/npm-git-global`;
  const git = `git --git-dir=checkout --work-tree=${CHECKOUT} -c user.name=test -c user.email=`;
  const script = `git init --quiet --bare checkout
    ${git} add --all
    ${git} commit --quiet --allow-empty --no-verify --no-gpg-sign --message=test
    ${NPM_INSTALL} --global --prefix "$PWD" "git+file://$PWD/checkout"`;
  return buildOnce(directory, () => userShell(script, directory));
}
