import { type Annotations, descriptor } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { isObjectKind, type StoreView } from '@skep/store';
import type { AnyHandler } from './forwarding.ts';
import type { OperatorApi } from './operator-api.ts';

/** Labels, variables, options and list entries of one spec together. */
const SPEC_ENTRIES_MAX = 10_000;
/** The same for the rest of a request, whose lists are only looked up. */
const OTHER_ENTRIES_MAX = 100_000;
/** Lists, by the end of their path, whose entries are expensive or are compared with each other. */
const LIST_LENGTHS_MAX: readonly (readonly [path: string, lengthMax: number])[] = [
  ['.mounts', 128],
  ['.volumes', 1_000],
  ['.files.secrets', 1_000],
  ['.files.configs', 1_000],
  ['.task.networks', 1_000],
  ['.backups.items', 128],
  ['.routes.items', 100],
  ['.constraints', 100],
];
/** Templates that managers expand for each task. */
const TEMPLATE_PATH = /\.container\.(hostname|mounts\[\]\.source)$/;
const TEMPLATE_LENGTH_MAX = 4_096;

/** The names of the contract's map fields. Nothing else tells a map from a message. */
const MAP_FIELDS: ReadonlySet<string> = new Set(
  Object.values<object>(descriptor.nested.skep.nested.v1.nested)
    .flatMap((type) => Object.entries(('fields' in type ? type.fields : {}) as Record<string, object>))
    .flatMap(([name, field]) => ('keyType' in field ? [name] : [])),
);

type Fields = Readonly<Record<string, unknown>>;

/** Refuses requests with too many entries before any other work is spent on them. */
export function withRequestLimits(api: OperatorApi, store: { readonly view: StoreView }): OperatorApi {
  const limited = ([name, run]: [string, AnyHandler]): [string, AnyHandler] => [
    name,
    async (request, ...rest) => {
      if (!(Symbol.asyncIterator in (request as object))) refuseLargeRequest(store.view, name, request as Fields);
      return run(request, ...rest);
    },
  ];
  const services = Object.entries(api as unknown as Readonly<Record<string, Record<string, AnyHandler>>>);
  return Object.fromEntries(
    services.map(([service, handlers]) => [service, Object.fromEntries(Object.entries(handlers).map(limited))]),
  ) as unknown as OperatorApi;
}

function refuseLargeRequest(view: StoreView, method: string, { spec, changes, ...others }: Fields): void {
  refuseEntries('request', others, undefined, OTHER_ENTRIES_MAX);
  const kind = /^update(\w+)$/.exec(method)?.[1]?.toLowerCase();
  const stored =
    isObjectKind(kind) && (kind === 'cluster' ? view.cluster() : view.get(kind, others[`${kind}Id`] as string));
  refuseEntries('spec', spec, stored, SPEC_ENTRIES_MAX);
  for (const [at, change] of ((changes ?? []) as readonly PlannedSpec[]).entries()) {
    const named = change.spec && view.byName(change.kind ?? 'service', change.spec.annotations.name);
    refuseEntries(`changes[${at}].spec`, change.spec, named, SPEC_ENTRIES_MAX);
  }
}

interface PlannedSpec {
  /** A deploy submits only services. */
  readonly kind?: 'service' | 'network' | 'secret' | 'config' | 'volume';
  readonly spec?: { readonly annotations: Annotations };
}

/** An object that was stored before these limits can still be updated, as long as it does not grow. */
function refuseEntries(place: string, value: unknown, stored: unknown, entriesMax: number): void {
  if (findExcess(value, new Map(), entriesMax) === undefined) return;
  const before = countEntries((stored as Fields | undefined)?.['spec'], Number.POSITIVE_INFINITY);
  const excess = findExcess(value, before, entriesMax);
  if (excess !== undefined) throw new RpcError('invalid-argument', `${place}${excess}. Use fewer.`);
}

/** Describes the first count that is over both its limit and what it was before. */
function findExcess(value: unknown, before: ReadonlyMap<string, number>, entriesMax: number): string | undefined {
  const counts = countEntries(value, Math.max(entriesMax, before.get('') ?? 0));
  for (const [path, count] of counts) {
    const [limit, what] =
      path === ''
        ? [entriesMax, 'labels, variables, options and list entries in total']
        : TEMPLATE_PATH.test(path)
          ? [TEMPLATE_LENGTH_MAX, 'characters']
          : [LIST_LENGTHS_MAX.find(([end]) => path.endsWith(end))?.[1], 'entries'];
    if (limit === undefined || count <= Math.max(limit, before.get(path) ?? 0)) continue;
    return `${path}: there are over ${limit} ${what}`;
  }
  return undefined;
}

/** The lengths of lists and long templates by path, and the total by the empty path. Stops above `totalMax`. */
function countEntries(root: unknown, totalMax: number): ReadonlyMap<string, number> {
  const counts = new Map([['', 0]]);
  let total = 0;
  const visit = (value: unknown, path: string): void => {
    if (typeof value === 'string' && TEMPLATE_PATH.test(path))
      counts.set(path, Math.max(value.length, counts.get(path) ?? 0));
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array || total > totalMax) return;
    if (Array.isArray(value)) {
      counts.set(path, value.length);
      total += value.length;
      for (const item of value) if (typeof item === 'object') visit(item, `${path}[]`);
      return;
    }
    const keys = Object.keys(value);
    if (MAP_FIELDS.has(path.slice(path.lastIndexOf('.') + 1))) total += keys.length;
    for (const key of total > totalMax ? [] : keys) {
      const field = (value as Fields)[key];
      const isLong = typeof field === 'string' && field.length > TEMPLATE_LENGTH_MAX;
      if (isLong || typeof field === 'object') visit(field, `${path}.${key}`);
    }
  };
  visit(root, '');
  return counts.set('', total);
}
