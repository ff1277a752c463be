import { crc32 } from 'node:zlib';
import { LogStoreError } from '@skep/ports';
import type { KeyRing } from './key-ring.ts';
import { KEY_CHECK_BYTES, SALT_BYTES } from './sealing.ts';

/**
 * The first bytes of every segment and snapshot:
 *
 *   0  8 bytes magic
 *   8  u32 format version
 *  12  u32 zero
 *  16  8 bytes key check
 *  24  16 bytes salt
 *  40  u64 sequence number of a segment; log index of a snapshot
 *  48  zeros
 *  60  u32 CRC32 of bytes 0..60
 */
export const FILE_HEADER_BYTES = 64;

/** Readers refuse a higher one; a lower one stays readable. */
export const FORMAT_VERSION = 1;

export type FileMagic = 'skep-log' | 'skep-snp';

export interface FileHeader {
  readonly salt: Uint8Array;
  readonly keyCheck: Uint8Array;
  readonly position: number;
}

export function encodeFileHeader(magic: FileMagic, header: FileHeader): Buffer {
  const bytes = Buffer.alloc(FILE_HEADER_BYTES);
  bytes.write(magic, 0, 'latin1');
  bytes.writeUInt32LE(FORMAT_VERSION, 8);
  bytes.set(header.keyCheck, 16);
  bytes.set(header.salt, 24);
  bytes.writeBigUInt64LE(BigInt(header.position), 40);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, 60)), 60);
  return bytes;
}

/** Reads and checks a header, and finds the key of its file; rejects with the file's name in the message. */
export function decodeFileHeader(
  magic: FileMagic,
  bytes: Buffer,
  keys: KeyRing,
  path: string,
): FileHeader & { readonly dataKey: Uint8Array } {
  if (bytes.length < FILE_HEADER_BYTES || bytes.toString('latin1', 0, 8) !== magic) {
    throw new LogStoreError('corrupt', `${path} does not start with a "${magic}" header at offset 0`);
  }
  if (crc32(bytes.subarray(0, 60)) !== bytes.readUInt32LE(60)) {
    throw new LogStoreError('corrupt', `${path} has a damaged header at offset 0: checksum mismatch`);
  }
  const version = bytes.readUInt32LE(8);
  if (version > FORMAT_VERSION) {
    throw new LogStoreError(
      'unsupported-version',
      `${path} has format ${version}, this program reads up to ${FORMAT_VERSION}`,
    );
  }
  const keyCheck = keyCheckIn(bytes);
  const key = keys.find(keyCheck);
  if (key === undefined) {
    throw new LogStoreError('corrupt', `${path} is encrypted with a different data key`);
  }
  return {
    keyCheck,
    salt: Uint8Array.from(bytes.subarray(24, 24 + SALT_BYTES)),
    position: Number(bytes.readBigUInt64LE(40)),
    dataKey: key.dataKey,
  };
}

/** Which key the file with this header is sealed with. */
export function keyCheckIn(header: Uint8Array): Uint8Array {
  return Uint8Array.from(header.subarray(16, 16 + KEY_CHECK_BYTES));
}
