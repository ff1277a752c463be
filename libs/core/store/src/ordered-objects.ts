import { mustExist } from '@skep/base';

/** Objects in one chunk. Large enough that a million make few chunks, small enough that shifting one costs little. */
const CHUNK_SIZE_MAX = 128;
/** Characters of an id in its rank, of seven bits each: a number that V8 keeps within the slot. */
const RANKED_LENGTH = 4;
const RANKED_UNIT_MAX = 0x7f;

interface Identified {
  readonly id: string;
}

/** An id, with a number that decides most comparisons: to fetch characters is most of what a search costs. */
interface SortKey extends Identified {
  /** Of two ids the later one never has the lower rank. */
  readonly rank: number;
}

/**
 * Where an object is held, in a table and in the indexes over it alike: a new version of it is put here once for all.
 * Like a chunk it may be changed only during the epoch in which it was made.
 */
export interface Slot<T> extends SortKey {
  object: T;
  readonly epoch: number;
}

/** What became of an object's slot. */
export interface Replacement<T> {
  /** Undefined once the object is gone. */
  readonly slot: Slot<T> | undefined;
  /** False: the indexes hold this slot already. */
  readonly isNew: boolean;
}

/** A run of slots ordered by id, never empty. May be changed in place only during the epoch in which it was made. */
interface Chunk<T> {
  items: Slot<T>[];
  epoch: number;
}

/**
 * Objects ordered by id (code units), for lists, prefixes and snapshots. Insertion and removal cost a binary search and
 * the shifting of one chunk, whatever the size of the whole; a new version of an object costs nothing, but for the
 * first one after a capture.
 *
 * Invariants: ids are unique and strictly rising over all chunks; no chunk is empty or over CHUNK_SIZE_MAX; a chunk or
 * slot that a capture has seen is never changed again, but replaced by a copy.
 */
export class OrderedObjects<T extends Identified> {
  private chunks: Chunk<T>[] = [];
  private length = 0;
  private epoch = 0;
  /** What toArray last made, until something changes. */
  private flat: readonly T[] | undefined;

  get size(): number {
    return this.length;
  }

  /** Takes in an object whose id is new. */
  add(object: T): Slot<T> {
    const slot = { id: object.id, rank: rankOf(object.id), object, epoch: this.epoch };
    this.hold(slot);
    return slot;
  }

  /** Puts another version in an object's place. The slot returned holds it from now on: mostly the same one. */
  replace(slot: Slot<T>, object: T): Slot<T> {
    if (slot.epoch !== this.epoch) return this.add(object);
    slot.object = object;
    this.flat = undefined;
    return slot;
  }

  /** An object in one of the slots that it holds for another was replaced. */
  noteReplaced(): void {
    this.flat = undefined;
  }

  /** Holds the slot, in the place of one with its id if there is any. */
  hold(slot: Slot<T>): void {
    this.flat = undefined;
    if (this.chunks.length === 0) {
      this.chunks.push({ items: [slot], epoch: this.epoch });
      this.length = 1;
      return;
    }
    // Objects that arrive in order, as from a snapshot, need no search.
    const isLast = precedes(mustExist(this.chunks.at(-1)?.items.at(-1), 'last object'), slot);
    const at = isLast ? this.chunks.length - 1 : this.chunkFor(slot);
    const chunk = this.ownChunk(at);
    const index = isLast ? chunk.items.length : lowerBound(chunk.items, slot);
    if (chunk.items[index]?.id === slot.id) {
      chunk.items[index] = slot;
      return;
    }
    this.length += 1;
    // They fill chunks to the brim instead of leaving halves behind.
    if (chunk.items.length === CHUNK_SIZE_MAX && index === CHUNK_SIZE_MAX) {
      this.chunks.splice(at + 1, 0, { items: [slot], epoch: this.epoch });
      return;
    }
    chunk.items.splice(index, 0, slot);
    if (chunk.items.length > CHUNK_SIZE_MAX) this.split(at);
  }

