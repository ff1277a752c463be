import { LogStoreError } from '@skep/ports';
import { decodeFileHeader, FILE_HEADER_BYTES } from './file-header.ts';
import type { KeyRing } from './key-ring.ts';
import { decodeItems, type LogItem } from './log-item.ts';
import { openRecord, RECORD_ALIGNMENT_BYTES, RECORD_HEADER_BYTES, readRecordHeader, recordBytes } from './record.ts';
import { FileSeal } from './sealing.ts';

/** What a disk writes as a whole. 512 also fits disks with larger sectors: a torn 4 KiB sector is a run of 512s. */
const SECTOR_BYTES = 512;

/** As many zero bytes at the end of a record mean "not written": ciphertext ends so once in 2^64 records. */
const UNWRITTEN_ENDING_BYTES = 8;

export interface SegmentSource {
  readonly path: string;
  readonly bytes: Buffer;
  readonly sequence: number;
  /** Only the last segment may end in a torn record: the others were synced before the next one was made. */
  readonly isLast: boolean;
  readonly keys: KeyRing;
}

/** A good record, for those who look at a log. */
export interface SegmentRecord {
  /** In its file. */
  readonly offset: number;
  /** With its header and padding. */
  readonly sizeBytes: number;
  readonly itemCount: number;
}

export interface SegmentContent {
  readonly records: readonly SegmentRecord[];
  readonly items: readonly LogItem[];
  /** Where the good records end. */
  readonly endOffset: number;
  /** Why the rest must be truncated; undefined when nothing was written behind the good records. */
  readonly tornTail?: string;
  /** What is wrong behind the good records, and no crash can have caused. */
  readonly damage?: LogStoreError;
}

/**
 * Reads a segment up to its end, or to what a crash cannot have caused. Throws LogStoreError when it is none of ours.
 *
 * A crash may lose any sectors that were written after the last completed sync, in any order; nothing else. So the
 * first bad record at X is a torn tail, and may be cut, only when all of this holds:
 * - the segment is the last one, and X is not its first record (which is synced before the file gets its name);
 * - no intact record behind X says that X was synced before it was written (`durableThrough` > X): records that were
 *   acknowledged without a sync, and the batch that was to sync them, may be lost in any order;
 * - something of the record at X was never written: a sector of it still holds the zeros the file was filled with, or
 *   it
 *   ends in zeros or beyond the file's end. Damage flips bits; it does not restore zeros. Without this rule a flipped
 *   bit in the newest acknowledged record would pass for a torn one and drop it in silence.
 * Anything else is damage, and the caller must not go on.
 */
export function readSegment(source: SegmentSource): SegmentContent {
  const { bytes, path } = source;
  const header = decodeFileHeader('skep-log', bytes, source.keys, path);
  if (header.position !== source.sequence) {
    throw new LogStoreError('corrupt', `${path} says at offset 0 that it is segment ${header.position}`);
  }
  const seal = new FileSeal(header.dataKey, header.salt, segmentPurpose(source.sequence));
  const items: LogItem[] = [];
  const records: SegmentRecord[] = [];
  let offset = FILE_HEADER_BYTES;
  for (let number = 0; ; number++) {
    const record = readRecordHeader(bytes, offset);
    const payload = record?.number === number ? openRecord(seal, bytes, offset, record) : undefined;
    if (record === undefined || payload === undefined) break;
    const decoded = decodeItems(payload);
    if (decoded === undefined) {
      throw new LogStoreError('unsupported-version', `${path} holds an unknown kind of item at offset ${offset}`);
    }
    for (const item of decoded) items.push(item);
    const sizeBytes = recordBytes(record.sealedBytes);
    records.push({ offset, sizeBytes, itemCount: decoded.length });
    offset += sizeBytes;
  }
  if (offset > FILE_HEADER_BYTES && isZero(bytes, offset, bytes.length)) return { items, records, endOffset: offset };
  const damage = offset === FILE_HEADER_BYTES ? 'its first record is corrupt' : damageAt(source, seal, offset);
  if (damage !== undefined) {
    const error = new LogStoreError('corrupt', `${path} is damaged at offset ${offset}: ${damage}`);
    return { items, records, endOffset: offset, damage: error };
  }
  return { items, records, endOffset: offset, tornTail: `cut ${path} at offset ${offset}: a torn write follows` };
}

/** Binds the key of a segment to its place in the log, so that one cannot stand in for another. */
export function segmentPurpose(sequence: number): string {
  return `log segment ${sequence}`;
}

/** Why the bad record at `offset` is not a torn write; undefined when it is one. */
function damageAt(source: SegmentSource, seal: FileSeal, offset: number): string | undefined {
  const { bytes } = source;
  if (!source.isLast) return 'a record is corrupt, and a later segment exists';
  const witness = laterRecords(bytes, seal, offset);
  if (witness.durableThrough > offset) {
    return `a record is corrupt, although the one at offset ${witness.offset} was written after it was synced`;
  }
  if (witness.offset > 0) return undefined;
  const header = readRecordHeader(bytes, offset);
  const end = offset + RECORD_HEADER_BYTES + (header?.sealedBytes ?? 0);
  if (end > bytes.length || hasUnwrittenPiece(bytes, offset, end)) return undefined;
  return 'a record is corrupt, although it was written completely';
}

/**
 * The intact record behind `offset` that claims the most to have been synced before it; offset 0 when there is none.
 */
function laterRecords(bytes: Buffer, seal: FileSeal, offset: number): { offset: number; durableThrough: number } {
  let witness = { offset: 0, durableThrough: 0 };
  for (let at = offset + RECORD_ALIGNMENT_BYTES; at < bytes.length; at += RECORD_ALIGNMENT_BYTES) {
    const header = readRecordHeader(bytes, at);
    if (header === undefined || openRecord(seal, bytes, at, header) === undefined) continue;
    if (witness.offset === 0 || header.durableThrough > witness.durableThrough) {
      witness = { offset: at, durableThrough: header.durableThrough };
    }
  }
  return witness;
}

function hasUnwrittenPiece(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; ) {
    const sectorEnd = Math.min(end, (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES);
    if (isZero(bytes, at, sectorEnd)) return true;
    at = sectorEnd;
  }
  return isZero(bytes, end - UNWRITTEN_ENDING_BYTES, end);
}

function isZero(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    if (bytes[at] !== 0) return false;
  }
  return true;
}
