import type { FieldChange } from '@skep/contracts';
import { deepEqual } from './spec-equality.ts';

type Fields = Readonly<Record<string, unknown>>;
/** A copy that nobody else holds yet. */
type Draft = Record<string, unknown>;

/** A longer text that has not changed is not said again for the sake of those beside it. */
const REPEATED_TEXT_MAX = 64;

/** A part of an object that is to change. What JSON can hold. */
export interface PartChange {
  /** The names of the fields that lead to it. */
  readonly path: readonly string[];
  /** Absent: the part goes. */
  readonly value?: unknown;
  /** The part is a list: behind the items of `value` come so many of those that it began with before. */
  readonly kept?: number;
}

/**
 * What has to change in `from` to make it `to`: the smallest parts that differ, where lists count as one part. Both are
 * what JSON can hold.
 */
export function differenceOf(from: object, to: object): readonly FieldChange[] {
  return partChanges(from, to, wholeList).map(({ path, value }) =>
    value === undefined ? { path } : { path, value: JSON.stringify(value) },
  );
}

/** `from` with the changes made: `applyDifference(from, differenceOf(from, to))` equals `to`. */
export function applyDifference<T extends object>(from: T, changes: readonly FieldChange[]): T {
  return applyChanges(
    from,
    changes.map(({ path, value }) => (value === undefined ? { path } : { path, value: JSON.parse(value) as unknown })),
  );
}

/**
 * As differenceOf, to be kept for a short time and read by programs: a list that only got new items in front, or lost
 * some at its end, says no more than that. Depends on the two objects' contents alone, and for the same ones stays what
 * it is: snapshots of all managers have the same bytes.
 */
export function changesOf(from: object, to: object): readonly PartChange[] {
  return partChanges(from, to, listAfter);
}

/** As changesOf, but a flat part that is mostly new, such as a status, is said as a whole: shorter, and read sooner. */
export function roughChangesOf(from: object, to: object): readonly PartChange[] {
  return partChanges(from, to, listAfter, isFlat);
}

/**
 * `from` with the changes made: `applyChanges(from, changesOf(from, to))` equals `to`. What did not change is shared by
 * both; the result itself is always a new object.
 */
export function applyChanges<T extends object>(from: T, changes: readonly PartChange[]): T {
  let fields: Draft = { ...(from as Fields) };
  for (const change of changes) fields = withPart(fields, change, 0);
  return fields as T;
}

/** Says what a list becomes. */
type ListChange = (before: readonly unknown[], after: readonly unknown[]) => Omit<PartChange, 'path'>;

/** `isWhole`: whether a part is said as a whole when at least half of its fields have changed. */
function partChanges(
  from: object,
  to: object,
  listChange: ListChange,
  isWhole: (part: Fields) => boolean = () => false,
): readonly PartChange[] {
  const changes: PartChange[] = [];
  const path: string[] = [];
  const compare = (before: Fields, after: Fields): void => {
    const names = Object.keys(before);
    for (const name of names) {
      // Most parts of most objects are the same ones, and nothing that an object inherits is a part of another.
      if (before[name] !== after[name]) compareField(name, before[name], own(after, name));
    }
    const namesAfter = Object.keys(after);
    if (hasSameItems(names, namesAfter)) return;
    for (const name of namesAfter) {
      if (!Object.hasOwn(before, name)) compareField(name, undefined, after[name]);
    }
  };
  const compareField = (name: string, before: unknown, after: unknown): void => {
    if (before === after) return;
    path.push(name);
    if (isFields(before) && isFields(after)) {
      const count = changes.length;
      compare(before, after);
      const changed = changes.length - count;
      if (changed > 1 && changed * 2 >= Object.keys(after).length && isWhole(after)) {
        changes.splice(count, changed, { path: [...path], value: after });
      }
    } else if (!deepEqual(before, after)) {
      const here = [...path];
      if (Array.isArray(before) && Array.isArray(after)) changes.push({ path: here, ...listChange(before, after) });
      else changes.push(after === undefined ? { path: here } : { path: here, value: after });
    }
    path.pop();
  };
  compare(from as Fields, to as Fields);
  return changes;
}

function hasSameItems(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at]);
}

function wholeList(_before: readonly unknown[], after: readonly unknown[]): { readonly value: readonly unknown[] } {
  return { value: after };
}

function listAfter(before: readonly unknown[], after: readonly unknown[]): Omit<PartChange, 'path'> {
  const start = after.findIndex((item) => deepEqual(item, before[0]));
  const kept = after.length - start;
  const isKept =
    start >= 0 && kept <= before.length && after.slice(start).every((item, at) => deepEqual(item, before[at]));
  return isKept ? { value: after.slice(0, start), kept } : { value: after };
}

function isFlat(part: Fields): boolean {
  return Object.values(part).every((value) => {
    return typeof value === 'string' ? value.length <= REPEATED_TEXT_MAX : typeof value !== 'object';
  });
}

/** Changes the draft in place where it can: a task that gets its node would else be copied for each of its parts. */
function withPart(draft: Draft, change: PartChange, depth: number): Draft {
  const { path, value, kept } = change;
  const name = path[depth];
  if (name === undefined) return draft;
  if (depth < path.length - 1) {
    const inner = own(draft, name);
    return withField(draft, name, withPart(isFields(inner) ? { ...inner } : {}, change, depth + 1));
  }
  if (kept !== undefined) {
    const before = own(draft, name) as readonly unknown[];
    return withField(draft, name, [...(value as readonly unknown[]), ...before.slice(0, kept)]);
  }
  if (value !== undefined) return withField(draft, name, value);
  return Object.fromEntries(Object.entries(draft).filter(([other]) => other !== name));
}

function withField(draft: Draft, name: string, value: unknown): Draft {
  // To assign to this name would change the object's prototype.
  if (name === '__proto__') return { ...draft, [name]: value };
  draft[name] = value;
  return draft;
}

/** Labels may have any name, those of an object's prototype included. */
function own(fields: Fields, name: string): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
