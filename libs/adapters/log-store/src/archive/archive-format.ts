import { promisify } from 'node:util';
import { deflateRaw, inflateRaw } from 'node:zlib';
import { type ArchiveEntry, type ArchivePosition, type ArchiveStream, LogStoreError } from '@skep/ports';
import type { DataKey, KeyRing } from '../key-ring.ts';
import { FileSeal, KEY_CHECK_BYTES, newSalt, SALT_BYTES, SEAL_OVERHEAD_BYTES } from '../sealing.ts';

// The README describes the format.
const MAGIC = Buffer.from('SKEPARCH');
const VERSION = 1;
const KEY_CHECK_AT = MAGIC.length + 4;
const SALT_AT = KEY_CHECK_AT + KEY_CHECK_BYTES;
export const HEADER_BYTES = SALT_AT + SALT_BYTES;
const LENGTH_BYTES = 4;
const ENTRY_HEAD_BYTES = 28;
const PURPOSE = 'archive';
const NOTHING = new Uint8Array(0);

/** What a chunk holds, readable without its entries. */
export interface ChunkSummary {
  readonly stream: ArchiveStream;
  readonly first: ArchivePosition;
  readonly last: ArchivePosition;
  readonly newestAtMs: number;
}

/** An encrypted piece of a segment. */
export interface Frame {
  readonly number: number;
  readonly offset: number;
  readonly sizeBytes: number;
}

export function createHeader({ dataKey, keyCheck }: DataKey): { readonly header: Buffer; readonly seal: FileSeal } {
  const salt = newSalt();
  const header = Buffer.concat([MAGIC, Buffer.alloc(4), keyCheck, salt]);
  header.writeUInt32LE(VERSION, MAGIC.length);
  return { header, seal: new FileSeal(dataKey, salt, PURPOSE) };
}

/** Undefined for a torn header or an unknown key. Throws LogStoreError for a newer format. */
export function parseHeader(bytes: Buffer, keys: KeyRing, path: string): { key: DataKey; seal: FileSeal } | undefined {
  if (bytes.length < HEADER_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
  const key = keys.find(bytes.subarray(KEY_CHECK_AT, SALT_AT));
  if (key === undefined) return undefined;
  const version = bytes.readUInt32LE(MAGIC.length);
  if (version !== VERSION) {
    const problem = `${path} has version ${version}, and this program reads version ${VERSION}`;
    throw new LogStoreError('unsupported-version', `${problem}. Upgrade the manager, or delete the file.`);
  }
  return { key, seal: new FileSeal(key.dataKey, bytes.subarray(SALT_AT, HEADER_BYTES), PURPOSE) };
}

export function sealFrame(seal: FileSeal, number: number, plain: Uint8Array): Buffer {
  const frame = Buffer.alloc(LENGTH_BYTES + plain.length + SEAL_OVERHEAD_BYTES);
  frame.writeUInt32LE(frame.length - LENGTH_BYTES);
  seal.seal(number, plain, NOTHING, frame.subarray(LENGTH_BYTES));
  return frame;
}

/** Undefined when the frame is damaged. */
export function openFrame(seal: FileSeal, number: number, frame: Uint8Array): Buffer | undefined {
  return seal.open(number, frame.subarray(LENGTH_BYTES), NOTHING);
}

/** A segment's frames, up to the first one that is incomplete. */
export function* framesOf(segment: Buffer): Generator<Frame> {
  for (let offset = HEADER_BYTES, number = 0; offset + LENGTH_BYTES <= segment.length; number += 1) {
    const sizeBytes = LENGTH_BYTES + segment.readUInt32LE(offset);
    if (sizeBytes < LENGTH_BYTES + SEAL_OVERHEAD_BYTES || offset + sizeBytes > segment.length) return;
    yield { number, offset, sizeBytes };
    offset += sizeBytes;
  }
}

export function entryBytes({ data }: ArchiveEntry): number {
  return ENTRY_HEAD_BYTES + data.length;
}

export function encodeEntries(entries: readonly ArchiveEntry[]): Promise<Buffer> {
  const bytes = Buffer.alloc(entries.reduce((sum, entry) => sum + entryBytes(entry), 0));
  let at = 0;
  for (const { position, atMs, data } of entries) {
    for (const value of [...position, atMs]) at = bytes.writeDoubleLE(value, at);
    at = bytes.writeUInt32LE(data.length, at);
    bytes.set(data, at);
    at += data.length;
  }
  return promisify(deflateRaw)(bytes, { level: 3 });
}

/** Takes only bytes that have passed the integrity check. */
export async function decodeEntries(compressed: Uint8Array): Promise<readonly ArchiveEntry[]> {
  const bytes = await promisify(inflateRaw)(compressed);
  const entries: ArchiveEntry[] = [];
  for (let at = 0; at < bytes.length; ) {
    const end = at + ENTRY_HEAD_BYTES + bytes.readUInt32LE(at + 24);
    const position = [bytes.readDoubleLE(at), bytes.readDoubleLE(at + 8)] as const;
    entries.push({ position, atMs: bytes.readDoubleLE(at + 16), data: bytes.subarray(at + ENTRY_HEAD_BYTES, end) });
    at = end;
  }
  return entries;
}
