/**
 * Orders the members 0 to n-1 by a small non-negative integer key, then by member number. Changing a key takes constant
 * time. Unlike a heap, the order can be iterated from any position.
 */
export class BucketOrder {
  private readonly keys: Int32Array;
  /** Indexed by key. Each bucket is a bitset of the members with that key. */
  private readonly buckets: (Bucket | undefined)[] = [];
  private readonly wordCount: number;

  constructor(keys: readonly number[]) {
    this.keys = Int32Array.from(keys);
    this.wordCount = (keys.length + 31) >>> 5;
    this.keys.forEach((key, member) => this.put(member, key));
  }

  rekey(member: number, key: number): void {
    const before = this.keys[member] as number;
    if (before === key) return;
    const bucket = this.buckets[before] as Bucket;
    bucket.words[member >>> 5] = (bucket.words[member >>> 5] as number) & ~(1 << (member & 31));
    bucket.count -= 1;
    if (bucket.count === 0) this.buckets[before] = undefined;
    this.keys[member] = key;
    this.put(member, key);
  }

  /**
   * Advances the cursor to the first accepted member at or after it, and returns that member, or -1 if there is none. A
   * rejected member is not tested again, as long as no key changes.
   */
  next(cursor: BucketCursor, accepts: (member: number) => boolean): number {
    for (; cursor.key < this.buckets.length; cursor.key += 1, cursor.member = 0) {
      const bucket = this.buckets[cursor.key];
      if (bucket === undefined) continue;
      for (let word = cursor.member >>> 5; word < this.wordCount; word += 1) {
        let bits = bucket.words[word] as number;
        if (word === cursor.member >>> 5) bits &= -1 << (cursor.member & 31);
        while (bits !== 0) {
          const member = (word << 5) + (31 - Math.clz32(bits & -bits));
          if (accepts(member)) {
            cursor.member = member;
            return member;
          }
          bits &= bits - 1;
        }
      }
    }
    return -1;
  }

  private put(member: number, key: number): void {
    let bucket = this.buckets[key];
    if (bucket === undefined) {
      bucket = { words: new Int32Array(this.wordCount), count: 0 };
      this.buckets[key] = bucket;
    }
    bucket.words[member >>> 5] = (bucket.words[member >>> 5] as number) | (1 << (member & 31));
    bucket.count += 1;
  }
}

interface Bucket {
  readonly words: Int32Array;
  count: number;
}

/** A position in a BucketOrder. Starts at key 0, member 0. */
export interface BucketCursor {
  key: number;
  member: number;
}