  /** Takes the object with this id out; nothing happens when there is none. */
  delete(id: string): void {
    if (this.chunks.length === 0) return;
    const key = { id, rank: rankOf(id) };
    const at = this.chunkFor(key);
    const index = lowerBound(mustExist(this.chunks[at], 'chunk').items, key);
    if (this.chunks[at]?.items[index]?.id !== id) return;
    this.flat = undefined;
    this.length -= 1;
    const chunk = this.ownChunk(at);
    chunk.items.splice(index, 1);
    if (chunk.items.length === 0) this.chunks.splice(at, 1);
  }

  /** All objects, ordered. The same array until something changes; it is never changed itself. */
  toArray(): readonly T[] {
    this.flat ??= flatten(this.chunks);
    return this.flat;
  }

  /** Objects whose id starts with the prefix, at most `limit`, ordered. */
  withPrefix(prefix: string, limit: number): readonly T[] {
    const found: T[] = [];
    if (this.chunks.length === 0) return found;
    const key = { id: prefix, rank: rankOf(prefix) };
    let at = this.chunkFor(key);
    let index = lowerBound(mustExist(this.chunks[at], 'chunk').items, key);
    while (found.length < limit) {
      const chunk = this.chunks[at];
      if (chunk === undefined) break;
      const slot = chunk.items[index];
      if (slot === undefined) {
        at += 1;
        index = 0;
        continue;
      }
      if (!slot.id.startsWith(prefix)) break;
      found.push(slot.object);
      index += 1;
    }
    return found;
  }

  /** The objects as they are now, whatever happens later. Costs one pointer per chunk. */
  capture(): Iterable<T> {
    this.epoch += 1;
    return iterate(this.chunks.map((chunk) => chunk.items));
  }

  /** Position of the last chunk whose first id is not over the key; the first chunk when there is none. */
  private chunkFor(key: SortKey): number {
    let low = 0;
    let high = this.chunks.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (precedes(key, mustExist(this.chunks[middle]?.items[0], 'first object of a chunk'))) high = middle;
      else low = middle;
    }
    return low;
  }

  /** The chunk at a position, free to be changed: a copy takes its place when a capture holds the old one. */
  private ownChunk(at: number): Chunk<T> {
    const chunk = mustExist(this.chunks[at], 'chunk');
    if (chunk.epoch === this.epoch) return chunk;
    const copy = { items: chunk.items.slice(), epoch: this.epoch };
    this.chunks[at] = copy;
    return copy;
  }

  private split(at: number): void {
    const chunk = mustExist(this.chunks[at], 'chunk');
    const right = chunk.items.splice(chunk.items.length >>> 1);
    this.chunks.splice(at + 1, 0, { items: right, epoch: this.epoch });
  }
}

function rankOf(id: string): number {
  let rank = 0;
  let unit = 0;
  for (let at = 0; at < RANKED_LENGTH; at += 1) {
    // Behind a character that does not fit, the others no longer tell which id is first.
    if (unit < RANKED_UNIT_MAX) unit = at < id.length ? Math.min(id.charCodeAt(at), RANKED_UNIT_MAX) : 0;
    rank = rank * (RANKED_UNIT_MAX + 1) + unit;
  }
  return rank;
}

function precedes(a: SortKey, b: SortKey): boolean {
  return a.rank === b.rank ? a.id < b.id : a.rank < b.rank;
}

/** Position of the first object whose id is not under the key. */
function lowerBound(items: readonly SortKey[], key: SortKey): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (precedes(mustExist(items[middle], 'object'), key)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function flatten<T>(chunks: readonly Chunk<T>[]): readonly T[] {
  const flat: T[] = [];
  for (const chunk of chunks) for (const slot of chunk.items) flat.push(slot.object);
  return flat;
}

function* iterate<T>(chunks: readonly (readonly Slot<T>[])[]): Iterable<T> {
  for (const chunk of chunks) for (const slot of chunk) yield slot.object;
}
