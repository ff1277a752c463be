import type { RestartPolicy, UpdateConfig, UpdateState } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';

/** The difference that turns the current version into version 1. */
const OLD_IMAGE = [{ path: ['task', 'container', 'image'], value: '"app:1"' }];
const OLD = aService({ spec: { task: { container: { image: 'app:1' } } } }).spec;
const nodes = { n1: {}, n2: {}, n3: {} };

/** A service of three replicas at app:2, with tasks of app:1 as version 1. */
function service(
  state: UpdateState | undefined,
  update: Partial<UpdateConfig> = {},
  startedAtMs = NOW - 60_000,
  restart?: RestartPolicy,
) {
  const config = { delayMs: 0, maxFailureRatio: 0, ...update };
  return {
    specVersion: 2,
    history: {
      version: 2,
      sinceAtMs: startedAtMs,
      former: [{ version: 1, sinceAtMs: 1, specVersion: 1, changes: OLD_IMAGE }],
    },
    spec: {
      mode: { kind: 'replicated', replicas: 3 },
      task: { container: { image: 'app:2' }, restart },
      update: config,
      rollback: config,
    },
    updateStatus: state === undefined ? undefined : { state, startedAtMs, message: '' },
  } as const satisfies NonNullable<Given['service']>;
}

/** A service in a start-first update, with at most one replica per node. */
function limited(kind: 'replicated' | 'global'): NonNullable<Given['service']> {
  const { spec, ...rest } = service('updating', { order: 'start-first' });
  const placement = { ...emptyPlacement(), maxReplicasPerNode: 1 };
  const mode = kind === 'global' ? { kind } : spec.mode;
  return { ...rest, spec: { ...spec, mode, task: { ...spec.task, placement } } };
}

const old = (slot: number, overrides: GivenTask = {}): GivenTask => {
  return { slot, on: `n${slot}`, specVersion: 1, spec: { container: { image: 'app:1' } }, ...overrides };
};

/** A task of the new spec that has been running for `forMs`. */
const fresh = (slot: number, forMs: number, overrides: GivenTask = {}): GivenTask => {
  const status = { state: 'running', timestampMs: NOW - forMs } as const;
  const spec = { container: { image: 'app:2' } };
  return { slot, on: `n${slot}`, specVersion: 2, spec, createdAtMs: NOW - forMs - 10, status, ...overrides };
};

const failed = (slot: number): GivenTask =>
  fresh(slot, 1_000, { status: { state: 'failed', timestampMs: NOW - 500 }, desiredState: 'shutdown' });

const pulling = (slot: number): GivenTask => fresh(slot, 1_000, { status: { state: 'preparing', timestampMs: NOW } });

const allOld = { a: old(1), b: old(2), c: old(3) };

