import { DATA_KEY_BYTES, keyCheckOf } from './sealing.ts';
import { assert } from '@skep/base';

/** A data key, and what tells files sealed with it from others. */
export interface DataKey {
  readonly dataKey: Uint8Array;
  readonly keyCheck: Uint8Array;
}

/**
 * The data keys of a directory: one that seals whatever is written, and the earlier ones that still open files. Never
 * changed: a rotation makes another ring.
 */
export class KeyRing {
  readonly current: DataKey;
  readonly earlier: readonly DataKey[];

  private constructor(current: DataKey, earlier: readonly DataKey[]) {
    this.current = current;
    this.earlier = earlier;
  }

  static of(dataKey: Uint8Array, earlier: readonly Uint8Array[] = []): KeyRing {
    return new KeyRing(toDataKey(dataKey), earlier.map(toDataKey));
  }

  /** Newest first, as they are kept. */
  get dataKeys(): readonly Uint8Array[] {
    return [this.current, ...this.earlier].map(({ dataKey }) => dataKey);
  }

  /** The key of a file with this check in its header; undefined when there is none. */
  find(keyCheck: Uint8Array): DataKey | undefined {
    return [this.current, ...this.earlier].find((key) => isSame(key.keyCheck, keyCheck));
  }

  /** With a new key in front. */
  renewed(dataKey: Uint8Array): KeyRing {
    return new KeyRing(toDataKey(dataKey), [this.current, ...this.earlier]);
  }

  /** Without the earlier keys that open none of the files with these checks. */
  keeping(keyChecks: readonly Uint8Array[]): KeyRing {
    const isWanted = (key: DataKey): boolean => keyChecks.some((check) => isSame(key.keyCheck, check));
    return new KeyRing(this.current, this.earlier.filter(isWanted));
  }
}

function toDataKey(bytes: Uint8Array): DataKey {
  assert(bytes.length === DATA_KEY_BYTES, `the data key must have ${DATA_KEY_BYTES} bytes`);
  return { dataKey: Uint8Array.from(bytes), keyCheck: keyCheckOf(bytes) };
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}
