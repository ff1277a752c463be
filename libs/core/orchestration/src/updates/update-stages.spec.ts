import type { UpdateConfig, UpdateStatus } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';

/** The difference that turns the current version into version 1. */
const OLD_IMAGE = [{ path: ['task', 'container', 'image'], value: '"app:1"' }];
const nodes = { n1: {}, n2: {}, n3: {} };
const HOST_PORT = [{ name: '', targetPort: 80, publishedPort: 8080, publishMode: 'host' as const }];

/** A service of three replicas that is being updated from app:1 to app:2. */
function service(update: Partial<UpdateConfig>, status?: Partial<UpdateStatus>, spec: object = {}) {
  const config = { delayMs: 0, maxFailureRatio: 0, ...update };
  return {
    specVersion: 2,
    history: { version: 2, sinceAtMs: 2, former: [{ version: 1, sinceAtMs: 1, specVersion: 1, changes: OLD_IMAGE }] },
    spec: {
      mode: { kind: 'replicated', replicas: 3 },
      task: { container: { image: 'app:2' } },
      update: config,
      ...spec,
    },
    updateStatus:
      status === undefined ? undefined : { state: 'updating', startedAtMs: NOW - 60_000, message: '', ...status },
  } as const satisfies NonNullable<Given['service']>;
}

const old = (slot: number, overrides: GivenTask = {}): GivenTask => {
  return { slot, on: `n${slot}`, specVersion: 1, spec: { container: { image: 'app:1' } }, ...overrides };
};
const fresh = (slot: number, forMs: number, overrides: GivenTask = {}): GivenTask => {
  const status = { state: 'running', timestampMs: NOW - forMs } as const;
  const spec = { container: { image: 'app:2' } };
  return { slot, on: `n${slot}`, specVersion: 2, spec, createdAtMs: NOW - forMs - 10, status, ...overrides };
};
const pending = (slot: number, sinceMs: number): GivenTask => {
  const { on: _, ...task } = fresh(slot, sinceMs);
  return { ...task, status: { state: 'pending', timestampMs: NOW - sinceMs, error: 'no suitable node' } };
};
/** A task whose node last reported pull progress `toldMs` ago. */
const pulling = (slot: number, toldMs: number): GivenTask =>
  fresh(slot, 40_000, {
    status: { state: 'preparing', timestampMs: NOW - 40_000, appliedAtMs: NOW - toldMs, pulledBytes: 1 },
  });
const failed = (slot: number, agoMs = 500): GivenTask =>
  fresh(slot, agoMs + 500, { status: { state: 'failed', timestampMs: NOW - agoMs }, desiredState: 'shutdown' });
const broken = (slot: number): GivenTask => old(slot, { status: { state: 'failed', timestampMs: NOW - 9_000 } });

const allOld = { a: old(1), b: old(2), c: old(3) };

interface Case {
  readonly name: string;
  readonly given: Given;
  readonly want: readonly string[];
}

function check(cases: readonly Case[]): void {
  it.each(cases)('$name', ({ given, want }) => {
    expect(summarise(planFor({ nodes, ...given }))).toEqual(want);
  });
}

const messageOf = (given: Given): string | undefined => {
  const [action] = planFor({ nodes, ...given }).changes[0]?.actions ?? [];
  return action?.action === 'update' && action.kind === 'service' ? action.object.updateStatus?.message : undefined;
};

