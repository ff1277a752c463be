/** Bounds a Map or Set by dropping the entries that were inserted first. */
export function evictOldest<K>(entries: Map<K, unknown> | Set<K>, sizeMax: number): void {
  for (const key of entries.keys()) {
    if (entries.size <= sizeMax) return;
    entries.delete(key);
  }
}
