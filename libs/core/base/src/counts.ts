/** Adds to a count, or takes from it. One that comes to 0 is dropped, so that the map never outgrows what it counts. */
export function raise<K>(counts: Map<K, number>, key: K, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
