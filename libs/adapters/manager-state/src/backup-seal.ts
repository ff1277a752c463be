import { createCipheriv, createDecipheriv, hkdfSync, randomBytes, scrypt } from 'node:crypto';
import { crc32 } from 'node:zlib';

/**
 * A backup file, all numbers little-endian:
 *
 *   0  8 bytes magic "skep-bak"         40  8 bytes key check: tells a wrong passphrase from damage
 *   8  u32 format version               48  zeros
 *  12  u32 log2 of scrypt's N           60  u32 CRC32 of bytes 0..60
 *  16  u32 scrypt's r
 *  20  u32 scrypt's p                   then chunks: u32 length of the sealed bytes, highest bit set in the last one;
 *  24  16 bytes salt                    u32 CRC32 of the sealed bytes; sealed bytes (AES-256-GCM, tag at the end)
 *
 * The nonce is the chunk's number and whether it is the last, so that chunks can't be swapped, dropped or truncated
 * (STREAM, Hoang et al. 2015). The length is authenticated with each chunk, the file's header with all.
 */
export const FILE_HEADER_BYTES = 64;
export const CHUNK_HEADER_BYTES = 8;

const MAGIC = 'skep-bak';
/** Readers refuse a higher one; a lower one stays readable. */
const FORMAT_VERSION = 1;
const SALT_BYTES = 16;
const KEY_BYTES = 32;
const KEY_CHECK_BYTES = 8;
const TAG_BYTES = 16;
const NONCE_BYTES = 12;
const LAST_FLAG = 0x8000_0000;
/** A piece of 256 KiB is what managers send; the rest is room. */
const SEALED_BYTES_MAX = 1024 * 1024;
const CIPHER = 'aes-256-gcm';

/** 128 MiB and some tenths of a second for each guess (RFC 7914's advice for files, four times over). */
const COST = { costLog2: 17, blockSize: 8, parallelism: 1 } as const;
/** A file that names more is none of ours, and would use up the machine. */
const SCRYPT_BYTES_MAX = 1024 * 1024 * 1024;
const PARALLELISM_MAX = 16;

/** A backup cannot be read or written. The message is for the user. */
export class BackupFileError extends Error {
  override readonly name = 'BackupFileError';
}

/** The encryption parameters in a file's header. */
export interface SealParameters {
  readonly costLog2: number;
  readonly blockSize: number;
  readonly parallelism: number;
  readonly salt: Uint8Array;
  readonly keyCheck: Uint8Array;
}

/** A file and an offset in it. */
export interface ChunkPosition {
  readonly path: string;
  readonly offset: number;
}

/**
 * Seals or opens the chunks of one file, in order. Each file has a key of its own, from the passphrase and its salt.
 */
export class BackupSeal {
  readonly parameters: SealParameters;
  private readonly key: Uint8Array;
  private readonly fileHeader: Buffer;
  private nextNumber = 0;

  private constructor(key: Uint8Array, parameters: SealParameters) {
    this.key = key;
    this.parameters = parameters;
    this.fileHeader = encodeFileHeader({ parameters });
  }

  static async create(passphrase: string): Promise<BackupSeal> {
    const salt = randomBytes(SALT_BYTES);
    const key = await deriveKey(passphrase, { ...COST, salt });
    return new BackupSeal(key, { ...COST, salt, keyCheck: keyCheckOf(key) });
  }

  /** Throws BackupFileError when the passphrase is not the file's. */
  static async open(passphrase: string, parameters: SealParameters, path: string): Promise<BackupSeal> {
    const key = await deriveKey(passphrase, parameters);
    if (Buffer.from(parameters.keyCheck).equals(keyCheckOf(key))) return new BackupSeal(key, parameters);
    throw new BackupFileError(
      `The passphrase for ${path} is incorrect. Use the passphrase that the backup was created with.`,
    );
  }

  /** The bytes of the next chunk. */
  seal(plain: Uint8Array, isLast: boolean): Buffer {
    const head = Buffer.alloc(CHUNK_HEADER_BYTES);
    head.writeUInt32LE(((plain.length + TAG_BYTES) | (isLast ? LAST_FLAG : 0)) >>> 0, 0);
    const cipher = createCipheriv(CIPHER, this.key, this.nextNonce(isLast));
    cipher.setAAD(this.authenticated(head));
    const sealed = Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
    head.writeUInt32LE(crc32(sealed), 4);
    return Buffer.concat([head, sealed]);
  }

  /** How many sealed bytes follow a chunk's header. Throws BackupFileError when it can't be one. */
  sealedLength(head: Buffer, place: ChunkPosition): number {
    const length = head.length < CHUNK_HEADER_BYTES ? 0 : (head.readUInt32LE(0) & ~LAST_FLAG) >>> 0;
    if (length > TAG_BYTES && length <= SEALED_BYTES_MAX) return length;
    const why = head.length < CHUNK_HEADER_BYTES ? 'the file is truncated' : `a chunk has the invalid length ${length}`;
    throw new BackupFileError(
      `${place.path} is corrupt at offset ${place.offset}: ${why}. Use another copy of the backup.`,
    );
  }

