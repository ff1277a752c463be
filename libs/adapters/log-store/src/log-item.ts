import { assert } from '@skep/base';
import type { Entry, EntryKind, HardState, LogIndex, Term } from '@skep/raft';

/**
 * What stands in a record's payload, one after the other.
 * - origin: the first item of every segment. Where the log stood when the segment began, so that earlier segments can
 *   be
 *   dropped; with `reset`, everything before it no longer counts, because a snapshot from the leader replaced it.
 */
export type LogItem =
  | { readonly kind: 'entry'; readonly entry: Entry }
  | { readonly kind: 'hard-state'; readonly hardState: HardState }
  | { readonly kind: 'origin'; readonly reset: boolean; readonly lastIndex: LogIndex; readonly lastTerm: Term };

/** The numbers on disk; only ever appended to. */
const ITEM_ENTRY = 1;
const ITEM_HARD_STATE = 2;
const ITEM_ORIGIN = 3;
const ENTRY_KINDS = ['normal', 'conf-change', 'empty'] as const satisfies readonly EntryKind[];

const ENTRY_HEADER_BYTES = 22;
const ORIGIN_BYTES = 18;
const HARD_STATE_HEADER_BYTES = 18;

/** Bytes of items in one record: small enough to check and seal at once, large enough that its overhead is nothing. */
const RECORD_ITEMS_BYTES = 1024 * 1024;

/** Bytes an item takes when encoded. */
export function itemBytes(item: LogItem): number {
  switch (item.kind) {
    case 'entry':
      return ENTRY_HEADER_BYTES + item.entry.data.length;
    case 'hard-state':
      return HARD_STATE_HEADER_BYTES + Buffer.byteLength(item.hardState.vote, 'latin1');
    case 'origin':
      return ORIGIN_BYTES;
  }
}

export function encodeItems(items: readonly LogItem[]): Buffer {
  let size = 0;
  for (const item of items) size += itemBytes(item);
  const bytes = Buffer.allocUnsafe(size);
  let at = 0;
  for (const item of items) at = writeItem(bytes, at, item);
  assert(at === size, () => `items took ${at} bytes of ${size}`);
  return bytes;
}

/** Packs items into payloads of at most RECORD_ITEMS_BYTES; a larger item stands alone. There is at least one item. */
export function packItems(items: readonly LogItem[]): Buffer[] {
  const payloads: Buffer[] = [];
  let start = 0;
  let bytes = 0;
  for (const [position, item] of items.entries()) {
    const size = itemBytes(item);
    if (position > start && bytes + size > RECORD_ITEMS_BYTES) {
      payloads.push(encodeItems(items.slice(start, position)));
      start = position;
      bytes = 0;
    }
    bytes += size;
  }
  payloads.push(encodeItems(items.slice(start)));
  return payloads;
}

function writeItem(bytes: Buffer, start: number, item: LogItem): number {
  if (item.kind === 'entry') {
    const { term, index, kind, data } = item.entry;
    bytes[start] = ITEM_ENTRY;
    bytes[start + 1] = ENTRY_KINDS.indexOf(kind);
    writeCount(bytes, start + 2, term);
    writeCount(bytes, start + 10, index);
    bytes.writeUInt32LE(data.length, start + 18);
    bytes.set(data, start + ENTRY_HEADER_BYTES);
    return start + ENTRY_HEADER_BYTES + data.length;
  }
  if (item.kind === 'hard-state') {
    const { term, vote, commit } = item.hardState;
    assert(vote.length < 256, () => `vote "${vote}" is too long for a member id`);
    bytes[start] = ITEM_HARD_STATE;
    writeCount(bytes, start + 1, term);
    writeCount(bytes, start + 9, commit);
    bytes[start + 17] = vote.length;
    return start + HARD_STATE_HEADER_BYTES + bytes.write(vote, start + HARD_STATE_HEADER_BYTES, 'latin1');
  }
  bytes[start] = ITEM_ORIGIN;
  bytes[start + 1] = item.reset ? 1 : 0;
  writeCount(bytes, start + 2, item.lastIndex);
  writeCount(bytes, start + 10, item.lastTerm);
  return start + ORIGIN_BYTES;
}

/**
 * Reads a payload back; undefined when it is none of ours. The seal has vouched for the bytes, so that only another
 * program version can cause it. Entries share memory with `bytes`.
 */
export function decodeItems(bytes: Buffer): readonly LogItem[] | undefined {
  const items: LogItem[] = [];
  let at = 0;
  while (at < bytes.length) {
    const read = readItem(bytes, at);
    if (read === undefined || !countsOf(read.item).every(Number.isSafeInteger)) return undefined;
    items.push(read.item);
    at = read.end;
  }
  return items;
}

function countsOf(item: LogItem): readonly number[] {
  if (item.kind === 'entry') return [item.entry.term, item.entry.index];
  return item.kind === 'origin' ? [item.lastTerm, item.lastIndex] : [item.hardState.term, item.hardState.commit];
}

function readItem(bytes: Buffer, start: number): { item: LogItem; end: number } | undefined {
  const left = bytes.length - start;
  const kindNumber = bytes[start] as number;
  switch (kindNumber) {
    case ITEM_ENTRY: {
      if (left < ENTRY_HEADER_BYTES) return undefined;
      const kind = ENTRY_KINDS[bytes[start + 1] as number];
      const end = start + ENTRY_HEADER_BYTES + bytes.readUInt32LE(start + 18);
      if (kind === undefined || end > bytes.length) return undefined;
      const data = bytes.subarray(start + ENTRY_HEADER_BYTES, end);
      const entry: Entry = { term: readCount(bytes, start + 2), index: readCount(bytes, start + 10), kind, data };
      return { item: { kind: 'entry', entry }, end };
    }
    case ITEM_HARD_STATE: {
      if (left < HARD_STATE_HEADER_BYTES) return undefined;
      const end = start + HARD_STATE_HEADER_BYTES + (bytes[start + 17] as number);
      if (end > bytes.length) return undefined;
      const vote = bytes.toString('latin1', start + HARD_STATE_HEADER_BYTES, end);
      const hardState: HardState = { term: readCount(bytes, start + 1), vote, commit: readCount(bytes, start + 9) };
      return { item: { kind: 'hard-state', hardState }, end };
    }
    case ITEM_ORIGIN: {
      if (left < ORIGIN_BYTES) return undefined;
      const lastIndex = readCount(bytes, start + 2);
      const lastTerm = readCount(bytes, start + 10);
      return {
        item: { kind: 'origin', reset: bytes[start + 1] === 1, lastIndex, lastTerm },
        end: start + ORIGIN_BYTES,
      };
    }
    default:
      return undefined;
  }
}

/** 64 bits on disk, though a count is a safe integer. */
function writeCount(bytes: Buffer, at: number, value: number): void {
  assert(Number.isSafeInteger(value) && value >= 0, () => `${value} is no count`);
  bytes.writeUInt32LE(value % 0x1_0000_0000, at);
  bytes.writeUInt32LE(Math.floor(value / 0x1_0000_0000), at + 4);
}

function readCount(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 0x1_0000_0000;
}
