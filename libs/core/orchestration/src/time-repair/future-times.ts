/** A stored time is wrong if it is further ahead than this. The clocks of two managers may differ by half as much. */
const AHEAD_MS_MAX = 10_000;

export function isInFuture(atMs: number, now: number): boolean {
  return atMs > now + AHEAD_MS_MAX;
}

/** Sets those of the fields to `now` that lie in the future. They must record things that have already happened. */
export function withPastTimes<T extends Partial<Record<K, number>>, K extends keyof T>(
  object: T,
  now: number,
  ...fields: readonly K[]
): T {
  return fields.reduce((so, field) => (isInFuture(so[field] ?? 0, now) ? { ...so, [field]: now } : so), object);
}

/** Repairs a field if it is set. Like all repairs, it returns the same object if nothing is wrong. */
export function withRepaired<T, K extends keyof T>(object: T, field: K, repair: (value: NonNullable<T[K]>) => T[K]): T {
  const value = object[field];
  if (value === undefined || value === null) return object;
  const repaired = repair(value);
  return repaired === value ? object : { ...object, [field]: repaired };
}
