import type { PlannedField } from '@skep/contracts';

/** Fields listed for one service. */
const FIELDS_MAX = 100;
/** Longer values are cut: a plan is to be read. */
const VALUE_LENGTH_MAX = 200;
/** How much of a cut value is shown before its first difference. */
const LEAD_LENGTH = 40;

/** What differs between two specs, by the paths of their fields. */
export function changedFields(before: unknown, after: unknown): readonly PlannedField[] {
  const fields: PlannedField[] = [];
  compare('', before, after, fields);
  return fields.slice(0, FIELDS_MAX);
}

/** If a value is longer than `lengthMax`, cuts both to the part in which they begin to differ. */
export function cutToChange({ path, before, after }: PlannedField, lengthMax: number): PlannedField {
  if (Math.max(before.length, after.length) <= lengthMax) return { path, before, after };
  let sameLength = 0;
  while (sameLength < before.length && before[sameLength] === after[sameLength]) sameLength += 1;
  const start = Math.max(0, sameLength - LEAD_LENGTH);
  const cut = (text: string): string => {
    const part = text.slice(start, start + lengthMax).toWellFormed();
    return `${start > 0 ? '…' : ''}${part}${start + lengthMax < text.length ? '…' : ''}`;
  };
  return { path, before: cut(before), after: cut(after) };
}

function compare(path: string, before: unknown, after: unknown, fields: PlannedField[]): void {
  if (Object.is(before, after) || fields.length > FIELDS_MAX) return;
  if (isTree(before) && isTree(after) && Array.isArray(before) === Array.isArray(after)) {
    const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
    for (const key of keys) {
      const child = Array.isArray(after) ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`;
      compare(child, before[key], after[key], fields);
    }
    return;
  }
  const change = { path, before: textOf(before), after: textOf(after) };
  if (change.before !== change.after) fields.push(cutToChange(change, VALUE_LENGTH_MAX));
}

function isTree(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function textOf(value: unknown): string {
  if (value === undefined) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}