describe('an update', () => {
  const cases: readonly { name: string; given: Given; want: readonly string[] }[] = [
    {
      name: 'starts when tasks are out of date, and does nothing else in that step',
      given: { service: service(undefined), nodes, tasks: allOld },
      want: ['service: updating app:2'],
    },
    {
      name: 'does not start for a new version that asks for the same',
      given: {
        service: { ...service(undefined), spec: { ...service(undefined).spec, task: OLD.task } },
        nodes,
        tasks: allOld,
      },
      want: [],
    },
    {
      name: 'replaces one slot, its old task first, by default',
      given: { service: service('updating'), nodes, tasks: allOld },
      want: ['a: shutdown', 'slot 1: create ready'],
    },
    {
      name: 'in order start-first leaves the old task until the new one runs',
      given: { service: service('updating', { order: 'start-first' }), nodes, tasks: allOld },
      want: ['slot 1: create running'],
    },
    {
      name: 'in order start-first stops the old task once the new one runs, and goes on',
      given: { service: service('updating', { order: 'start-first' }), nodes, tasks: { ...allOld, n: fresh(1, 10) } },
      want: ['a: shutdown', 'slot 2: create running'],
    },
    {
      name: 'in order start-first stops the old task first where no node may take one more',
      given: { service: limited('replicated'), nodes, tasks: allOld },
      want: ['a: shutdown', 'slot 1: create ready'],
    },
    {
      name: 'in order start-first uses the room that a limit for each node leaves',
      given: { service: limited('replicated'), nodes: { ...nodes, n4: {} }, tasks: allOld },
      want: ['slot 1: create running'],
    },
    {
      name: 'of a global service looks for that room on the node itself',
      given: { service: limited('global'), nodes: { n1: {} }, tasks: { a: old(0, { on: 'n1' }) } },
      want: ['a: shutdown', 'n1: create ready'],
    },
    {
      name: 'replaces as many slots as parallelism allows',
      given: { service: service('updating', { parallelism: 2 }), nodes, tasks: allOld },
      want: ['a: shutdown', 'slot 1: create ready', 'b: shutdown', 'slot 2: create ready'],
    },
    {
      name: 'with parallelism 0 replaces all slots at once',
      given: { service: service('updating', { parallelism: 0, order: 'start-first' }), nodes, tasks: allOld },
      want: ['slot 1: create running', 'slot 2: create running', 'slot 3: create running'],
    },
    {
      name: 'waits for the new task to run',
      given: { service: service('updating'), nodes, tasks: { n: pulling(1), b: old(2), c: old(3) } },
      want: [],
    },
    {
      name: 'goes on once the new task runs',
      given: { service: service('updating'), nodes, tasks: { n: fresh(1, 10), b: old(2), c: old(3) } },
      want: ['b: shutdown', 'slot 2: create ready'],
    },
    {
      name: 'waits for the delay before the next slot',
      given: { service: service('updating', { delayMs: 11 }), nodes, tasks: { n: fresh(1, 10), b: old(2), c: old(3) } },
      want: [],
    },
    {
      name: 'takes slots that do not run first, and removes a task that no node has yet',
      given: { service: service('updating'), nodes, tasks: { ...allOld, c: old(3, { status: { state: 'pending' } }) } },
      want: ['c: delete', 'slot 3: create running'],
    },
    {
      name: 'fills a slot whose old task ended and is not restarted',
      given: {
        service: service('updating', {}, undefined, { condition: 'none', maxAttempts: 0, windowMs: 0 }),
        nodes,
        tasks: { ...allOld, a: old(1, { status: { state: 'complete', timestampMs: NOW }, desiredState: 'shutdown' }) },
      },
      want: ['slot 1: create running'],
    },
    {
      name: 'waits while a slot restarts by itself',
      given: {
        service: service('updating'),
        nodes,
        tasks: { ...allOld, a: old(1, { status: { state: 'complete', timestampMs: NOW } }) },
      },
      want: ['a: shutdown', 'slot 1: create ready in 5000'],
    },
    {
      name: 'monitors the last new task before it is complete',
      given: {
        service: service('updating'),
        nodes,
        tasks: { x: fresh(1, 9_000), y: fresh(2, 8_000), z: fresh(3, 4_999) },
      },
      want: [],
    },
    {
      name: 'is complete when all new tasks have run for the monitor time',
      given: {
        service: service('updating'),
        nodes,
        tasks: { x: fresh(1, 9_000), y: fresh(2, 8_000), z: fresh(3, 5_000) },
      },
      want: ['service: completed app:2'],
    },
    {
      name: 'is paused when a new task fails',
      given: { service: service('updating'), nodes, tasks: { f: failed(1), b: old(2), c: old(3) } },
      want: ['service: paused app:2'],
    },
    {
      name: 'tolerates failures up to the ratio',
      given: {
        service: service('updating', { maxFailureRatio: 0.4 }),
        nodes,
        tasks: { f: failed(1), n: pulling(1), b: old(2), c: old(3) },
      },
      want: [],
    },
    {
      name: 'with failure action continue goes on past a slot that fails',
      given: {
        service: service('updating', { failureAction: 'continue' }),
        nodes,
        tasks: { f: failed(1), n: pulling(1), b: old(2), c: old(3) },
      },
      want: ['b: shutdown', 'slot 2: create ready'],
    },
    {
      name: 'with failure action rollback goes back to the previous spec',
      given: {
        service: service('updating', { failureAction: 'rollback' }),
        nodes,
        tasks: { f: failed(1), b: old(2), c: old(3) },
      },
      want: ['service: rollback-started app:1'],
    },
    {
      name: 'that rolls back is paused when it fails as well, and never rolls back again',
      given: {
        service: service('rollback-started', { failureAction: 'rollback' }),
        nodes,
        tasks: { f: failed(1), b: old(2), c: old(3) },
      },
      want: ['service: rollback-paused app:2'],
    },
    {
      name: 'does not count failures from before it started',
      given: {
        service: service('updating', {}, NOW - 100),
        nodes,
        tasks: { f: failed(1), n: fresh(1, 50), b: old(2), c: old(3) },
      },
      want: ['b: shutdown', 'slot 2: create ready'],
    },
    {
      name: 'that is paused touches no old task, and replaces one that fails with the old spec',
      given: {
        service: service('paused'),
        nodes,
        tasks: { x: fresh(1, 9_000), b: old(2), c: old(3, { status: { state: 'failed', timestampMs: NOW } }) },
      },
      want: ['c: shutdown', 'slot 3: create ready in 5000'],
    },
  ];
  it.each(cases)('$name', ({ given, want }) => {
    expect(summarise(planFor(given))).toEqual(want);
  });

  it('that is paused creates a replacement with the spec of its predecessor', () => {
    const broken = old(3, { status: { state: 'failed', timestampMs: NOW } });
    const plan = planFor({ service: service('paused'), nodes, tasks: { a: old(1), b: old(2), c: broken } });
    const made = plan.changes.flatMap(({ actions }) => actions).find((action) => action.action === 'create');
    expect(made).toMatchObject({ object: { specVersion: 1, spec: { container: { image: 'app:1' } } } });
  });

  it('is requeued for the end of its delay and of its monitor period', () => {
    const waits = { n: fresh(1, 10), b: old(2), c: old(3) };
    expect(planFor({ service: service('updating', { delayMs: 30 }), nodes, tasks: waits }).requeueAtMs).toBe(NOW + 20);
    const watched = { x: fresh(1, 9_000), y: fresh(2, 8_000), z: fresh(3, 1_000) };
    expect(planFor({ service: service('updating'), nodes, tasks: watched }).requeueAtMs).toBe(NOW + 4_000);
  });

  it('that rolls back gets a new service version and spec version, and keeps the failed one in the history', () => {
    const tasks = { f: failed(1), b: old(2), c: old(3) };
    const plan = planFor({ service: service('updating', { failureAction: 'rollback' }), nodes, tasks });
    const [action] = plan.changes[0]?.actions ?? [];
    const history = { version: 3, rolledBackTo: 1, former: [{ version: 2, updateStatus: { state: 'updating' } }, {}] };
    expect(action).toMatchObject({ kind: 'service', object: { specVersion: 3, history } });
  });

  it('replaces tasks when a host-mode port changes, but not when an ingress port does', () => {
    const port = (publishMode: 'host' | 'ingress') => [{ name: '', targetPort: 80, publishedPort: 8080, publishMode }];
    const given = (publishMode: 'host' | 'ingress'): Given => {
      const spec = { ...service(undefined).spec, task: OLD.task, endpoint: { ports: port(publishMode) } };
      return { service: { ...service(undefined), spec }, nodes, tasks: allOld };
    };
    expect(summarise(planFor(given('host')))).toEqual(['service: updating app:1']);
    expect(summarise(planFor(given('ingress')))).toEqual([]);
  });
});

