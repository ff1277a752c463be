// The project's files on the machine that deploys.
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import path from 'node:path';
import {
  FILL_RECORD_NAME,
  formatBytes,
  pathWithin,
  PROJECT_BYTES_MAX,
  PROJECT_FILES_MAX,
  type SentEntry,
  type SentFile,
} from '@skep/objects';
import { filterIgnored, findProjectRoot, listIgnored, listTracked } from './git-files.ts';

/** They only keep a folder in Git, or are a file manager's. */
export const PLACEHOLDERS = ['.gitkeep', '.keep', '.gitignore', '.DS_Store'];
/** In the data directories of PostgreSQL, MySQL, MariaDB, MongoDB, LevelDB, RocksDB and Prometheus. */
const DATABASE_MARKER = /^(PG_VERSION|ibdata1|aria_log_control|WiredTiger|MANIFEST-\d{6}|chunks_head)$/;
const DATABASE_FILE = /(\.\w+-(wal|shm|journal)|\.rdb|\.aof(\.manifest)?)$/;
const SQLITE_HEADER = 'SQLite format 3\0';

export type PathKind = 'missing' | 'file' | 'folder' | 'special';

export interface Scan {
  readonly entries: readonly SentEntry[];
  /** What is not sent, each with the reason. An empty path is the folder itself. */
  readonly left: readonly { readonly path: string; readonly reason: string }[];
}

interface Found {
  readonly path: string;
  readonly kind: SentEntry['kind'];
  readonly reason?: string | undefined;
}

/** Its errors complete "cannot send ./path: ". */
export class ProjectDisk {
  /** By digest, a file with that content. */
  readonly locations = new Map<string, string>();
  private readonly project: string;
  private readonly root: string;
  private readonly ignored = new Map<string, ReadonlySet<string>>();
  private readonly tops = new Map<string, string>();
  private readonly files = new Map<string, Omit<SentFile, 'path'>>();
  private readonly counted = new Set<string>();
  private readonly totals = { files: 0, folders: 0, bytes: 0 };

  constructor({ project, home }: { readonly project: string; readonly home: string }) {
    this.project = fs.realpathSync(project);
    this.root = findProjectRoot(this.project, fs.existsSync(home) ? fs.realpathSync(home) : home);
  }

  kindOf(source: string): PathKind {
    // A container's own folder may be closed to the user, and counts as data like a missing one.
    const stats = fs.existsSync(source) ? fs.statSync(source) : undefined;
    if (stats === undefined) return 'missing';
    return stats.isFile() ? 'file' : stats.isDirectory() ? 'folder' : 'special';
  }

  /** Throws unless the path may be sent, or has nothing to send. */
  check(source: string, isWritable: boolean): void {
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
    else if (isWritable) this.hasFiles(real);
  }

  /** Whether a writable mount of the folder would bring any of the project's files. */
  hasFiles(source: string): boolean {
    if (this.kindOf(source) !== 'folder') return false;
    for (const found of this.walk(fs.realpathSync(source), '', true, [])) if (isContent(found)) return true;
    return false;
  }

  isIgnored(source: string): boolean {
    return this.ignores(fs.realpathSync(source));
  }

  /** Those of the names in a folder that Git tracks, or would ignore. They need not exist. */
  select(source: string, names: readonly string[], state: 'tracked' | 'ignored'): ReadonlySet<string> {
    const real = fs.realpathSync(source);
    const byTop = Map.groupBy(
      names.map((name) => path.join(real, name)),
      (one) => this.topOf(path.dirname(one)),
    );
    const found = new Set(
      [...byTop].flatMap(([top, paths]) => (state === 'tracked' ? listTracked(top) : filterIgnored(top, paths))),
    );
    return new Set(names.filter((name) => found.has(path.join(real, name))));
  }

  isDatabase(file: string): boolean {
    const handle = fs.openSync(file, 'r');
    const head = Buffer.alloc(SQLITE_HEADER.length);
    fs.readSync(handle, head);
    fs.closeSync(handle);
    return head.toString('latin1') === SQLITE_HEADER || DATABASE_FILE.test(file);
  }

