import type { PlannedField } from '@skep/contracts';

/** Fields listed for one service. */
const FIELDS_MAX = 100;
/** Longer values are cut: a plan is to be read. */
const VALUE_LENGTH_MAX = 200;

/** What differs between two specs, by the paths of their fields. */
export function changedFields(before: unknown, after: unknown): readonly PlannedField[] {
  const fields: PlannedField[] = [];
  compare('', before, after, fields);
  return fields.slice(0, FIELDS_MAX);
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
  if (change.before !== change.after) fields.push(change);
}

function isTree(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function textOf(value: unknown): string {
  if (value === undefined) return '';
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}