  /** The plain text of the next chunk. Throws BackupFileError when it is not what was sealed in this place. */
  open(chunk: Buffer, place: ChunkPosition): { readonly plain: Buffer; readonly isLast: boolean } {
    const sealed = chunk.subarray(CHUNK_HEADER_BYTES);
    const isLast = chunk.readUInt32LE(0) >= LAST_FLAG;
    const plain = crc32(sealed) === chunk.readUInt32LE(4) ? this.decipher(chunk, sealed, isLast) : undefined;
    if (plain !== undefined) return { plain, isLast };
    throw new BackupFileError(
      `${place.path} is corrupt at offset ${place.offset}: a chunk failed its integrity check. ` +
        'Use another copy of the backup.',
    );
  }

  private decipher(chunk: Buffer, sealed: Buffer, isLast: boolean): Buffer | undefined {
    const decipher = createDecipheriv(CIPHER, this.key, this.nextNonce(isLast), { authTagLength: TAG_BYTES });
    decipher.setAAD(this.authenticated(chunk));
    decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
    const plain = decipher.update(sealed.subarray(0, sealed.length - TAG_BYTES));
    try {
      decipher.final();
      return plain;
    } catch {
      return undefined;
    }
  }

  private authenticated(chunkHeader: Buffer): Buffer {
    return Buffer.concat([this.fileHeader, chunkHeader.subarray(0, 4)]);
  }

  private nextNonce(isLast: boolean): Buffer {
    const nonce = Buffer.alloc(NONCE_BYTES);
    nonce.writeUInt32LE(this.nextNumber, 0);
    nonce[NONCE_BYTES - 1] = isLast ? 1 : 0;
    this.nextNumber += 1;
    return nonce;
  }
}

export function encodeFileHeader({ parameters }: { readonly parameters: SealParameters }): Buffer {
  const bytes = Buffer.alloc(FILE_HEADER_BYTES);
  bytes.write(MAGIC, 0, 'latin1');
  bytes.writeUInt32LE(FORMAT_VERSION, 8);
  bytes.writeUInt32LE(parameters.costLog2, 12);
  bytes.writeUInt32LE(parameters.blockSize, 16);
  bytes.writeUInt32LE(parameters.parallelism, 20);
  bytes.set(parameters.salt, 24);
  bytes.set(parameters.keyCheck, 40);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, 60)), 60);
  return bytes;
}

/** Throws BackupFileError when it is not the header of a backup that this program reads. */
export function decodeFileHeader(bytes: Buffer, path: string): SealParameters {
  const refuse = (why: string): never => {
    throw new BackupFileError(`${path} is not a readable backup: ${why}.`);
  };
  if (bytes.length < FILE_HEADER_BYTES || bytes.toString('latin1', 0, 8) !== MAGIC) {
    return refuse(`it does not start with "${MAGIC}"`);
  }
  if (crc32(bytes.subarray(0, 60)) !== bytes.readUInt32LE(60)) return refuse('its header at offset 0 is corrupt');
  const version = bytes.readUInt32LE(8);
  if (version > FORMAT_VERSION)
    return refuse(`it has format version ${version}, but this swarmctl supports versions up to ${FORMAT_VERSION}`);
  const parameters = {
    costLog2: bytes.readUInt32LE(12),
    blockSize: bytes.readUInt32LE(16),
    parallelism: bytes.readUInt32LE(20),
    salt: bytes.subarray(24, 24 + SALT_BYTES),
    keyCheck: bytes.subarray(40, 40 + KEY_CHECK_BYTES),
  };
  const { costLog2, blockSize, parallelism } = parameters;
  // The bounds of RFC 7914.
  if (costLog2 < 1 || costLog2 >= 16 * blockSize || parallelism < 1) return refuse('its key derivation is invalid');
  if (memoryOf(parameters) > SCRYPT_BYTES_MAX) return refuse('its key derivation needs more memory than is allowed');
  // Parallelism costs time but hardly any memory.
  if (parallelism > PARALLELISM_MAX) return refuse('its key derivation takes more time than is allowed');
  return parameters;
}

function memoryOf({ costLog2, blockSize, parallelism }: Omit<SealParameters, 'salt' | 'keyCheck'>): number {
  return 128 * blockSize * (2 ** costLog2 + parallelism);
}

function deriveKey(passphrase: string, parameters: Omit<SealParameters, 'keyCheck'>): Promise<Uint8Array> {
  const { costLog2, blockSize, parallelism, salt } = parameters;
  const options = { N: 2 ** costLog2, r: blockSize, p: parallelism, maxmem: 2 * memoryOf(parameters) };
  return new Promise((resolve, reject) => {
    scrypt(passphrase.normalize('NFC'), salt, KEY_BYTES, options, (error, key) => {
      if (error === null) resolve(key);
      else reject(error);
    });
  });
}

function keyCheckOf(key: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', key, new Uint8Array(0), 'skep backup key check', KEY_CHECK_BYTES));
}
