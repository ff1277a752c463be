// The project's files on the machine that deploys.
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FILL_RECORD_NAME, pathWithin, type SentEntry, type SentFile } from '@skep/objects';
import { filterIgnored, findProjectRoot, listIgnored, listTracked, listUnfetched } from './git-files.ts';
import { SizeLimit } from './size-limit.ts';

/** Files that are no content: they only keep a folder in Git, or belong to a file manager. */
export const PLACEHOLDERS = ['.gitkeep', '.keep', '.gitignore', '.DS_Store'];
/** In the data directories of PostgreSQL, MySQL, MariaDB, MongoDB, LevelDB, RocksDB and Prometheus. */
const DATABASE_MARKER = /^(PG_VERSION|ibdata1|aria_log_control|WiredTiger|MANIFEST-\d{6}|chunks_head)$/;
const DATABASE_FILE = /(\.\w+-(wal|shm|journal)|\.rdb|\.aof(\.manifest)?)$/;
const SQLITE_HEADER = 'SQLite format 3\0';
const PROGRAM_HEADERS = ['#!', '\x7fELF'];
const BUSY_MS_MAX = 200;

export type PathKind = 'missing' | 'file' | 'folder' | 'special';

export interface Scan {
  readonly entries: readonly SentEntry[];
  /** What is not sent, each with the reason. An empty path is the folder itself. */
  readonly left: readonly { readonly path: string; readonly reason: string }[];
}

interface Found {
  readonly path: string;
  readonly kind: SentEntry['kind'];
  readonly bytes: number;
  readonly reason?: string | undefined;
}

/** Reads the project's files. Its error messages continue the text "cannot send ./path: ". */
export class ProjectDisk {
  /** By digest, a file with that content. */
  readonly locations = new Map<string, string>();
  private readonly project: string;
  private readonly root: string;
  /** By repository. */
  private readonly ignored = new Map<string, ReadonlySet<string>>();
  private readonly tracked = new Map<string, ReadonlySet<string>>();
  private readonly tops = new Map<string, string>();
  private readonly files = new Map<string, Omit<SentFile, 'path'>>();
  private readonly limit: SizeLimit;
  private busySinceMs = 0;

  constructor({ project, home }: { readonly project: string; readonly home: string }) {
    this.project = fs.realpathSync(project);
    this.root = findProjectRoot(this.project, fs.existsSync(home) ? fs.realpathSync(home) : home);
    this.limit = new SizeLimit(this.project);
  }

  kindOf(source: string): PathKind {
    // A container's own folder may be closed to the user, and counts as data like a missing one.
    const stats = fs.existsSync(source) ? fs.statSync(source) : undefined;
    if (stats === undefined) return 'missing';
    return stats.isFile() ? 'file' : stats.isDirectory() ? 'folder' : 'special';
  }

  /** Throws unless the path may be sent, or has nothing to send. */
  async check(source: string, isWritable: boolean): Promise<void> {
    const kind = this.kindOf(source);
    if (kind === 'special')
      throw new Error('it is a socket or a device. Mount the absolute path that it has on the nodes');
    if (kind === 'missing' || (kind === 'folder' && namesIn(source)?.length === 0)) return;
    const real = fs.realpathSync(source);
    if (pathWithin(this.root, real)?.split('/').includes('.git') !== false) {
      throw new Error(
        `${real} is not among the files of the project in ${this.root}. Copy it into the project, use a named ` +
          'volume for data, or mount the absolute path that it has on the nodes',
      );
    }
    if (kind === 'file') fs.accessSync(real, fs.constants.R_OK);
    else if (isWritable) await this.hasFiles(real);
  }

  /** Whether a writable mount of the folder would bring any of the project's files. */
  async hasFiles(source: string): Promise<boolean> {
    if (this.kindOf(source) !== 'folder') return false;
    for await (const found of this.walk(fs.realpathSync(source), '', true, [])) if (isContent(found)) return true;
    return false;
  }

  isIgnored(source: string): Promise<boolean> {
    return this.ignores(fs.realpathSync(source));
  }

  /** Those of the names in a folder that Git tracks. They need not exist. Undefined outside a repository. */
  async trackedIn(source: string, names: readonly string[]): Promise<ReadonlySet<string> | undefined> {
    if (!fs.existsSync(path.join(await this.topOf(fs.realpathSync(source)), '.git'))) return undefined;
    return this.select(source, names, (top) => cached(this.tracked, top, listTracked));
  }

