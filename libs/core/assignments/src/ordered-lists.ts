import { deepEqual } from '@skep/objects';

/** Reads what a list is ordered by; no two of its items have the same. */
export type KeyOf<T> = (item: T) => string;

export interface ListDifference<T> {
  /** New ones, and those that look different. */
  readonly updated: readonly T[];
  readonly removed: readonly string[];
}

/** What turns one ordered list into the other. Items that are the same object cost no look inside. */
export function diffOrdered<T>(
  before: readonly T[],
  after: readonly T[],
  keyOf: KeyOf<T>,
  isSame: (before: T, after: T) => boolean = deepEqual,
): ListDifference<T> {
  if (before === after) return { updated: [], removed: [] };
  const updated: T[] = [];
  const removed: string[] = [];
  let at = 0;
  for (const item of after) {
    if (before[at] === item) {
      at += 1;
      continue;
    }
    const key = keyOf(item);
    let old = before[at];
    while (old !== undefined && keyOf(old) < key) {
      removed.push(keyOf(old));
      at += 1;
      old = before[at];
    }
    if (old !== undefined && keyOf(old) === key) {
      at += 1;
      if (old === item || isSame(old, item)) continue;
    }
    updated.push(item);
  }
  for (const old of before.slice(at)) removed.push(keyOf(old));
  return { updated, removed };
}

/** The list without the item that has the key, found by bisection; the same list when there is none. */
export function withoutKey<T>(list: readonly T[], key: string, keyOf: KeyOf<T>): readonly T[] {
  for (let [low, high] = [0, list.length]; low < high; ) {
    const middle = (low + high) >>> 1;
    const found = keyOf(list[middle] as T);
    if (found === key) return list.toSpliced(middle, 1);
    if (found < key) low = middle + 1;
    else high = middle;
  }
  return list;
}

/**
 * The list after a difference. Items that it does not speak of stay the same objects, and so does a list without one.
 */
export function patchOrdered<T>(list: readonly T[], difference: ListDifference<T>, keyOf: KeyOf<T>): readonly T[] {
  const { updated, removed } = difference;
  if (updated.length === 0 && removed.length === 0) return list;
  const gone = new Set(removed);
  const patched: T[] = [];
  let at = 0;
  for (const item of list) {
    const key = keyOf(item);
    let next = updated[at];
    while (next !== undefined && keyOf(next) < key) {
      patched.push(next);
      at += 1;
      next = updated[at];
    }
    // Its new version comes with the next turn, or at the end.
    if (!gone.has(key) && (next === undefined || keyOf(next) !== key)) patched.push(item);
  }
  for (const next of updated.slice(at)) patched.push(next);
  return patched;
}

/** The list with new items in the place of the old ones. */
export function replaced<T>(
  list: readonly T[],
  items: readonly T[],
  { isOld, keyOf }: { readonly isOld: (item: T) => boolean; readonly keyOf: KeyOf<T> },
): readonly T[] {
  return patchOrdered(list, diffOrdered(list.filter(isOld), items, keyOf), keyOf);
}
