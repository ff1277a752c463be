import { lstat, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import dockerignore from '@balena/dockerignore';
import { tarEnd, tarFile } from '@skep/adapter-docker/tar-writer';
import type { StackBuild } from '@skep/compose';
import { create } from 'tar';

/** The Dockerfile's name in the archive, if it is inline or outside the context. */
const ADDED_DOCKERFILE = '.skep.Dockerfile';

export interface BuildContext {
  readonly archive: Readable;
  /** The Dockerfile's path in the archive. */
  readonly dockerfile: string;
}

/** What a build may read of a local context. */
export interface Folder {
  readonly context: string;
  /** The paths that its ignore file does not exclude. */
  readonly entries: readonly string[];
  /** What the build gets in place of some files' content. */
  readonly replaced?: ReadonlyMap<string, string>;
}

/** A build's main context. */
export interface ContextListing extends Folder {
  /** The Dockerfile's content. */
  readonly text: string;
  /** The content of the ignore file. */
  readonly rules: string;
}

type LocalBuild = Pick<StackBuild, 'context' | 'dockerfile' | 'dockerfileInline'>;

/** Throws if a file cannot be read. */
export async function listContext({ context, dockerfile, dockerfileInline }: LocalBuild): Promise<ContextListing> {
  const dockerfilePath = path.resolve(context, dockerfile ?? 'Dockerfile');
  const text = dockerfileInline ?? (await readFile(dockerfilePath, 'utf8'));
  const rules =
    (await readOptional(`${dockerfilePath}.dockerignore`)) ??
    (await readOptional(path.join(context, '.dockerignore'))) ??
    '';
  return { context, text, rules, entries: await listEntries(context, rules) };
}

/** Lists an additional context. Throws if it cannot be read. */
export async function listFolder(context: string): Promise<Folder> {
  const rules = (await readOptional(path.join(context, '.dockerignore'))) ?? '';
  return { context, entries: await listEntries(context, rules) };
}

/** Windows has no execute bit, so Docker's clients give every entry from there one, and only its owner may write. */
export function sentMode(mode: number): number {
  return process.platform === 'win32' ? (mode | 0o111) & ~0o022 : mode;
}

/** A tar archive of a local context, for the classic builder. */
export function packContext(build: LocalBuild, listing: ContextListing): BuildContext {
  const { context, text, rules, entries: listed, replaced = [] } = listing;
  const dockerfilePath = path.resolve(context, build.dockerfile ?? 'Dockerfile');
  const relative = path.relative(context, dockerfilePath).split(path.sep).join('/');
  const isAdded = build.dockerfileInline !== undefined || relative.startsWith('../') || path.isAbsolute(relative);
  const entries = new Set(listed);
  // The engine needs the Dockerfile even if it is excluded. It drops an excluded one before any COPY.
  const added = new Map([
    ['.dockerignore', isAdded ? `${rules}\n${ADDED_DOCKERFILE}\n${rules === '' ? '.dockerignore\n' : ''}` : rules],
  ]);
  if (added.get('.dockerignore') === '') added.clear();
  for (const [entry, content] of replaced) added.set(entry, content);
  if (isAdded) added.set(ADDED_DOCKERFILE, text);
  else entries.add(relative);
  async function* blocks(): AsyncGenerator<Uint8Array> {
    for (const [name, content] of added) yield tarFile({ path: name }, Buffer.from(content));
    // "./" keeps tar from reading a name that starts with "@" as an archive.
    const paths = [...entries].filter((entry) => !added.has(entry)).map((entry) => `./${entry}`);
    const onWriteEntry = (entry: { mode?: number }): void => void (entry.mode &&= sentMode(entry.mode));
    if (paths.length === 0) yield tarEnd();
    else yield* create({ cwd: context, noDirRecurse: true, portable: true, strict: true, onWriteEntry }, paths);
  }
  const archive = Readable.from(blocks(), { objectMode: false });
  return { archive, dockerfile: isAdded ? ADDED_DOCKERFILE : relative };
}

async function listEntries(context: string, rules: string): Promise<readonly string[]> {
  const matcher = dockerignore.default({ ignorecase: false }).add(rules);
  const exceptions = rules.split('\n').flatMap((line) => /^\s*!\s*(?:\.?\/)*([^*?[\\\r]*)/.exec(line)?.[1] ?? []);
  const entries: string[] = [];
  const visit = async (directory: string): Promise<void> => {
    for (const name of (await readdir(path.join(context, directory))).sort()) {
      const entry = directory + name;
      const isIgnored = matcher.ignores(entry);
      // An excluded directory is entered only if an exception may match below it.
      if (isIgnored && !exceptions.some((start) => start.startsWith(`${entry}/`) || entry.startsWith(start))) continue;
      const stats = await lstat(path.join(context, entry));
      if (!isIgnored && (stats.isFile() || stats.isDirectory() || stats.isSymbolicLink())) entries.push(entry);
      if (stats.isDirectory()) await visit(`${entry}/`);
    }
  };
  await visit('');
  return entries;
}

function readOptional(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return undefined;
  });
}
