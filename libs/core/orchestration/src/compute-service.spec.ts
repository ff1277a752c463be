import type { RestartPolicy, TaskState } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, storeOf, summarise } from '../testing/plan-summary.ts';
import { computeOrphans, ORPHAN_AFTER_MS } from './compute-orphans.ts';
import { computeService, computeServiceInSteps } from './compute-service.ts';
import { PREDECESSOR_WAIT_MAX_MS } from './slots/slot-step.ts';

function replicas(count: number): NonNullable<Given['service']> {
  return { spec: { mode: { kind: 'replicated', replicas: count } } };
}

const ended = (state: TaskState, overrides: GivenTask = {}): GivenTask => {
  return { on: 'n1', status: { state, timestampMs: NOW - 1_000 }, ...overrides };
};

const gone: GivenTask = { desiredState: 'shutdown' };

interface Case {
  readonly name: string;
  readonly given: Given;
  readonly want: readonly string[];
}

function check(cases: readonly Case[]): void {
  it.each(cases)('$name', ({ given, want }) => {
    expect(summarise(planFor(given))).toEqual(want);
  });
}

const nodes = { n1: {}, n2: {} };

describe('a new task', () => {
  it.each([
    ['its variables', { env: ['TIER={{index .Service.Labels "tier"}}'] }, { items: { tier: 'front' } }],
    ['a config, which may be a template', { files: { secrets: [], configs: [] } }, { items: { tier: 'front' } }],
    ['nothing', { env: ['TIER=front'] }, undefined],
  ])("carries its service's labels when %s may ask for them", (_name, container, want) => {
    const annotations = { labels: { tier: 'front' } };
    const plan = planFor({ service: { spec: { annotations, task: { container } } } });
    const made = plan.changes.flatMap(({ actions }) => actions).find(({ kind }) => kind === 'task');
    expect(made).toMatchObject({ action: 'create', object: { serviceName: 'web' } });
    expect(made?.action === 'create' && made.kind === 'task' ? made.object.serviceLabels : made).toEqual(want);
  });
});