  /** A writable folder leaves out what looks like data. `skipped` are paths in it that have mounts of their own. */
  scan(source: string, isWritable: boolean, skipped: readonly string[]): Scan {
    const kind = this.kindOf(source);
    if (kind === 'missing') return { entries: [], left: [] };
    this.check(source, isWritable);
    const real = fs.realpathSync(source);
    if (kind === 'file') return { entries: [this.read(this.count(real, 'file'), path.basename(source))], left: [] };
    const found: Found[] = [];
    for (const one of this.walk(real, '', isWritable, skipped)) {
      if (one.reason === undefined) this.count(path.join(real, one.path), one.kind);
      found.push(one);
    }
    const sent = isWritable && !found.some(isContent) ? [] : found.filter(({ reason }) => reason === undefined);
    const entries = sent.map(({ kind: own, path: name }): SentEntry => {
      if (own === 'link') return { path: name, kind: own, target: fs.readlinkSync(path.join(real, name)) };
      return own === 'file' ? this.read(path.join(real, name), name) : { path: name, kind: own };
    });
    return { entries, left: found.flatMap(({ path: name, reason }) => (reason ? [{ path: name, reason }] : [])) };
  }

  private *walk(top: string, name: string, isWritable: boolean, skipped: readonly string[]): Generator<Found> {
    const absolute = path.join(top, name);
    const stats = fs.lstatSync(absolute, { throwIfNoEntry: false });
    if (stats === undefined)
      throw new Error(`${name} has vanished, or its name is not UTF-8. Rename it, and try again`);
    const kind = stats.isDirectory() ? 'folder' : stats.isSymbolicLink() ? 'link' : 'file';
    const names = kind !== 'folder' ? [] : isWritable ? namesIn(absolute) : fs.readdirSync(absolute);
    if (name === '' && names?.length === 0) return;
    const isSpecial = kind === 'file' && !stats.isFile();
    const reason = isSpecial ? 'not a regular file' : isWritable ? this.whyData(absolute, names) : undefined;
    if (name !== '' || reason !== undefined) yield { path: name, kind, reason };
    for (const child of reason === undefined ? (names ?? []).toSorted() : []) {
      const inner = path.posix.join(name, child);
      if (child === '.git' || inner.startsWith(FILL_RECORD_NAME) || skipped.includes(inner)) continue;
      yield* this.walk(top, inner, isWritable, skipped);
    }
  }

  private whyData(absolute: string, names: readonly string[] | undefined): string | undefined {
    if (this.ignores(absolute)) return 'ignored by Git';
    if (names === undefined) return 'not readable';
    return names.some((name) => DATABASE_MARKER.test(name)) ? 'a database' : undefined;
  }

  private ignores(real: string): boolean {
    if (!pathWithin(this.root, real) || real === this.project) return false;
    return this.ignoredIn(path.dirname(real)).has(real) || this.ignores(path.dirname(real));
  }

  private ignoredIn(folder: string): ReadonlySet<string> {
    const top = this.topOf(folder);
    const list = this.ignored.get(top) ?? new Set(listIgnored(top));
    this.ignored.set(top, list);
    return list;
  }

  /** The root of the repository that the folder belongs to, which may be a submodule. */
  private topOf(folder: string): string {
    const parent = path.dirname(folder);
    const isTop = (): boolean =>
      !pathWithin(this.root, folder) ||
      fs.existsSync(path.join(folder, '.git')) ||
      // A repository says nothing about the files of a project that it ignores as a whole.
      (folder === this.project && (this.ignoredIn(parent).has(folder) || this.ignores(parent)));
    const top = this.tops.get(folder) ?? (isTop() ? folder : this.topOf(parent));
    this.tops.set(folder, top);
    return top;
  }

  /** Before anything is read, so that too much is refused quickly. */
  private count(absolute: string, kind: Found['kind']): string {
    if (this.counted.has(absolute)) return absolute;
    this.counted.add(absolute);
    const { totals } = this;
    totals[kind === 'folder' ? 'folders' : 'files'] += 1;
    if (kind === 'file') totals.bytes += fs.statSync(absolute).size;
    if (Math.max(totals.files, totals.folders) <= PROJECT_FILES_MAX && totals.bytes <= PROJECT_BYTES_MAX)
      return absolute;
    throw new Error(
      `a stack can send ${PROJECT_FILES_MAX.toLocaleString('en')} files and ${formatBytes(PROJECT_BYTES_MAX)}. ` +
        'Put code in the image, and add folders with data to .gitignore',
    );
  }

  private read(absolute: string, name: string): SentFile {
    let file = this.files.get(absolute);
    if (file === undefined) {
      const bytes = fs.readFileSync(absolute);
      const digest = createHash('sha256').update(bytes).digest('hex');
      // Only what does not depend on the umask of a usual checkout.
      const { mode: given } = fs.statSync(absolute);
      const mode = (given & 0o100 ? 0o755 : 0o644) & (given & 0o044 ? 0o777 : 0o700);
      file = { kind: 'file', digest, size: bytes.length, mode, ...(this.isDatabase(absolute) && { isData: true }) };
      this.files.set(absolute, file);
      this.locations.set(digest, absolute);
    }
    return { path: name, ...file };
  }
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
