/**
 * An entry's place in its stream: two safe integers, compared in order, and never [0, 0]. The first is the store's
 * version for events and audit records, and the time in milliseconds for log lines and series. Every manager has the
 * same.
 */
export type ArchivePosition = readonly [major: number, minor: number];

export interface ArchiveEntry {
  readonly position: ArchivePosition;
  /** When it happened. Entries expire by this time. */
  readonly atMs: number;
  /** Opaque to the archive. */
  readonly data: Uint8Array;
}

/** Describes a task whose output is archived, so that it can be found and authorised after its service is removed. */
export interface ArchivedTask {
  readonly taskId: string;
  /** As in listings: web.1. */
  readonly taskName: string;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly nodeId: string;
  /** Empty for a service outside any stack. */
  readonly stack: string;
}

/** There is one stream of events, one of audit records, one for each task's output, and one for each span of series. */
export type ArchiveStream =
  | { readonly kind: 'events' }
  | { readonly kind: 'audit' }
  | { readonly kind: `series-${'hour' | 'day' | 'week'}` }
  | { readonly kind: 'logs'; readonly task: ArchivedTask };

export interface ArchiveBatch {
  readonly stream: ArchiveStream;
  /** In ascending order of position. */
  readonly entries: readonly ArchiveEntry[];
}

export interface ArchiveRange {
  /** Exclusive. Default: from the oldest entry. */
  readonly after?: ArchivePosition | undefined;
  /** Exclusive. Default: up to the newest entry. */
  readonly before?: ArchivePosition | undefined;
  /** Read from the end of the range, in descending order. */
  readonly newestFirst?: boolean;
  /** At least 1. */
  readonly limit: number;
  /** The read ends with the entry that brings its data to this size. Default: no limit. */
  readonly bytesMax?: number;
}

export type ArchivedTaskQuery =
  /** A service's whole ID, or its name in any case. */
  | { readonly service: string }
  /** A task's ID, or the start of it. */
  | { readonly taskIdPrefix: string };

/**
 * History that outlives the store's objects: events, audit records, task output, and series of traffic and usage. An
 * archive is bounded by size and age, and drops its oldest entries first. Series never displace anything else. A call
 * rejects when the archive is unavailable or the signal aborts.
 */
export interface Archive {
  /** True: it takes all output of running tasks. False: only the last output of ended tasks. */
  readonly keepsFullLogs: boolean;
  /**
   * Skips every entry that is not after the newest one of its stream, so a repeated or overlapping append is harmless.
   * After a rejection, any part of the batches may have been stored.
   */
  append(batches: readonly ArchiveBatch[], signal: AbortSignal): Promise<void>;
  /** Stops short of the range's limits only at its end. An unknown stream is empty. */
  read(stream: ArchiveStream, range: ArchiveRange, signal: AbortSignal): Promise<readonly ArchiveEntry[]>;
  /** The tasks with archived output, each once, in any order. One whose output has just expired may be included. */
  findTasks(query: ArchivedTaskQuery, signal: AbortSignal): Promise<readonly ArchivedTask[]>;
  /** Releases files and connections. Never rejects. */
  close(): Promise<void>;
}

/** Negative when `one` comes first. */
export function comparePositions(one: ArchivePosition, other: ArchivePosition): number {
  return one[0] - other[0] || one[1] - other[1];
}

/** Whether a read has reached one of its limits, so that more entries may follow. */
export function isFullRead(
  entries: readonly ArchiveEntry[],
  { limit, bytesMax = Infinity }: Pick<ArchiveRange, 'limit' | 'bytesMax'>,
): boolean {
  return entries.length >= limit || entries.reduce((sum, { data }) => sum + data.length, 0) >= bytesMax;
}