  /** Those of the names in a folder that Git would ignore. They need not exist. */
  ignoredIn(source: string, names: readonly string[]): Promise<ReadonlySet<string>> {
    return this.select(source, names, async (top, paths) => new Set(await filterIgnored(top, paths)));
  }

  /** Those of the missing names in a folder that the project still has, in a part that this checkout leaves out. */
  unfetchedIn(source: string, names: readonly string[]): Promise<ReadonlySet<string>> {
    return this.select(source, names, async (top, paths) => {
      const unfetched = new Set(await listUnfetched(top));
      const isIn = (one: string): boolean => unfetched.has(one) || (one.length > top.length && isIn(path.dirname(one)));
      return new Set(paths.filter(isIn));
    });
  }

  isDatabase(file: string): boolean {
    const handle = fs.openSync(file, 'r');
    const head = Buffer.alloc(SQLITE_HEADER.length);
    fs.readSync(handle, head);
    fs.closeSync(handle);
    return isDatabase(file, head);
  }

  /** A writable folder leaves out what looks like data. `skipped` are paths in it that have mounts of their own. */
  async scan(source: string, isWritable: boolean, skipped: readonly string[]): Promise<Scan> {
    const kind = this.kindOf(source);
    if (kind === 'missing') return { entries: [], left: [] };
    await this.check(source, isWritable);
    const top = fs.realpathSync(source);
    const found: Found[] = [];
    const walk: Iterable<Found> | AsyncIterable<Found> =
      kind === 'file' ? [{ path: '', kind, bytes: fs.statSync(top).size }] : this.walk(top, '', isWritable, skipped);
    for await (const one of walk) {
      const { path: name, bytes, reason } = one;
      if (reason === undefined) this.limit.add({ top, name, bytes, isFolder: one.kind === 'folder', isWritable });
      found.push(one);
    }
    // Before anything is read, so that too much is refused quickly.
    this.limit.check();
    if (kind === 'file') return { entries: [this.read(top, path.basename(source))], left: [] };
    const sent = isWritable && !found.some(isContent) ? [] : found.filter(({ reason }) => reason === undefined);
    const entries: SentEntry[] = [];
    for (const { kind: own, path: name } of sent) {
      await this.letOthersRun();
      const absolute = path.join(top, name);
      if (own === 'link') entries.push({ path: name, kind: own, target: fs.readlinkSync(absolute) });
      else entries.push(own === 'file' ? this.read(absolute, name) : { path: name, kind: own });
    }
    return { entries, left: found.flatMap(({ path: name, reason }) => (reason ? [{ path: name, reason }] : [])) };
  }

  /** Yields to the event loop between blocking calls, since the manager disconnects if its pings go unanswered. */
  private async letOthersRun(): Promise<void> {
    if (performance.now() - this.busySinceMs < BUSY_MS_MAX) return;
    await nextTurn();
    this.busySinceMs = performance.now();
  }

  /** The names that `ask` selects. It is called for each Git repository, with that repository's own paths. */
  private async select(
    source: string,
    names: readonly string[],
    ask: (top: string, paths: readonly string[]) => Promise<ReadonlySet<string>>,
  ): Promise<ReadonlySet<string>> {
    const real = fs.realpathSync(source);
    const asked = [];
    for (const name of names) {
      const absolute = path.join(real, name);
      asked.push({ name, absolute, top: await this.topOf(path.dirname(absolute)) });
    }
    const selected = new Set<string>();
    for (const [top, some] of Map.groupBy(asked, (one) => one.top)) {
      const found = await ask(
        top,
        some.map(({ absolute }) => absolute),
      );
      for (const { name, absolute } of some) if (found.has(absolute)) selected.add(name);
    }
    return selected;
  }

