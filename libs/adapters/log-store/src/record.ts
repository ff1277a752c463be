import { crc32 } from 'node:zlib';
import { assert } from '@skep/base';
import { type FileSeal, SEAL_OVERHEAD_BYTES } from './sealing.ts';

/**
 * How a sealed payload stands in a file:
 *
 *   0  u32 length of the sealed bytes, never 0: zeros mean "nothing written here"
 *   4  u32 number of the record in its file, from 0
 *   8  u32 durable through: file offset up to which everything was synced when this record was written
 *  12  u32 CRC32 of bytes 0..12
 *  16  u32 CRC32 of the sealed bytes
 *  20  u32 zero
 *  24  sealed bytes, then zeros up to a multiple of 8
 *
 * All little-endian. The header has a checksum of its own, so that the length can be trusted when the rest is torn.
 * `durableThrough` is what tells a torn tail from damage: see segment-reader.ts.
 */
export const RECORD_HEADER_BYTES = 24;
export const RECORD_ALIGNMENT_BYTES = 8;

/** Largest sealed payload: room for an entry of the raft core's size limit (1.5 MiB of data) many times over. */
const RECORD_PAYLOAD_BYTES_MAX = 16 * 1024 * 1024;

const AUTHENTICATED_BYTES = 12;

export interface RecordHeader {
  readonly sealedBytes: number;
  readonly number: number;
  readonly durableThrough: number;
  readonly sealedChecksum: number;
}

export interface RecordPosition {
  readonly number: number;
  readonly durableThrough: number;
}

/** The bytes of a record, padded; in `space` where that is given, which may hold anything and must be large enough. */
export function encodeRecord(seal: FileSeal, place: RecordPosition, payload: Uint8Array, space?: Buffer): Buffer {
  assert(payload.length > 0 && payload.length <= RECORD_PAYLOAD_BYTES_MAX, () => `payload of ${payload.length} bytes`);
  const sealedBytes = payload.length + SEAL_OVERHEAD_BYTES;
  const totalBytes = recordBytes(sealedBytes);
  const record = (space?.subarray(0, totalBytes) ?? Buffer.allocUnsafe(totalBytes)).fill(0);
  record.writeUInt32LE(sealedBytes, 0);
  record.writeUInt32LE(place.number, 4);
  record.writeUInt32LE(place.durableThrough, 8);
  const authenticated = record.subarray(0, AUTHENTICATED_BYTES);
  record.writeUInt32LE(crc32(authenticated), 12);
  const sealed = record.subarray(RECORD_HEADER_BYTES, RECORD_HEADER_BYTES + sealedBytes);
  seal.seal(place.number, payload, authenticated, sealed);
  record.writeUInt32LE(crc32(sealed), 16);
  return record;
}

/** Bytes a record takes in the file, header and padding included. */
export function recordBytes(sealedBytes: number): number {
  const exact = RECORD_HEADER_BYTES + sealedBytes;
  return Math.ceil(exact / RECORD_ALIGNMENT_BYTES) * RECORD_ALIGNMENT_BYTES;
}

/**
 * The header at `offset` when its own checksum holds and its length is possible; says nothing about what follows it.
 */
export function readRecordHeader(bytes: Buffer, offset: number): RecordHeader | undefined {
  if (offset + RECORD_HEADER_BYTES > bytes.length) return undefined;
  const sealedBytes = bytes.readUInt32LE(offset);
  if (sealedBytes <= SEAL_OVERHEAD_BYTES || sealedBytes > RECORD_PAYLOAD_BYTES_MAX + SEAL_OVERHEAD_BYTES)
    return undefined;
  if (crc32(bytes.subarray(offset, offset + AUTHENTICATED_BYTES)) !== bytes.readUInt32LE(offset + 12)) return undefined;
  return {
    sealedBytes,
    number: bytes.readUInt32LE(offset + 4),
    durableThrough: bytes.readUInt32LE(offset + 8),
    sealedChecksum: bytes.readUInt32LE(offset + 16),
  };
}

/** The payload of the record at `offset`, or undefined when anything about it does not check. */
export function openRecord(seal: FileSeal, bytes: Buffer, offset: number, header: RecordHeader): Buffer | undefined {
  const start = offset + RECORD_HEADER_BYTES;
  if (start + header.sealedBytes > bytes.length) return undefined;
  const sealed = bytes.subarray(start, start + header.sealedBytes);
  if (crc32(sealed) !== header.sealedChecksum) return undefined;
  return seal.open(header.number, sealed, bytes.subarray(offset, offset + AUTHENTICATED_BYTES));
}
