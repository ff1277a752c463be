// Git says which files are the project's. It also reads the .gitignore files of a folder that is no repository.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const OUTPUT_BYTES_MAX = 256 * 1024 * 1024;
const DEADLINE_MS = 60_000;
const LIST_IGNORED = ['ls-files', '-z', '--others', '--ignored', '--exclude-standard', '--directory'];

/** The project's repository, or else its folder. A repository of the whole home directory does not count. */
export function findProjectRoot(project: string, home: string): string {
  for (let at = project; at !== home && at !== path.dirname(at); at = path.dirname(at)) {
    if (existsSync(path.join(at, '.git'))) return at;
  }
  return project;
}

/** Absolute paths. A folder stands for everything in it. */
export function listIgnored(root: string): readonly string[] {
  return listPaths(root, LIST_IGNORED);
}

export function listTracked(root: string): readonly string[] {
  return listPaths(root, ['ls-files', '-z']);
}

/** Those of the absolute paths that Git would ignore. They need not exist. */
export function filterIgnored(root: string, paths: readonly string[]): readonly string[] {
  return listPaths(root, ['check-ignore', '-z', '--stdin'], paths.map((one) => `${one}\0`).join(''));
}

/** Throws if Git is needed and fails. */
function listPaths(root: string, command: readonly string[], input = ''): readonly string[] {
  const list = (...flags: readonly string[]): readonly string[] =>
    git(root, [...flags, ...command], input)
      .split('\0')
      .filter(Boolean)
      .map((name) => path.resolve(root, name));
  if (existsSync(path.join(root, '.git'))) return list();
  if (!existsSync(path.join(root, '.gitignore'))) return [];
  const empty = mkdtempSync(path.join(tmpdir(), 'skep-git-'));
  try {
    git(empty, ['init', '--quiet', '--bare', '--template='], '');
    return list('--git-dir', empty, '--work-tree', root);
  } finally {
    rmSync(empty, { recursive: true });
  }
}

function git(cwd: string, words: readonly string[], input: string): string {
  // A Git hook sets these for its own repository.
  const { GIT_DIR: _, GIT_WORK_TREE: __, GIT_INDEX_FILE: ___, ...env } = process.env;
  const options = { cwd, env, input, encoding: 'utf8', maxBuffer: OUTPUT_BYTES_MAX, timeout: DEADLINE_MS } as const;
  const { status, stdout, stderr, error } = spawnSync('git', ['-c', 'core.fsmonitor=', ...words], options);
  // check-ignore exits with 1 if it finds nothing.
  if (status === 0 || (status === 1 && stderr === '')) return stdout;
  const reason = error?.message ?? stderr.split('\n', 1)[0];
  throw new Error(`Git cannot tell which of its files are ignored (${reason}). Make "git status" work in the project`);
}
