/** A power of two. */
const SHARD_COUNT = 4_096;

/**
 * Objects by id, in many small maps. A single one is rebuilt as a whole whenever it has doubled, which holds everything
 * else up for 0.3 s at half a million ids. And the collector goes through dozens of maps between two evaluationss
 * clock: with a million ids in 64 of them, that was 50 ms.
 */
export class IdMap<T> {
  private readonly shards: (Map<string, T> | undefined)[] = [];
  private count = 0;

  get size(): number {
    return this.count;
  }

  get(id: string): T | undefined {
    return this.shards[shardOf(id)]?.get(id);
  }

  set(id: string, object: T): void {
    const at = shardOf(id);
    const shard = (this.shards[at] ??= new Map<string, T>());
    const before = shard.size;
    shard.set(id, object);
    this.count += shard.size - before;
  }

  delete(id: string): void {
    if (this.shards[shardOf(id)]?.delete(id) === true) this.count -= 1;
  }
}

/** Ids are random, so any three characters spread them; all that are too short to have these are in the first. */
function shardOf(id: string): number {
  return ((id.charCodeAt(6) * 31 + id.charCodeAt(7)) * 31 + id.charCodeAt(8)) & (SHARD_COUNT - 1);
}
