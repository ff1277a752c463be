import type { RepositorySnapshot } from '@skep/objects';

/** Follows restic's error if it cannot read a repository's configuration. */
export const MISSING_REPOSITORY = 'Is there a repository at the following location?';

/** What `restic backup` reports at its end. */
export interface BackupSummary {
  readonly snapshotId: string;
  readonly sizeBytes: number;
  readonly fileCount: number;
}

export interface RepositoryLock {
  readonly refreshedAtMs: number;
  readonly isExclusive: boolean;
  readonly hostname: string;
}

type Fields = Readonly<Record<string, unknown>>;

/** The output of `restic snapshots --json`; undefined for anything else. */
export function parseSnapshots(line: string): readonly RepositorySnapshot[] | undefined {
  const items = parseJson(line);
  // Older versions print null for none.
  if (!Array.isArray(items)) return items === null ? [] : undefined;
  return items.map(fieldsOf).flatMap(({ id, time, tags, original }) => {
    const takenAtMs = Date.parse(textOf(time));
    if (!/^[\da-f]{64}$/.test(textOf(id)) || Number.isNaN(takenAtMs)) return [];
    const former = textOf(original) === '' ? {} : { formerId: textOf(original) };
    return [{ id: textOf(id), ...former, takenAtMs, tags: Array.isArray(tags) ? tags.map(textOf) : [] }];
  });
}

export function parseSummary(line: string): BackupSummary | undefined {
  const fields = fieldsOf(parseJson(line));
  const snapshotId = textOf(fields['snapshot_id']);
  if (fields['message_type'] !== 'summary' || !/^[\da-f]+$/.test(snapshotId)) return undefined;
  const [sizeBytes, fileCount] = [countOf(fields['total_bytes_processed']), countOf(fields['total_files_processed'])];
  return { snapshotId, sizeBytes, fileCount };
}

/** The path that a line of `restic backup -vv` reports as read. That of a directory ends with a slash. */
export function parseReadItem(line: string): string | undefined {
  const { message_type: type, item } = fieldsOf(parseJson(line));
  return type === 'verbose_status' ? textOf(item) : undefined;
}

/** A status line of a backup, as the bytes that are done and their total. */
export function parseProgress(line: string): readonly [number, number] | undefined {
  const fields = fieldsOf(parseJson(line));
  if (fields['message_type'] !== 'status') return undefined;
  return [countOf(fields['bytes_done']), countOf(fields['total_bytes'])];
}

/** Whether a line of a backup's error output is about a file that could not be read, and whether that has vanished. */
export function parseUnreadFile(line: string): { readonly hasVanished: boolean } | undefined {
  const { message_type: type, error } = fieldsOf(parseJson(line));
  if (type !== 'error') return undefined;
  // Older versions print Go's error as a structure, in which 2 is ENOENT.
  return { hasVanished: /"Err":2\b|no such file or directory"/.test(JSON.stringify(error ?? '')) };
}

/** The output of `restic cat lock`, for any number of locks. */
export function parseLocks(text: string): readonly RepositoryLock[] {
  return [...text.matchAll(/\{[^{}]*\}/g)].map(([json]) => {
    const { time, exclusive, hostname } = fieldsOf(parseJson(json));
    return {
      refreshedAtMs: Date.parse(textOf(time)),
      isExclusive: exclusive === true,
      hostname: textOf(hostname),
    };
  });
}

/** restic's error output as one line. With --json, some of its lines are JSON. */
export function describeErrors(lines: readonly string[]): string {
  const texts = lines.map((line) => {
    const { message, error, item } = fieldsOf(parseJson(line));
    const cause = textOf(message ?? fieldsOf(error)['message']);
    return cause || (item === undefined ? line : `cannot process ${textOf(item)}`);
  });
  const [relevant = ''] = texts.join('\n').split(MISSING_REPOSITORY);
  const plain = relevant.split('\n').map((text) => text.trim().replace(/^Fatal: |\.$/g, ''));
  return [...new Set(plain)].filter((text) => text !== '').join('; ');
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function countOf(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : 0;
}
