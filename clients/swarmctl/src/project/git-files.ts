// Git says which files are the project's. It also reads the .gitignore files of a folder that is no repository.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const OUTPUT_BYTES_MAX = 256 * 1024 * 1024;
const DEADLINE_MS = 10 * 60_000;
const LIST_IGNORED = ['ls-files', '-z', '--others', '--ignored', '--exclude-standard', '--directory'];

/** The project's repository, or else its folder. A repository of the whole home directory does not count. */
export function findProjectRoot(project: string, home: string): string {
  for (let at = project; at !== home && at !== path.dirname(at); at = path.dirname(at)) {
    if (existsSync(path.join(at, '.git'))) return at;
  }
  return project;
}

/** The absolute paths that Git ignores. A folder stands for everything in it. */
export function listIgnored(root: string): Promise<readonly string[]> {
  return listPaths(root, LIST_IGNORED);
}

export function listTracked(root: string): Promise<readonly string[]> {
  return listPaths(root, ['ls-files', '-z']);
}

/** What the index has and a checkout may lack: submodules, and the files outside a sparse checkout. */
export function listUnfetched(root: string): Promise<readonly string[]> {
  const pathOf = (entry: string): string => /^(?:S |\S 160000 )[^\t]*\t(.*)/s.exec(entry)?.[1] ?? '';
  return listPaths(root, ['ls-files', '-z', '-t', '--stage'], { pathOf });
}

/** Those of the absolute paths that Git would ignore. They need not exist, but must not be behind a link. */
export function filterIgnored(root: string, paths: readonly string[]): Promise<readonly string[]> {
  return listPaths(root, ['check-ignore', '--no-index', '-z', '--stdin'], {
    input: paths.map((one) => `${one}\0`).join(''),
  });
}

/** Throws if Git is needed and fails. */
async function listPaths(
  root: string,
  command: readonly string[],
  { input = '', pathOf = (entry: string): string => entry } = {},
): Promise<readonly string[]> {
  const list = async (...flags: readonly string[]): Promise<readonly string[]> =>
    (await git(root, [...flags, ...command], input))
      .split('\0')
      .map(pathOf)
      .filter(Boolean)
      .map((name) => path.resolve(root, name));
  if (existsSync(path.join(root, '.git'))) return list();
  if (!existsSync(path.join(root, '.gitignore'))) return [];
  const empty = mkdtempSync(path.join(tmpdir(), 'skep-git-'));
  try {
    await git(empty, ['init', '--quiet', '--bare', '--template='], '');
    return await list('--git-dir', empty, '--work-tree', root);
  } finally {
    rmSync(empty, { recursive: true });
  }
}

function git(cwd: string, words: readonly string[], input: string): Promise<string> {
  // A Git hook sets these for its own repository.
  const { GIT_DIR: _, GIT_WORK_TREE: __, GIT_INDEX_FILE: ___, ...env } = process.env;
  const options = { cwd, env, maxBuffer: OUTPUT_BYTES_MAX, timeout: DEADLINE_MS };
  return new Promise((resolve, reject) => {
    const { stdin } = execFile('git', ['-c', 'core.fsmonitor=', ...words], options, (error, stdout, stderr) => {
      // check-ignore exits with 1 if it finds nothing.
      if (error === null || (error.code === 1 && stderr === '')) return resolve(stdout);
      const reason = (stderr || error.message).split('\n', 1)[0];
      reject(new Error(`Git cannot list the project's files (${reason}). Make "git status" work in the project`));
    });
    stdin?.on('error', () => undefined).end(input);
  });
}
