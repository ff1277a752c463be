import { type CheckedRoute, type PoolKind, ROUTE_BACKENDS_MAX } from './checked-plan.ts';
import type { PlannedBackend } from './proxy-plan.ts';

/** A "backend" section of HAProxy. One process has a fixed set of them, each with a fixed number of slots. */
export interface Pool {
  readonly name: string;
  readonly kind: PoolKind;
  /** Undefined for a spare pool. */
  readonly route: CheckedRoute | undefined;
  /** Undefined for a free slot. */
  readonly slots: readonly (Slot | undefined)[];
}

/** A "server" of HAProxy. */
export interface Slot {
  readonly backend: PlannedBackend;
  /** It gets no new requests. It is free once it has finished the others. */
  readonly isRetired: boolean;
}

const SLOTS_MIN = 8;

/** Pools for routes that are added or outgrow their pool, so that those need no reload. */
const SPARES = [
  { protocol: 'http', slotCount: SLOTS_MIN, count: 32 },
  { protocol: 'http', slotCount: 32, count: 4 },
  { protocol: 'http', slotCount: 128, count: 1 },
  { protocol: 'h2c', slotCount: SLOTS_MIN, count: 4 },
  { protocol: 'h2c', slotCount: 32, count: 1 },
  { protocol: 'https', slotCount: SLOTS_MIN, count: 2 },
] as const;

/** Ends the name of a pool's twin: a second section with the same slots, for the requests that reuse connections. */
export const TWIN_SUFFIX = '_reuse';

export function sectionsOf(pool: string): string[] {
  return [pool, pool + TWIN_SUFFIX];
}

export function poolOf(section: string): string {
  return section.replace(TWIN_SUFFIX, '');
}

export function slotNameOf(index: number): string {
  return `s${index}`;
}

/** The pools of a new process. Each has room for a second set of its route's tasks. */
export function layOutPools(routes: readonly CheckedRoute[]): readonly Pool[] {
  const used = routes.map((route) => {
    const length = Math.min(Math.max(SLOTS_MIN, 2 * route.backends.length), ROUTE_BACKENDS_MAX);
    const active = route.backends.map((backend) => ({ backend, isRetired: false }));
    return { kind: route.kind, route, slots: Array.from({ length }, (_, index) => active[index]) };
  });
  const spare = SPARES.flatMap(({ protocol, slotCount, count }) =>
    Array.from({ length: count }, () => ({
      kind: { protocol },
      route: undefined,
      slots: Array.from({ length: slotCount }, () => undefined),
    })),
  );
  return [...used, ...spare].map((pool, index) => ({ name: `p${index}`, ...pool }));
}

/** Fits the routes into the pools of a running process, in the same order. Undefined if that takes a reload. */
export function refillPools(pools: readonly Pool[], routes: readonly CheckedRoute[]): readonly Pool[] | undefined {
  const current = new Map(pools.map((pool) => [pool.route?.name, pool]));
  // A pool that is given up now is no spare yet: requests reach it until the maps have changed.
  const spares = pools.filter(({ route }) => route === undefined).sort((a, b) => a.slots.length - b.slots.length);
  const filled = new Map<string, Pool>();
  for (const route of routes) {
    const own = current.get(route.name);
    let pool = own && fill(own, route);
    for (const spare of spares) {
      if (pool !== undefined) break;
      if (!filled.has(spare.name)) pool = fill(spare, route);
    }
    if (pool === undefined) return undefined;
    filled.set(pool.name, pool);
  }
  return pools.map((pool) => filled.get(pool.name) ?? { ...pool, route: undefined, slots: pool.slots.map(retire) });
}

function fill(pool: Pool, route: CheckedRoute): Pool | undefined {
  if (JSON.stringify(pool.kind) !== JSON.stringify(route.kind)) return undefined;
  const unplaced = new Map(route.backends.map((backend) => [keyOf(backend), backend]));
  const slots = pool.slots.map((slot) => {
    const backend = slot && unplaced.get(keyOf(slot.backend));
    if (backend === undefined) return retire(slot);
    unplaced.delete(keyOf(backend));
    return { backend, isRetired: false };
  });
  for (const backend of unplaced.values()) {
    const free = slots.indexOf(undefined);
    if (free === -1) return undefined;
    slots[free] = { backend, isRetired: false };
  }
  return { ...pool, route, slots };
}

function retire(slot: Slot | undefined): Slot | undefined {
  return slot && { ...slot, isRetired: true };
}

function keyOf({ id, address, port }: PlannedBackend): string {
  return `${id} ${address} ${port}`;
}
