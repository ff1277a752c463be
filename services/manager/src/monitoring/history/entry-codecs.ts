import type { OutputLine } from '@skep/contracts';
import type { ArchiveEntry, ArchiveStream } from '@skep/ports';
import { type CommitEvent, timeOfCommit } from '@skep/store';

export const EVENTS: ArchiveStream = { kind: 'events' };
export const AUDIT: ArchiveStream = { kind: 'audit' };

/** Encoding or parsing so much takes a few milliseconds. One entry can be as large as a service. */
export const PIECE_BYTES = 1024 * 1024;
/** Of one read, and so of the memory that a replay or a copy needs for each archive. */
export const PAGE_LIMITS = { limit: 500, bytesMax: PIECE_BYTES };

/** The first byte of every entry's data. Readers skip entries of a format that they do not know. */
const FORMAT = 1;
/** Of a block of events. */
export const BLOCK_FORMAT = 2;
const LINE_HEAD_BYTES = 6;

/** An event or an audit record. */
export function encodeJson(value: unknown): Uint8Array {
  return Buffer.from(String.fromCharCode(FORMAT) + JSON.stringify(value));
}

/** Undefined for a gap marker, and for data that this program cannot read. */
export function parseJson(entry: ArchiveEntry): object | undefined {
  return parseJsonIn(FORMAT, entry);
}

export function parseJsonIn(format: number, { data }: ArchiveEntry): object | undefined {
  if (data[0] !== format) return undefined;
  try {
    const value: unknown = JSON.parse(bufferOf(data).toString('utf8', 1));
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Says that events before it are missing, up to and including those of this version. */
export function gapMarker(versionIndex: number, atMs: number): ArchiveEntry {
  return { position: [versionIndex, Number.MAX_SAFE_INTEGER], atMs, data: new Uint8Array(0) };
}

export function isGapMarker({ data }: ArchiveEntry): boolean {
  return data.length === 0;
}

/** Format, stream (1 or 2), the length of the details, the details, and the line. */
export function encodeLine(line: OutputLine): ArchiveEntry {
  const details = Buffer.from(line.details);
  const head = Buffer.from([FORMAT, line.stream === 'stderr' ? 2 : 1, 0, 0, 0, 0]);
  head.writeUInt32LE(details.length, 2);
  const data = Buffer.concat([head, details, line.data]);
  return { position: [line.positionMs, line.positionCount], atMs: line.timestampMs, data };
}

/** Undefined for data that this program cannot read. */
export function parseLine({ position, atMs, data }: ArchiveEntry): OutputLine | undefined {
  if (data.length < LINE_HEAD_BYTES || data[0] !== FORMAT) return undefined;
  const bytes = bufferOf(data);
  const textAt = LINE_HEAD_BYTES + bytes.readUInt32LE(2);
  if (textAt > bytes.length) return undefined;
  return {
    positionMs: position[0],
    positionCount: position[1],
    timestampMs: atMs,
    stream: bytes[1] === 2 ? 'stderr' : 'stdout',
    details: bytes.toString('utf8', LINE_HEAD_BYTES, textAt),
    data: bytes.subarray(textAt),
  };
}

/** A commit's time. Where that is unknown, the earliest that it can be, given the time of the commit before it. */
export function estimateTime(commit: CommitEvent, previousAtMs: number): number {
  return (
    timeOfCommit(commit) ??
    commit.events.reduce((atMs, { object }) => Math.max(atMs, object.meta.updatedAtMs), previousAtMs)
  );
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
