// What differs between two specs of a service, in the keys of its file.
import type { PlannedField, PlannedFields, ServiceSpec } from '@skep/contracts';
import { changedFields } from '@skep/objects';
import { type Entry, entriesOf, keyOf } from './spec-keys.ts';

const KEYS_MAX = 100;
const VALUE_LENGTH_MAX = 1_000;
const ID_LENGTH = 12;

/** A service of a plan or of a revision. */
interface Changed {
  readonly fields: readonly PlannedField[];
  readonly fileKeys?: PlannedFields;
}

/**
 * A list has only the items that were removed and added. A key without values has changed in a way that they do not
 * show, such as their order. Networks must be given by name.
 */
export function changedKeys(before: ServiceSpec, after: ServiceSpec): readonly PlannedField[] {
  const others = (spec: ServiceSpec): readonly Entry[] => entriesOf(spec).filter(({ key }) => key !== 'image');
  const keys = [...changedImage(imageOf(before), imageOf(after)), ...compare(others(before), others(after))];
  return keys.length > 0 ? keys.slice(0, KEYS_MAX) : withoutValues(changedFields(before, after));
}

/** The changed keys of a Compose file. */
export function keysOf({ fields, fileKeys }: Changed): readonly PlannedField[] {
  return fileKeys?.items ?? fields;
}

function compare(before: readonly Entry[], after: readonly Entry[]): readonly PlannedField[] {
  const [olds, news] = [Map.groupBy(before, ({ key }) => key), Map.groupBy(after, ({ key }) => key)];
  return [...new Set([...news.keys(), ...olds.keys()])].flatMap((path) => {
    const [was = [], is = []] = [olds.get(path), news.get(path)];
    if ([...was, ...is].every(({ isZero }) => isZero === true)) return [];
    const change = { path, before: textOnlyIn(was, is), after: textOnlyIn(is, was) };
    return change.before === change.after ? [] : [{ path, before: cut(change.before), after: cut(change.after) }];
  });
}

function textOnlyIn(entries: readonly Entry[], others: readonly Entry[]): string {
  const known = new Set(others.map(({ text }) => text));
  return entries.flatMap(({ text }) => (known.has(text) ? [] : [text])).join('; ');
}

function cut(text: string): string {
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}

interface Image {
  readonly name: string;
  /** The start of its digest or ID. Empty if it is not pinned. */
  readonly pin: string;
}

function imageOf({ task: { container } }: ServiceSpec): Image {
  return toImage(container.image, container.imageId ?? '');
}

function toImage(reference: string, id: string): Image {
  const [name = '', digest = id] = reference.split('@');
  return { name, pin: digest.replace(/^sha256:/, '').slice(0, ID_LENGTH) };
}

/** The pins are shown only if the name has stayed. */
function changedImage(before: Image, after: Image): readonly PlannedField[] {
  if (before.name !== after.name) return [{ path: 'image', before: before.name, after: after.name }];
  const pinned = ({ name, pin }: Image): string => `${name} (${pin || 'not pinned'})`.trimStart();
  return before.pin === after.pin ? [] : [{ path: 'image', before: pinned(before), after: pinned(after) }];
}

function withoutValues(fields: readonly PlannedField[]): readonly PlannedField[] {
  return [...new Set(fields.map(({ path }) => keyOf(path)))].map((path) => ({ path, before: '', after: '' }));
}
