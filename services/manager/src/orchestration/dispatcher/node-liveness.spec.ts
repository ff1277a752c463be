import type { NodeState, PlannedStop } from '@skep/contracts';
import { Store } from '@skep/store';
import { aCluster, aNode } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { type LivenessObservations, computeLiveness, computeTakeover, type LivenessPlan } from './node-liveness.ts';

const NOW_MS = 1_000_000;
const GRACE_MS = 4_000;
/** Stored times use the wall clock, which must not be used to measure a node's absence. */
const WALL_TIME_MS = 1_700_000_000_000;

function storeWith(state: NodeState, address = '10.0.0.1', plannedStop?: PlannedStop): Store {
  const store = new Store();
  const node = aNode({
    id: 'n1',
    status: { state, sinceAtMs: 1, address, message: '' },
    ...(plannedStop && { description: { plannedStop } }),
  });
  store.apply(1, { preconditions: [], actions: [{ action: 'create', kind: 'node', object: node }], atMs: 1 });
  const cluster = aCluster();
  store.apply(2, { preconditions: [], actions: [{ action: 'create', kind: 'cluster', object: cluster }], atMs: 1 });
  return store;
}

function check(store: Store, observations: Partial<LivenessObservations>): LivenessPlan {
  const nobody = { sessions: new Map(), waiting: new Set<string>(), missedSinceMs: new Map() };
  return computeLiveness(store, { ...nobody, nowMs: NOW_MS, wallTimeMs: WALL_TIME_MS, ...observations }, GRACE_MS);
}

function stateAfter({ changes }: LivenessPlan): NodeState | undefined {
  const [action] = changes[0]?.actions ?? [];
  return action?.action === 'update' && action.kind === 'node' ? action.object.status.state : undefined;
}

const heard = (agoMs: number) => ({ sessions: new Map([['n1', { lastHeardAtMs: NOW_MS - agoMs }]]) });
const missed = (forMs: number) => ({ missedSinceMs: new Map([['n1', NOW_MS - forMs]]) });
const waiting = { waiting: new Set(['n1']) };

describe('a node', () => {
  it.each<{ name: string; state: NodeState; seen: Partial<LivenessObservations>; next: NodeState | undefined }>([
    { name: 'with a live session stays ready', state: 'ready', seen: heard(GRACE_MS - 1), next: undefined },
    { name: 'silent for the grace period is down', state: 'ready', seen: heard(GRACE_MS), next: 'down' },
    { name: 'whose stream closed is disconnected at once', state: 'ready', seen: {}, next: 'disconnected' },
    { name: 'is given time to come back', state: 'disconnected', seen: missed(GRACE_MS - 1), next: undefined },
    { name: 'that does not come back is down', state: 'disconnected', seen: missed(GRACE_MS), next: 'down' },
    {
      name: 'has twice the time after a change of leader',
      state: 'unknown',
      seen: missed(2 * GRACE_MS - 1),
      next: undefined,
    },
    { name: 'not heard of by a new leader is down', state: 'unknown', seen: missed(2 * GRACE_MS), next: 'down' },
    { name: 'gets a full grace period from each leader', state: 'unknown', seen: {}, next: undefined },
    { name: 'that is down stays down', state: 'down', seen: missed(10 * GRACE_MS), next: undefined },
    {
      name: 'with a pending registration is not marked down',
      state: 'unknown',
      seen: { ...missed(2 * GRACE_MS), ...waiting },
      next: undefined,
    },
    {
      name: 'with a pending registration is not expired for its old session',
      state: 'ready',
      seen: { ...heard(GRACE_MS), ...waiting },
      next: undefined,
    },
  ])('$name', ({ state, seen, next }) => {
    expect(stateAfter(check(storeWith(state), seen))).toBe(next);
  });

  it('in a large cluster gets a grace period extended by the heartbeat stretch', () => {
    const store = storeWith('ready');
    const idle = aNode({ status: { state: 'down' } });
    const actions = Array.from({ length: 3_999 }, (_, at) => {
      return { action: 'create', kind: 'node', object: { ...idle, id: `other${at}` } } as const;
    });
    store.apply(3, { preconditions: [], actions, atMs: 1 });
    expect(stateAfter(check(store, heard(GRACE_MS + 999)))).toBeUndefined();
    expect(stateAfter(check(store, heard(GRACE_MS + 1_000)))).toBe('down');
  });

  it('that never had a worker is never marked down', () => {
    expect(stateAfter(check(storeWith('unknown', ''), missed(10 * GRACE_MS)))).toBeUndefined();
  });

  it.each<{ name: string; state: NodeState; seen: Partial<LivenessObservations>; sinceMs: number | undefined }>([
    { name: 'since it was first missed', state: 'disconnected', seen: missed(1_000), sinceMs: NOW_MS - 1_000 },
    { name: 'from now after it has given up waiting', state: 'unknown', seen: {}, sinceMs: NOW_MS },
    { name: 'since its session ended', state: 'ready', seen: missed(1_000), sinceMs: NOW_MS - 1_000 },
    { name: 'not at all while it waits', state: 'unknown', seen: { ...missed(1_000), ...waiting }, sinceMs: undefined },
  ])('counts as absent $name', ({ state, seen, sinceMs }) => {
    expect(check(storeWith(state), seen).missedSinceMs.get('n1')).toBe(sinceMs);
  });
});

describe('a new leader', () => {
  it.each<[NodeState, number]>([
    ['ready', 1],
    ['disconnected', 1],
    ['unknown', 1],
    ['down', 0],
  ])('resets a node that was %s to unknown, unless it is down', (state, changes) => {
    expect(computeTakeover(storeWith(state), WALL_TIME_MS)).toHaveLength(changes);
  });

  it('leaves a node alone that never had a worker', () => {
    expect(computeTakeover(storeWith('unknown', ''), WALL_TIME_MS)).toEqual([]);
  });
});

describe('a node that has announced a stop', () => {
  it.each([
    ['worker', 'disconnected', 9_999, undefined],
    ['worker', 'disconnected', 119_999, 'disconnected'],
    ['worker', 'disconnected', 120_000, 'down'],
    ['worker', 'unknown', 9_999, undefined],
    ['worker', 'unknown', 119_999, 'unknown'],
    ['worker', 'unknown', 120_000, 'down'],
    ['worker', 'ready', 0, 'disconnected'],
    ['machine', 'disconnected', GRACE_MS, 'down'],
  ] as const)('of its %s, %s for %i ms, is written as %s', (stop, state, forMs, next) => {
    expect(stateAfter(check(storeWith(state, '10.0.0.1', stop), missed(forMs)))).toBe(next);
  });

  it('of its worker, and stays away, becomes the last resort and then down', () => {
    const store = storeWith('disconnected', '10.0.0.1', 'worker');
    const changes = [9_999, 10_000, 119_999, 120_000, 180_000, 181_000].map((forMs, at) => {
      const [change] = check(store, { ...missed(forMs), wallTimeMs: WALL_TIME_MS + forMs }).changes;
      if (change === undefined) return undefined;
      store.apply(3 + at, { ...change, atMs: 1 });
      const { state, mayBeStalled } = store.get('node', 'n1').status;
      return mayBeStalled ? `${state}, last resort` : state;
    });
    expect(changes).toEqual([
      undefined,
      'disconnected, last resort',
      undefined,
      'down, last resort',
      'down',
      undefined,
    ]);
  });
});
