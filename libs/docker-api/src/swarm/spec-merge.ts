import type { ServiceSpec } from '@skep/contracts';
import { deepEqual } from '@skep/objects';

type Fields = Readonly<Record<string, unknown>>;

/**
 * The lists whose items have fields that only Skep has, by path. Items that agree in a set of keys are the same item;
 * the sets are tried in order.
 */
const ITEM_KEYS = new Map([
  ['.task.container.mounts', [['type', 'source', 'target']]],
  [
    '.endpoint.ports',
    [
      ['protocol', 'targetPort', 'publishedPort'],
      ['protocol', 'publishedPort'],
      ['protocol', 'targetPort'],
    ],
  ],
]);

/**
 * A three-way merge. `views` are the stored spec as a Docker client sees it: in full, and without the fields that are
 * too new for the client. Only the parts of `sent` that differ from both are applied to `stored`, so whatever Docker
 * cannot express survives without a list of such fields.
 */
export function mergeSpec(views: readonly ServiceSpec[], sent: ServiceSpec, stored: ServiceSpec): ServiceSpec {
  return merge('', views, sent, stored) as ServiceSpec;
}

function merge(path: string, views: readonly unknown[], sent: unknown, stored: unknown): unknown {
  if (views.some((view) => deepEqual(view, sent))) return stored;
  const [shown] = views;
  const below = (key: string | number): unknown[] => views.map((view) => own(view, key));
  const keySets = ITEM_KEYS.get(path);
  if (keySets !== undefined && isList(shown) && isList(sent)) {
    return pair(shown, sent, keySets).map((at, index) => merge(`${path}[]`, below(at), sent[index], own(stored, at)));
  }
  if (!isFields(shown) || !isFields(sent) || !isFields(stored)) return sent;
  const merged = Object.keys({ ...stored, ...sent }).map((key) => [
    key,
    merge(`${path}.${key}`, below(key), own(sent, key), own(stored, key)),
  ]);
  return Object.fromEntries(merged.filter(([, value]) => value !== undefined));
}

/** For each sent item, the index of the shown item that it stands for, or -1. */
function pair(shown: readonly Fields[], sent: readonly Fields[], keySets: readonly (readonly string[])[]): number[] {
  const pairs = sent.map(() => -1);
  for (const keys of keySets) {
    const identity = (item: Fields): string => JSON.stringify(keys.map((key) => item[key]));
    const taken = new Set(pairs);
    const unpaired = Map.groupBy(
      [...shown.entries()].filter(([at]) => !taken.has(at)),
      ([, item]) => identity(item),
    );
    for (const [index, item] of sent.entries()) {
      // A published port of 0 is one to be chosen, and identifies nothing.
      const isAnonymous = !keys.includes('targetPort') && item['publishedPort'] === 0;
      if (pairs[index] === -1 && !isAnonymous) pairs[index] = unpaired.get(identity(item))?.shift()?.[0] ?? -1;
    }
  }
  return pairs;
}

function own(value: unknown, key: string | number): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, key) ? (value as Fields)[key] : undefined;
}

function isList(value: unknown): value is readonly Fields[] {
  return Array.isArray(value);
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
