// What differs between two specs of a service, in the keys of its file.
import type { PlannedField, PlannedFields, ServiceSpec } from '@skep/contracts';
import { changedFields, cutToChange } from '@skep/objects';
import { type Entry, entriesOf, keyOf } from './spec-keys.ts';

const KEYS_MAX = 100;
const VALUE_LENGTH_MAX = 1_000;
const ID_LENGTH = 12;
/** What a new service runs, where it is reached, and what becomes of its data. */
const OUTLINE_KEYS = /^(ports|x-routes|volumes|x-backup)(\.|$)/;

/** A service of a plan or of a revision. */
interface Changed {
  readonly fields: readonly PlannedField[];
  readonly fileKeys?: PlannedFields;
}

/**
 * A list has only the items that were removed and added, and a text of several lines only the changed lines. A key
 * without values has changed in a way that they do not show, such as their order. Networks are shown as they are given.
 */
export function changedKeys(before: ServiceSpec, after: ServiceSpec): readonly PlannedField[] {
  const others = (spec: ServiceSpec): readonly Entry[] => entriesOf(spec).filter(({ key }) => key !== 'image');
  const keys = [...changedImage(imageOf(before), imageOf(after)), ...compare(others(before), others(after))];
  return keys.length > 0 ? keys.slice(0, KEYS_MAX) : withoutValues(changedFields(before, after));
}

/** The main keys of a new service. */
export function createdKeys(spec: ServiceSpec): readonly PlannedField[] {
  const outline = entriesOf(spec).filter(({ key }) => OUTLINE_KEYS.test(key));
  return [{ path: 'image', before: '', after: imageOf(spec).name }, ...compare([], outline)].slice(0, KEYS_MAX);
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
    return change.before === change.after ? [] : cutToChange(withChangedLines(change), VALUE_LENGTH_MAX);
  });
}

function textOnlyIn(entries: readonly Entry[], others: readonly Entry[]): string {
  const known = new Set(others.map(({ text }) => text));
  return entries.flatMap(({ text }) => (known.has(text) ? [] : [text])).join('; ');
}

/** Reduces texts of several lines to the lines that differ, each with its number. */
function withChangedLines(field: PlannedField): PlannedField {
  const [olds, news] = [field.before.split('\n'), field.after.split('\n')];
  if (olds.length + news.length === 2 || field.before === '' || field.after === '') return field;
  const shorter = Math.min(olds.length, news.length);
  let [head, tail] = [0, 0];
  while (head < shorter && olds[head] === news[head]) head += 1;
  while (head + tail < shorter && olds.at(-1 - tail) === news.at(-1 - tail)) tail += 1;
  // Lines can be compared by their position only if none was added or removed.
  const isChanged = (lines: readonly string[], at: number): boolean =>
    olds.length === news.length ? olds[at] !== news[at] : at >= head && at < lines.length - tail;
  const write = (lines: readonly string[]): string =>
    lines.flatMap((line, at) => (isChanged(lines, at) ? `line ${at + 1}: ${line}` : [])).join('\n');
  return { path: field.path, before: write(olds), after: write(news) };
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

/** The change of the image. Digests or IDs are shown only if the name is the same. */
function changedImage(before: Image, after: Image): readonly PlannedField[] {
  if (before.name !== after.name) return [{ path: 'image', before: before.name, after: after.name }];
  const pinned = ({ name, pin }: Image): string => `${name} (${pin || 'not pinned'})`.trimStart();
  return before.pin === after.pin ? [] : [{ path: 'image', before: pinned(before), after: pinned(after) }];
}

function withoutValues(fields: readonly PlannedField[]): readonly PlannedField[] {
  return [...new Set(fields.map(({ path }) => keyOf(path)))].map((path) => ({ path, before: '', after: '' }));
}
