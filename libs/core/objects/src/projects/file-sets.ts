// The list of a mount's sent files. Nodes store it as JSON, whose SHA-256 is its ID.
import { compareText } from '@skep/base';

/** The most files that one stack may send. Folders are counted separately, up to the same number. */
export const PROJECT_FILES_MAX = 10_000;
export const PROJECT_BYTES_MAX = 200 * 1024 * 1024;

/** Names in a volume's root that start like this are the worker's. */
export const FILL_RECORD_NAME = '.skep-files';

const FILE_MODES = [0o644, 0o755, 0o600, 0o700];
const PATH_LENGTH_MAX = 2_000;

export interface SentFile {
  readonly path: string;
  readonly kind: 'file';
  /** SHA-256, in hexadecimal. */
  readonly digest: string;
  readonly size: number;
  readonly mode: number;
  /** Part of a database. It only fills a new volume. */
  readonly isData?: true;
}

export type SentEntry =
  | SentFile
  | { readonly path: string; readonly kind: 'folder' }
  | { readonly path: string; readonly kind: 'link'; readonly target: string };

export interface FileSet {
  readonly version: 1;
  /** A folder comes before its entries. */
  readonly entries: readonly SentEntry[];
  /** Other paths, which a volume keeps if it was given them before. */
  readonly kept?: readonly string[];
  /** For a writable folder in a Git repository: the entries that Git did not track. Unset if none counts as tracked. */
  readonly untracked?: readonly string[];
}

export function isDigest(text: unknown): boolean {
  return typeof text === 'string' && /^[0-9a-f]{64}$/.test(text);
}

/** The same entries always give the same ID. */
export function toFileSet(entries: Iterable<SentEntry>): FileSet {
  return { version: 1, entries: [...entries].sort((a, b) => compareText(a.path, b.path)) };
}

export function filesIn({ entries }: FileSet): readonly SentFile[] {
  return entries.filter((entry) => entry.kind === 'file');
}

/** The paths of the files and links. */
export function filePathsIn(set: Pick<FileSet, 'entries'> | undefined): readonly string[] {
  return (set?.entries ?? []).flatMap(({ kind, path }) => (kind === 'folder' ? [] : path));
}

/** Empty for an entry of the root. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

/** Why a node must not unpack the set. Each parent is a folder of the set, so no entry is written through a link. */
export function findSetProblem(set: FileSet): string | undefined {
  if (set.version !== 1 || !Number.isInteger(set.entries?.length)) return 'the list of files has an unknown format';
  if (set.entries.length > 2 * PROJECT_FILES_MAX) return 'there are too many files';
  const kinds = new Map([['', 'folder']]);
  for (const entry of set.entries) {
    if (!isValidEntry(entry) || kinds.has(entry.path) || kinds.get(parentOf(entry.path)) !== 'folder') {
      return `the entry ${JSON.stringify(entry?.path)} is invalid`;
    }
    kinds.set(entry.path, entry.kind);
  }
  const bytes = filesIn(set).reduce((sum, { size }) => sum + size, 0);
  return bytes > PROJECT_BYTES_MAX ? 'the files are too large' : undefined;
}

export function isValidEntry(entry: SentEntry | null): boolean {
  const isText = (text: unknown): boolean =>
    typeof text === 'string' && text !== '' && text.length <= PATH_LENGTH_MAX && !text.includes('\0');
  if (!entry || !isText(entry.path) || entry.path.startsWith(FILL_RECORD_NAME)) return false;
  if (entry.path.split('/').some((name) => ['', '.', '..'].includes(name))) return false;
  if (entry.kind === 'link') return isText(entry.target);
  if (entry.kind !== 'file') return entry.kind === 'folder';
  return (
    isDigest(entry.digest) && Number.isSafeInteger(entry.size) && entry.size >= 0 && FILE_MODES.includes(entry.mode)
  );
}