describe('an update with canaries', () => {
  const canary = { canary: 1, parallelism: 2, order: 'start-first' as const };
  check([
    {
      name: 'updates only the canaries, whatever the parallelism',
      given: { service: service(canary, {}), tasks: allOld },
      want: ['slot 1: create running'],
    },
    {
      name: 'does not count a slot that already matched the new spec as a canary',
      given: { service: service(canary, {}), tasks: { n: fresh(1, 90_000), o: fresh(2, 90_000), c: old(3) } },
      want: ['slot 3: create running'],
    },
    {
      name: 'monitors the canaries before it asks for a promotion',
      given: { service: service(canary, {}), tasks: { n: fresh(1, 4_999), b: old(2), c: old(3) } },
      want: [],
    },
    {
      name: 'then waits to be promoted',
      given: { service: service(canary, {}), tasks: { n: fresh(1, 5_000), b: old(2), c: old(3) } },
      want: ['service: canary app:2'],
    },
    {
      name: 'changes nothing more while it waits',
      given: { service: service(canary, { state: 'canary' }), tasks: { n: fresh(1, 90_000), b: old(2), c: old(3) } },
      want: [],
    },
    {
      name: 'goes on when it is promoted',
      given: { service: service(canary, { promoted: true }), tasks: { n: fresh(1, 9_000), b: old(2), c: old(3) } },
      want: ['slot 2: create running', 'slot 3: create running'],
    },
    {
      name: 'fails when a canary does, also while it waits',
      given: { service: service(canary, { state: 'canary' }), tasks: { f: failed(1), n: fresh(1, 10), b: old(2) } },
      want: ['service: paused app:2'],
    },
    {
      name: 'measures the failure ratio against the canaries',
      given: {
        service: service({ ...canary, maxFailureRatio: 0.4 }, {}),
        tasks: { f: failed(1), n: fresh(1, 10), b: old(2), c: old(3) },
      },
      want: ['service: paused app:2'],
    },
    {
      name: 'replaces an old task that fails with the old spec',
      given: { service: service(canary, { state: 'canary' }), tasks: { n: fresh(1, 9_000), b: old(2), c: broken(3) } },
      want: ['c: shutdown', 'slot 3: create running'],
    },
    {
      name: 'waits for promotion even with more canaries than replicas',
      given: {
        service: service({ canary: 9 }, {}),
        tasks: { x: fresh(1, 9_000), y: fresh(2, 8_000), z: fresh(3, 7_000) },
      },
      want: ['service: canary app:2'],
    },
  ]);

  it.each([
    ['before the update has begun', undefined],
    ['while canaries are watched', { state: 'canary' as const }],
  ])('gives a slot that is new, or whose old task fails, the old spec %s', (_when, status) => {
    const tasks = { a: old(1), c: broken(3) };
    const plan = planFor({ nodes, service: service(canary, status), tasks });
    const made = plan.changes
      .flatMap(({ actions }) => actions)
      .flatMap((action) => (action.action === 'create' && action.kind === 'task' ? [action.object] : []));
    // The run that starts the update makes no other change.
    for (const task of made) expect([task.specVersion, task.spec.container.image]).toEqual([1, 'app:1']);
    expect(made.length).toBe(status === undefined ? 0 : 2);
  });

  it('needs no second promotion for outdated tasks that are found after it has completed', () => {
    const status = { state: 'completed' as const, completedAtMs: NOW - 1 };
    const [action] = planFor({ nodes, service: service(canary, status), tasks: allOld }).changes[0]?.actions ?? [];
    expect(action).toMatchObject({ object: { updateStatus: { state: 'updating', promoted: true } } });
  });
});

