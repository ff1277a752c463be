import { crc32 } from 'node:zlib';

const TAG_BYTES = 16;
const DIGEST_BYTES = 32;
const SHORT_BYTES_MAX = 128;
const NOTHING = new Uint8Array(0);

/** In the place of a KeyObject. */
interface VirtualKey {
  readonly checksum: number;
}

/**
 * A cipher and a hash that cost next to nothing, for the place of Node's: simulated disks are sealed and opened all the
 * time, and that AES keeps secrets is not what a simulation is to find out. What the log store relies on besides is
 * kept: pieces have the same length, and nothing opens that was changed, or with another key, number or context.
 */
export const VIRTUAL_CRYPTO = {
  createCipheriv: (_name: string, key: VirtualKey, nonce: Uint8Array): VirtualCipher => new VirtualCipher(key, nonce),
  createDecipheriv: (_name: string, key: VirtualKey, nonce: Uint8Array): VirtualCipher => new VirtualCipher(key, nonce),
  createHash: (): VirtualHash => new VirtualHash(),
  createSecretKey: (bytes: Uint8Array): VirtualKey => ({ checksum: mix(0, bytes) }),
  hkdfSync: (_digest: string, key: Uint8Array, salt: Uint8Array, purpose: string, length: number): Buffer =>
    derive(crc32(purpose, mix(mix(0, key), salt) >>> 0), length),
};

/** Both ways: what is hidden reads as it was. Used as the log store does: all of a piece in one update. */
class VirtualCipher {
  private checksum: number;
  private wanted: Uint8Array | undefined;

  constructor(key: VirtualKey, nonce: Uint8Array) {
    this.checksum = mix(key.checksum, nonce);
  }

  setAAD(authenticated: Uint8Array): void {
    this.checksum = mix(this.checksum, authenticated);
  }

  setAuthTag(tag: Uint8Array): void {
    this.wanted = tag;
  }

  /** The piece itself: the log store copies what it seals, and opens only what it has read into memory of its own. */
  update(piece: Uint8Array): Uint8Array {
    this.checksum = mix(this.checksum, piece);
    return piece;
  }

  final(): Uint8Array {
    if (this.wanted !== undefined && !this.getAuthTag().equals(this.wanted)) throw new Error('the tag does not match');
    return NOTHING;
  }

  getAuthTag(): Buffer {
    return derive(this.checksum, TAG_BYTES);
  }
}

/** Tells contents apart that differ by accident, however they are cut into parts. */
class VirtualHash {
  private checksum = 0;

  update(part: Uint8Array): this {
    this.checksum = crc32(part, this.checksum);
    return this;
  }

  digest(): Buffer {
    return derive(this.checksum, DIGEST_BYTES);
  }
}

/** A checksum of the bytes and all that came before them: FNV-1a, which for a few costs less than the call of zlib. */
function mix(before: number, bytes: Uint8Array): number {
  if (bytes.length > SHORT_BYTES_MAX) return crc32(bytes, before >>> 0) | 0;
  let checksum = before;
  for (let at = 0; at < bytes.length; at++) checksum = Math.imul(checksum ^ (bytes[at] as number), 0x01000193);
  return checksum;
}

/** As many bytes as wanted, all from one number. Every record takes some; a typed array would cost ten times that. */
function derive(seed: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  for (let at = 0; at < length; at++) bytes[at] = Math.imul(seed ^ (at >> 2), 0x9e3779b1) >> (8 * (at & 3));
  return bytes;
}