  private async *walk(
    top: string,
    name: string,
    isWritable: boolean,
    skipped: readonly string[],
  ): AsyncGenerator<Found> {
    await this.letOthersRun();
    const absolute = path.join(top, name);
    const stats = fs.lstatSync(absolute, { throwIfNoEntry: false });
    if (stats === undefined)
      throw new Error(`${name} has vanished, or its name is not UTF-8. Rename it, and try again`);
    const kind = stats.isDirectory() ? 'folder' : stats.isSymbolicLink() ? 'link' : 'file';
    const names = kind !== 'folder' ? [] : isWritable ? namesIn(absolute) : fs.readdirSync(absolute);
    if (name === '' && names?.length === 0) return;
    const isSpecial = kind === 'file' && !stats.isFile();
    const reason = isSpecial ? 'not a regular file' : isWritable ? await this.whyData(absolute, names) : undefined;
    if (name !== '' || reason !== undefined)
      yield { path: name, kind, bytes: kind === 'file' ? stats.size : 0, reason };
    for (const child of reason === undefined ? (names ?? []).toSorted() : []) {
      const inner = path.posix.join(name, child);
      if (child === '.git' || inner.startsWith(FILL_RECORD_NAME) || skipped.includes(inner)) continue;
      yield* this.walk(top, inner, isWritable, skipped);
    }
  }

  private async whyData(absolute: string, names: readonly string[] | undefined): Promise<string | undefined> {
    if (await this.ignores(absolute)) return 'ignored by Git';
    if (names === undefined) return 'not readable';
    return names.some((name) => DATABASE_MARKER.test(name)) ? 'a database' : undefined;
  }

  private async ignores(real: string): Promise<boolean> {
    if (!pathWithin(this.root, real) || real === this.project) return false;
    return (await this.isListed(real)) || this.ignores(path.dirname(real));
  }

  /** Whether the repository around the path lists it as ignored. */
  private async isListed(real: string): Promise<boolean> {
    return (await cached(this.ignored, await this.topOf(path.dirname(real)), listIgnored)).has(real);
  }

  /** The root of the repository that the folder belongs to, which may be a submodule. */
  private async topOf(folder: string): Promise<string> {
    const known = this.tops.get(folder);
    if (known !== undefined) return known;
    await this.letOthersRun();
    const parent = path.dirname(folder);
    const isTop =
      !pathWithin(this.root, folder) ||
      fs.existsSync(path.join(folder, '.git')) ||
      // A repository says nothing about the files of a project that it ignores as a whole.
      (folder === this.project && ((await this.isListed(folder)) || (await this.ignores(parent))));
    const top = isTop ? folder : await this.topOf(parent);
    this.tops.set(folder, top);
    return top;
  }

  private read(absolute: string, name: string): SentFile {
    let file = this.files.get(absolute);
    if (file === undefined) {
      const bytes = fs.readFileSync(absolute);
      const digest = createHash('sha256').update(bytes).digest('hex');
      const mode = sentModeOf(fs.statSync(absolute).mode, bytes, process.platform);
      const isData = isDatabase(absolute, bytes);
      file = { kind: 'file', digest, size: bytes.length, mode, ...(isData && { isData }) };
      this.files.set(absolute, file);
      this.locations.set(digest, absolute);
    }
    return { path: name, ...file };
  }
}

/** A file's mode, made independent of the usual umasks. Windows has no execute bit, so there the content decides. */
export function sentModeOf(given: number, content: Buffer, platform: NodeJS.Platform): number {
  const isProgram = platform === 'win32' ? PROGRAM_HEADERS.some((one) => startsWith(content, one)) : given & 0o100;
  return (isProgram ? 0o755 : 0o644) & (given & 0o044 ? 0o777 : 0o700);
}

function isDatabase(file: string, content: Buffer): boolean {
  return startsWith(content, SQLITE_HEADER) || DATABASE_FILE.test(file);
}

function startsWith(content: Buffer, header: string): boolean {
  return content.toString('latin1', 0, header.length) === header;
}

async function cached(
  lists: Map<string, ReadonlySet<string>>,
  top: string,
  list: (top: string) => Promise<readonly string[]>,
): Promise<ReadonlySet<string>> {
  const found = lists.get(top) ?? new Set(await list(top));
  lists.set(top, found);
  return found;
}

function isContent({ path: name, kind, reason }: Found): boolean {
  return reason === undefined && kind !== 'folder' && !PLACEHOLDERS.includes(name);
}

/** Undefined for a folder that the user may not read. */
function namesIn(folder: string): readonly string[] | undefined {
  try {
    return fs.readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') return undefined;
    throw error;
  }
}