describe('a stalled update', () => {
  const deadline = { progressDeadlineMs: 30_000 };
  const ended = { desiredState: 'shutdown', status: { state: 'shutdown' } } as const;
  const stuck = { m: old(1, ended), n: pending(1, 40_000), b: old(2), c: old(3) };
  check([
    {
      name: 'fails after its deadline',
      given: { service: service(deadline, {}), tasks: stuck },
      want: ['service: paused app:2'],
    },
    {
      name: 'rolls back, when that is its failure action',
      given: { service: service({ ...deadline, failureAction: 'rollback' }, {}), tasks: stuck },
      want: ['service: rollback-started app:1'],
    },
    {
      name: 'skips the slot, when its failure action is to continue',
      given: { service: service({ ...deadline, failureAction: 'continue' }, {}), tasks: stuck },
      want: ['b: shutdown', 'slot 2: create ready'],
    },
    {
      name: 'waits forever without a deadline',
      given: { service: service({ progressDeadlineMs: 0 }, {}), tasks: stuck },
      want: [],
    },
    {
      name: 'restarts its deadline after each step',
      given: {
        service: service(deadline, {}),
        tasks: { x: fresh(1, 20_000), n: pending(2, 20_000), m: old(2, { desiredState: 'shutdown' }), c: old(3) },
      },
      want: [],
    },
    {
      name: 'restarts its deadline when it is resumed',
      given: { service: service(deadline, { resumedAtMs: NOW - 29_999 }), tasks: stuck },
      want: [],
    },
    {
      name: 'extends its deadline by the stop grace period of the old task',
      given: {
        service: service(deadline, {}),
        tasks: {
          m: old(1, {
            desiredState: 'shutdown',
            spec: { container: { image: 'app:1', stopGracePeriodMs: 30_001 } },
          }),
          n: fresh(1, 40_000, { desiredState: 'ready', status: { state: 'ready', timestampMs: NOW - 40_000 } }),
        },
      },
      want: ['slot 2: create running', 'slot 3: create running'],
    },
    {
      name: 'does not fail while an image pull makes progress',
      given: { service: service(deadline, {}), tasks: { ...stuck, n: pulling(1, 29_999) } },
      want: [],
    },
    {
      name: 'fails when an image pull makes no progress',
      given: { service: service(deadline, {}), tasks: { ...stuck, n: pulling(1, 30_001) } },
      want: ['service: paused app:2'],
    },
    {
      name: 'is not kept going by a slot that fails and starts again',
      given: {
        service: service({ ...deadline, maxFailureRatio: 0.5 }, {}),
        tasks: {
          f: failed(1, 35_000),
          n: fresh(1, 10, { createdAtMs: NOW - 34_000 }),
          m: pending(2, 31_000),
          c: old(3),
        },
      },
      want: ['service: paused app:2'],
    },
  ]);

  it('names the task that blocks it', () => {
    expect(messageOf({ service: service(deadline, {}), tasks: stuck })).toMatch(
      /^update paused after no progress for 30s: task n0+ is pending \(no suitable node\)$/,
    );
  });

  it('blames a dependency only when none of its own tasks is stuck', () => {
    const spec = { dependsOn: { services: [{ service: 'gone', condition: 'healthy' }] } };
    const given = { service: service(deadline, {}, spec), tasks: stuck };
    expect(messageOf(given)).toMatch(/^update paused after no progress for 30s: task n0+ is pending/);
    const waiting = { service: service(deadline, {}, spec), tasks: allOld };
    expect(messageOf(waiting)).toMatch(/30s: dependency: waiting for service gone, which does not exist$/);
  });

  it('is requeued for its progress deadline', () => {
    const tasks = { n: pending(1, 100), b: old(2), c: old(3) };
    const given = { nodes, service: service(deadline, { startedAtMs: NOW - 1_000 }), tasks };
    expect(planFor(given).requeueAtMs).toBe(NOW + 29_000);
  });
});

describe('an update of tasks that bind host ports', () => {
  const spec = { endpoint: { ports: HOST_PORT } };
  const bound = { a: old(1, { ports: HOST_PORT }), b: old(2, { ports: HOST_PORT }), c: old(3, { ports: HOST_PORT }) };

  it('uses stop-first instead of start-first, and says so in its message', () => {
    const update = { order: 'start-first' as const };
    const given = { nodes, service: service(update, {}, spec), tasks: bound };
    expect(summarise(planFor(given))).toEqual(['a: shutdown', 'slot 1: create ready']);
    const prepull = { orderedAtMs: NOW - 60_000, done: true, pulledBytes: 0, error: '' };
    const pulled = { a: old(1, { ports: HOST_PORT, status: { prepull } }) };
    expect(messageOf({ service: service(update, { prepulling: true }, spec), tasks: pulled })).toContain(
      'stop-first: its tasks bind',
    );
  });

  it('also uses stop-first when only the old tasks bind them', () => {
    const given = { nodes, service: service({ order: 'start-first' }, {}), tasks: bound };
    expect(summarise(planFor(given))).toEqual(['a: shutdown', 'slot 1: create ready']);
  });
});

describe('an update that was paused', () => {
  it('ignores failures from before it was resumed, but not later ones', () => {
    const tasks = { f: failed(1, 5_000), n: fresh(1, 10), b: old(2), c: old(3) };
    const resumed = (agoMs: number) => service({}, { resumedAtMs: NOW - agoMs });
    expect(summarise(planFor({ nodes, service: resumed(4_000), tasks }))).toEqual([
      'b: shutdown',
      'slot 2: create ready',
    ]);
    expect(summarise(planFor({ nodes, service: resumed(5_000), tasks }))).toEqual(['service: paused app:2']);
  });
});
