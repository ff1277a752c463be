import { createCipheriv, createDecipheriv, createSecretKey, hkdfSync, type KeyObject, randomBytes } from 'node:crypto';
import { assert } from '@skep/base';

/** AES-256. */
export const DATA_KEY_BYTES = 32;
/** Random per file: 128 bits make two files with one derived key practically impossible. */
export const SALT_BYTES = 16;
/** Tells "another data key" from "damaged" without giving anything away about the key. */
export const KEY_CHECK_BYTES = 8;
/** What sealing adds to a payload: the GCM tag. */
export const SEAL_OVERHEAD_BYTES = 16;

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const NUMBER_MAX = 0xffff_ffff;

/** A fresh salt for a new file. */
export function newSalt(): Uint8Array {
  return randomBytes(SALT_BYTES);
}

/** Bytes that every file sealed with this data key carries in its header. */
export function keyCheckOf(dataKey: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', dataKey, new Uint8Array(0), 'skep raft data key check', KEY_CHECK_BYTES));
}

/**
 * Seals and opens the numbered pieces of one file with AES-256-GCM. Each file has a key of its own, derived from the
 * data key and the file's random salt (HKDF, RFC 5869); the nonce is the piece's number. A file is only ever appended
 * to by the process that created it, with rising numbers, so a nonce never repeats under a key: not even when a torn
 * chunk is truncated, because writing goes on in a new file then.
 *
 * `authenticated` is not hidden, but opening fails when it was changed.
 */
export class FileSeal {
  /** As an object: made from bytes, it would be checked and copied anew for each piece. */
  private readonly key: KeyObject;
  /** Written anew for each piece: a cipher copies it as it is made. */
  private readonly nonce = Buffer.alloc(NONCE_BYTES);

  constructor(dataKey: Uint8Array, salt: Uint8Array, purpose: string) {
    assert(dataKey.length === DATA_KEY_BYTES, `the data key must have ${DATA_KEY_BYTES} bytes, not ${dataKey.length}`);
    assert(salt.length === SALT_BYTES, `a salt must have ${SALT_BYTES} bytes, not ${salt.length}`);
    const derived = hkdfSync('sha256', dataKey, salt, `skep raft ${purpose}`, DATA_KEY_BYTES);
    this.key = createSecretKey(new Uint8Array(derived));
  }

  /** Puts the ciphertext followed by its tag into `target`. The caller never uses a number twice. */
  seal(number: number, plain: Uint8Array, authenticated: Uint8Array, target: Uint8Array): void {
    const cipher = createCipheriv(CIPHER, this.key, this.nonceOf(number));
    cipher.setAAD(authenticated);
    target.set(cipher.update(plain));
    cipher.final();
    target.set(cipher.getAuthTag(), plain.length);
  }

  /** The payload, or undefined when the bytes, the number or `authenticated` are not those that were sealed. */
  open(number: number, sealed: Uint8Array, authenticated: Uint8Array): Buffer | undefined {
    if (sealed.length < SEAL_OVERHEAD_BYTES) return undefined;
    const tagStart = sealed.length - SEAL_OVERHEAD_BYTES;
    const decipher = createDecipheriv(CIPHER, this.key, this.nonceOf(number), { authTagLength: SEAL_OVERHEAD_BYTES });
    decipher.setAAD(authenticated);
    decipher.setAuthTag(sealed.subarray(tagStart));
    const plain = decipher.update(sealed.subarray(0, tagStart));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return plain;
  }

  private nonceOf(number: number): Buffer {
    assert(
      Number.isInteger(number) && number >= 0 && number <= NUMBER_MAX,
      () => `piece number ${number} is out of range`,
    );
    this.nonce.writeUInt32LE(number, 0);
    return this.nonce;
  }
}