describe('slots of a replicated service', () => {
  check([
    {
      name: 'are all created, ready to run, for a new service',
      given: { service: replicas(3) },
      want: ['slot 1: create running', 'slot 2: create running', 'slot 3: create running'],
    },
    {
      name: 'take the lowest free numbers when the service grows',
      given: { service: replicas(4), nodes, tasks: { b: { slot: 2, on: 'n1' }, d: { slot: 4, on: 'n1' } } },
      want: ['slot 1: create running', 'slot 3: create running'],
    },
    {
      name: 'are left alone while everything runs',
      given: { service: replicas(2), nodes, tasks: { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n2' } } },
      want: [],
    },
    {
      name: 'that do not run go first when the service shrinks, and are deleted at once if unassigned',
      given: { service: replicas(1), nodes, tasks: { a: { slot: 1 }, b: { slot: 2, on: 'n2' } } },
      want: ['a: delete'],
    },
    {
      name: 'on the fullest node go first when the service shrinks',
      given: {
        service: replicas(2),
        nodes,
        tasks: { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n1' }, c: { slot: 3, on: 'n2' } },
      },
      want: ['b: remove'],
    },
    {
      name: 'with the highest number go first when all else is equal',
      given: { service: replicas(1), nodes, tasks: { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n2' } } },
      want: ['b: remove'],
    },
    {
      name: 'take their history with them when the service shrinks',
      given: {
        service: replicas(1),
        nodes,
        tasks: { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n2' }, old: ended('failed', { slot: 2, ...gone }) },
      },
      want: ['b: remove', 'old: delete'],
    },
    {
      name: 'whose task is still being removed get a prepared task that waits',
      given: { service: replicas(1), nodes, tasks: { a: { on: 'n1', desiredState: 'remove' } } },
      want: ['slot 1: create ready'],
    },
  ]);
});

describe('a task that has ended', () => {
  const restart = (policy: Partial<RestartPolicy>): NonNullable<Given['service']> => {
    return { spec: { task: { restart: { maxAttempts: 0, windowMs: 0, ...policy } } } };
  };
  /** The record of a slot that was restarted `count` times, each time after a stable run. */
  const restarted = (count: number) => ({ restarts: { count, inARow: 0 } });
  const failures = (count: number, everyMs: number): Record<string, GivenTask> =>
    Object.fromEntries(
      Array.from({ length: count }, (_, index) => {
        const atMs = NOW - 1_000 - index * everyMs;
        const state = { status: { state: 'failed', timestampMs: atMs } } as const;
        return [`f${index}x`, { on: 'n1', ...state, ...(index === 0 ? {} : gone), createdAtMs: atMs - 10 }];
      }),
    );
  check([
    {
      name: 'is replaced after the default delay, counted from its end',
      given: { nodes, tasks: { a: ended('failed') } },
      want: ['a: shutdown', 'slot 1: create ready in 4000'],
    },
    {
      name: 'is replaced at once when the delay has passed already',
      given: { service: restart({ delayMs: 500 }), nodes, tasks: { a: ended('complete') } },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'is not replaced under condition none',
      given: { service: restart({ condition: 'none' }), nodes, tasks: { a: ended('failed') } },
      want: ['a: shutdown'],
    },
    {
      name: 'successfully is not replaced under condition on-failure',
      given: { service: restart({ condition: 'on-failure' }), nodes, tasks: { a: ended('complete') } },
      want: ['a: shutdown'],
    },
    {
      name: 'that was rejected is replaced under condition on-failure',
      given: { service: restart({ condition: 'on-failure', delayMs: 500 }), nodes, tasks: { a: ended('rejected') } },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'that was rejected gets no replacement before its delay: that would be rejected as fast',
      given: { nodes, tasks: { a: ended('rejected') } },
      want: ['a: shutdown'],
    },
    {
      name: 'keeps its slot when it is not restarted, so that no new slot is added',
      given: { service: restart({ condition: 'none' }), nodes, tasks: { a: ended('complete', gone) } },
      want: [],
    },
    {
      name: 'is replaced while attempts are left',
      given: { service: restart({ maxAttempts: 3 }), nodes, tasks: { a: ended('failed', restarted(2)) } },
      want: ['a: shutdown', 'slot 1: create ready in 4000'],
    },
    {
      name: 'is not replaced when its slot has used up its attempts',
      given: { service: restart({ maxAttempts: 3 }), nodes, tasks: { a: ended('failed', restarted(3)) } },
      want: ['a: shutdown'],
    },
    {
      name: 'is not replaced when its slot has used up its attempts within the window',
      given: { service: restart({ maxAttempts: 3, windowMs: 3_500 }), nodes, tasks: failures(4, 1_000) },
      want: ['f0x: shutdown'],
    },
    {
      name: 'is replaced when older attempts lie outside of the window',
      given: { service: restart({ maxAttempts: 3, windowMs: 2_500 }), nodes, tasks: failures(4, 1_000) },
      want: ['f0x: shutdown', 'slot 1: create ready in 4000'],
    },
  ]);
});

describe('a node that cannot keep its tasks', () => {
  const two = { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n2' } };
  const service = replicas(2);
  const onSsd = { placement: { constraints: ['node.labels.disk == ssd'] } };
  check([
    {
      name: 'because it is down: they are replaced at once, without waiting for their end',
      given: { service, nodes: { n1: { status: { state: 'down' } }, n2: {} }, tasks: two },
      want: ['a: stranded', 'slot 1: create running'],
    },
    {
      name: 'because it is drained: their replacements are prepared and wait for their end',
      given: { service, nodes: { n1: { spec: { availability: 'drain' } }, n2: {} }, tasks: two },
      want: ['a: shutdown', 'slot 1: create ready'],
    },
    {
      name: 'because it was removed: they are replaced at once',
      given: { service, nodes: { n2: {} }, tasks: two },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'because its labels have changed: they move',
      given: {
        service: { spec: { ...service.spec, task: onSsd } },
        nodes: { n1: {}, n2: { spec: { labels: { disk: 'ssd' } } } },
        tasks: { a: { ...two.a, spec: onSsd }, b: { ...two.b, spec: onSsd } },
      },
      want: ['a: shutdown', 'slot 1: create ready'],
    },
    ...(['unknown', 'disconnected'] as const).map((state) => {
      const given = { service, nodes: { n1: { status: { state } }, n2: {} }, tasks: two };
      return { name: `excludes one that is ${state}`, given, want: [] };
    }),
    {
      name: 'excludes one that is paused',
      given: { service, nodes: { n1: { spec: { availability: 'pause' } }, n2: {} }, tasks: two },
      want: [],
    },
  ]);
});

describe('a prepared task', () => {
  const waiting: GivenTask = { on: 'n2', desiredState: 'ready', status: { state: 'ready' }, createdAtMs: NOW - 5_000 };
  check([
    {
      name: 'starts when the previous task has stopped',
      given: { nodes, tasks: { a: ended('shutdown', gone), b: waiting } },
      want: ['b: running'],
    },
    {
      name: 'starts when its predecessor is lost with its node',
      given: { nodes: { n1: { status: { state: 'down' } }, n2: {} }, tasks: { a: { on: 'n1', ...gone }, b: waiting } },
      want: ['b: running'],
    },
    {
      name: 'waits while its predecessor stops',
      given: { nodes, tasks: { a: { on: 'n1', ...gone }, b: waiting } },
      want: [],
    },
    {
      name: 'waits for its delay',
      given: { nodes, tasks: { a: ended('failed', gone), b: { ...waiting, startNotBeforeMs: NOW + 1 } } },
      want: [],
    },
    {
      name: 'starts anyway when the previous task is taking too long to stop',
      given: {
        nodes,
        tasks: { a: { on: 'n1', ...gone }, b: { ...waiting, createdAtMs: NOW - PREDECESSOR_WAIT_MAX_MS - 10_000 } },
      },
      want: ['b: running'],
    },
  ]);

  it('also waits for the drain timeout of a predecessor with routes', () => {
    const routes = { items: [{ host: 'web.test', path: '', stripPrefix: false, allowedAddresses: [] }] };
    const proxy = { enabled: true, email: '', constraints: [], trustedProxies: [], accessLog: false };
    const tasks = { a: { on: 'n1', ...gone }, b: { ...waiting, createdAtMs: NOW - PREDECESSOR_WAIT_MAX_MS - 10_000 } };
    const plan = planFor({ nodes, tasks, service: { spec: { routes } }, cluster: { proxy } });
    expect([plan.changes, plan.requeueAtMs]).toEqual([[], NOW + 30_000]);
  });

  it('is requeued for the end of its delay', () => {
    const plan = planFor({ nodes, tasks: { a: ended('failed', gone), b: { ...waiting, startNotBeforeMs: NOW + 7 } } });
    expect(plan.requeueAtMs).toBe(NOW + 7);
  });
});

describe('a global service', () => {
  const service: NonNullable<Given['service']> = { spec: { mode: { kind: 'global' } } };
  const onFirst = { a: { slot: 0, on: 'n1' } };
  check([
    {
      name: 'has a task on every node that qualifies',
      given: { service, nodes: { ...nodes, n3: { status: { state: 'unknown' } } } },
      want: ['n1: create running', 'n2: create running', 'n3: create running'],
    },
    {
      name: 'has none on a manager without a worker',
      given: { service, nodes: { n1: {}, n2: { status: { state: 'unknown', address: '' } } } },
      want: ['n1: create running'],
    },
    {
      name: 'has none where constraints do not hold',
      given: {
        service: {
          spec: { mode: { kind: 'global' }, task: { placement: { constraints: ['node.hostname != node-1'] } } },
        },
        nodes: { n1: {}, n2: { description: { hostname: 'other' } } },
        tasks: onFirst,
      },
      want: ['a: shutdown', 'n2: create running'],
    },
    {
      name: 'keeps what it has on a paused node, and adds nothing there',
      given: {
        service,
        nodes: { n1: { spec: { availability: 'pause' } }, n2: { spec: { availability: 'pause' } } },
        tasks: onFirst,
      },
      want: [],
    },
    {
      name: 'leaves a drained node',
      given: { service, nodes: { n1: { spec: { availability: 'drain' } } }, tasks: onFirst },
      want: ['a: shutdown'],
    },
    {
      name: 'deletes its tasks on a node that was removed',
      given: { service, nodes: { n2: {} }, tasks: { ...onFirst, b: { slot: 0, on: 'n2' } } },
      want: ['a: delete'],
    },
    {
      name: 'comes back to a node that is no longer down, once the old task has stopped',
      given: { service, nodes: { n1: {} }, tasks: { a: { slot: 0, on: 'n1', ...gone } } },
      want: ['n1: create ready'],
    },
  ]);
});

describe('history', () => {
  const past = (count: number): Record<string, GivenTask> =>
    Object.fromEntries(
      Array.from({ length: count }, (_, index) => {
        return [`f${index}x`, ended('failed', { ...gone, createdAtMs: NOW - 10_000 - index })];
      }),
    );
  const limit = (taskHistoryLimit: number) => ({ spec: { taskHistoryLimit } });
  const live: GivenTask = { on: 'n1', createdAtMs: NOW - 5_000 };
  check([
    {
      name: 'beyond the limit is deleted, the oldest first to go',
      given: { cluster: limit(2), nodes, tasks: { live, ...past(4) } },
      want: ['f2x: delete', 'f3x: delete'],
    },
    ...[
      { until: 'while its successor starts', status: { state: 'starting' }, want: ['f0x: delete'] },
      { until: 'only until its successor runs', status: { runningSinceMs: NOW }, want: ['f0x: delete', 'ran: delete'] },
    ].map(({ until, status, want }) => {
      const ran = ended('shutdown', { desiredState: 'shutdown', createdAtMs: NOW - 20_000 });
      const tasks = {
        live: { ...live, status },
        ...past(1),
        ran: { ...ran, status: { ...ran.status, runningSinceMs: 1 } },
      };
      return { name: `keeps the last task that ran ${until}`, given: { cluster: limit(0), nodes, tasks }, want };
    }),
    {
      name: 'of a slot that is not restarted keeps its last task, whatever the limit',
      given: {
        cluster: limit(0),
        service: { spec: { task: { restart: { condition: 'none', maxAttempts: 0, windowMs: 0 } } } },
        nodes,
        tasks: past(2),
      },
      want: ['f1x: delete'],
    },
    {
      name: 'is kept as far as the restart policy counts',
      given: {
        cluster: limit(0),
        service: { spec: { task: { restart: { maxAttempts: 2, windowMs: 1_000 } } } },
        nodes,
        tasks: { live, ...past(4) },
      },
      want: ['f3x: delete'],
    },
    {
      name: 'is not kept for a policy that counts without a window',
      given: {
        cluster: limit(1),
        service: { spec: { task: { restart: { maxAttempts: 4_000_000_000, windowMs: 0 } } } },
        nodes,
        tasks: { live, ...past(2) },
      },
      want: ['f1x: delete'],
    },
    {
      name: 'drops a task marked for removal as soon as it has ended',
      given: { nodes, tasks: { live, a: ended('shutdown', { desiredState: 'remove', slot: 9 }) } },
      want: ['a: delete'],
    },
  ]);
});

describe('orphaned tasks', () => {
  it('are stopped and deleted when their service is removed', () => {
    const store = storeOf({ nodes, tasks: { a: { on: 'n1' }, b: {}, c: ended('failed'), d: { on: 'lost' } } });
    const serviceId = store.list('service')[0]?.id ?? '';
    store.apply(100, { preconditions: [], actions: [{ action: 'remove', kind: 'service', id: serviceId }], atMs: NOW });
    const want = ['a: remove', 'b: delete', 'c: delete', 'd: delete'];
    expect(summarise(computeService(store, serviceId, NOW, () => ''))).toEqual(want);
    expect(summarise(computeOrphans(store, NOW))).toEqual(want);
  });

  it('are marked orphaned when their node was removed or has been down for a day', () => {
    const down = (forMs: number) => ({ status: { state: 'down', sinceAtMs: NOW - forMs } }) as const;
    const store = storeOf({
      service: replicas(3),
      nodes: { n1: down(ORPHAN_AFTER_MS), n2: down(ORPHAN_AFTER_MS - 5) },
      tasks: { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n2' }, c: { slot: 3, on: 'lost' } },
    });
    const plan = computeOrphans(store, NOW);
    expect(summarise(plan)).toEqual(['a: orphaned', 'c: orphaned']);
    expect(plan.requeueAtMs).toBe(NOW + 5);
  });
});

describe('a large service', () => {
  it('is planned in steps that each create at most a thousand tasks', () => {
    let made = 0;
    const newId = () => `t${(made += 1)}`;
    const store = storeOf({ service: replicas(5_500), nodes });
    const steps = computeServiceInSteps(store, store.list('service')[0].id, NOW, newId);
    const madeByStep = [];
    for (let isDone = false; !isDone; ) {
      const before = made;
      isDone = steps.next().done;
      madeByStep.push(made - before);
    }
    expect([made, Math.max(...madeByStep)]).toEqual([5_500, 1_000]);
  });
});