it.each([
  ['a stack', 'stop-first', true],
  ['a stack', 'start-first', undefined],
  ['a volume', 'stop-first', true],
  ['neither', 'stop-first', undefined],
])('hands anonymous volumes on with %s, in order %s: %s', (has, order, expected) => {
  const { spec, ...rest } = service('updating', { order });
  const labels = has === 'a stack' ? { 'com.docker.stack.namespace': 'shop' } : {};
  const mounts = has === 'a volume' ? [{ type: 'volume', source: 'data', target: '/data', readOnly: false }] : [];
  const given = {
    ...rest,
    spec: { ...spec, annotations: { labels }, task: { container: { image: 'app:2', mounts } } },
  };
  const created = planFor({ service: given, nodes, tasks: allOld })
    .changes.flatMap(({ actions }) => actions)
    .filter(({ action }) => action === 'create');
  expect(created.map(({ object }) => object.keepsAnonymousVolumes)).toEqual([expected]);
});

it.each([
  [true, 'a: shutdown'],
  [undefined, 'a: remove'],
])('scales a stack to 0, with anonymous volumes: %s', (hasAnonymousVolumes, want) => {
  const spec = {
    annotations: { labels: { 'com.docker.stack.namespace': 'shop' } },
    mode: { kind: 'replicated', replicas: 0 },
  };
  const status = { state: 'running', container: { containerId: 'c', pid: 1, hasAnonymousVolumes } };
  expect(summarise(planFor({ service: { spec }, nodes, tasks: { a: { slot: 1, on: 'n1', status } } }))).toEqual([want]);
});
