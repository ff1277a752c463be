import type { Service, Task } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { verdictOn } from '../../testing/verdict.ts';

const service = aService({ spec: { mode: { kind: 'replicated', replicas: 2 } }, specVersion: 2 });

function task(slot: number, overrides: DeepPartial<Task> = {}): Task {
  return aTask({ id: anId(`t${slot}${overrides.specVersion ?? 2}`), slot, specVersion: 2, ...overrides });
}

function measureProgress(given) {
  const state = verdictOn({ change: { toleratesPause: true }, ...given });
  return { ...state, isConverged: state.verdict === 'succeeded' };
}

function measure(tasks: readonly Task[], of: Service = service) {
  return measureProgress({ service: of, tasks, nodes: [aNode({ id: anId('n1') })] });
}

const running = { status: { state: 'running' } } as const;
const placed = { specVersion: 1, spec: { placement: { ...emptyPlacement(), priority: 3 } } } as const;
const older = { specVersion: 1, spec: { container: { image: 'nginx:old' } } } as const;

describe('a replicated service', () => {
  it.each([
    {
      name: 'has converged when each slot runs the spec',
      tasks: [task(1, running), task(2, running)],
      want: [2, 0, true],
    },
    { name: 'has not while a slot is missing', tasks: [task(1, running)], want: [1, 0, false] },
    {
      name: 'has not while a slot runs an older spec',
      tasks: [task(1, running), task(2, { ...running, ...older })],
      want: [1, 1, false],
    },
    {
      name: 'has not while the old task of a slot is still wanted beside the new one',
      tasks: [task(1, running), task(2, running), task(2, { ...running, ...older })],
      want: [2, 1, false],
    },
    {
      name: 'has converged when a slot runs an older version that asks for the same',
      tasks: [task(1, running), task(2, { ...running, specVersion: 1 })],
      want: [2, 0, true],
    },
    {
      name: 'has converged when a changed placement leaves a task where it is',
      tasks: [task(1, running), task(2, { ...running, ...placed, nodeId: anId('n1') })],
      want: [2, 0, true],
    },
    {
      name: 'has not while a task is where a changed placement does not want it',
      tasks: [task(1, running), task(2, { ...running, ...placed, nodeId: anId('gone') })],
      want: [1, 1, false],
    },
    {
      name: 'has converged when what is surplus has been told to stop',
      tasks: [task(1, running), task(2, running), task(3, { ...running, desiredState: 'shutdown' })],
      want: [2, 0, true],
    },
    {
      name: 'has not while a surplus slot is wanted',
      tasks: [task(1, running), task(2, running), task(3, running)],
      want: [2, 1, false],
    },
    {
      name: 'does not mind which slots are left',
      tasks: [task(2, running), task(5, running), task(1, { status: { state: 'shutdown' }, desiredState: 'shutdown' })],
      want: [2, 0, true],
    },
    {
      name: 'has not while a task runs that is only to be ready',
      tasks: [task(1, running), task(2, { ...running, desiredState: 'ready' })],
      want: [1, 0, false],
    },
  ])('$name', ({ tasks, want }) => {
    const { settledCount, surplusCount, isConverged } = measure(tasks);
    expect([settledCount, surplusCount, isConverged]).toEqual(want);
  });

  it.each([
    ['canary', true],
    ['paused', true],
    ['updating', false],
  ] as const)('whose update is %s and has some old tasks: converged is %s', (state, want) => {
    const updateStatus = { state, startedAtMs: 1, message: '' };
    const tasks = [task(1, running), task(2, { ...running, ...older })];
    expect(measure(tasks, { ...service, updateStatus }).isConverged).toBe(want);
  });

  it('says for what a task is held back', () => {
    const held = task(1, { desiredState: 'ready', holdReason: 'crash-loop: exited 4 times in a row' });
    expect(measure([held]).slots[0]?.error).toBe('crash-loop: exited 4 times in a row');
  });

  it('says why a slot does not run: its own error, else that of the attempt before', () => {
    const failed = task(1, {
      id: anId('old'),
      desiredState: 'shutdown',
      status: { state: 'failed', error: 'exit (1)' },
    });
    const { slots } = measure([
      failed,
      task(1, { meta: { createdAtMs: 2_000 }, status: { state: 'starting' } }),
      task(2, { status: { state: 'pending', error: 'no suitable node' } }),
    ]);
    expect(slots.map(({ label, state, error }) => [label, state, error])).toEqual([
      ['1/2', 'starting', 'exit (1)'],
      ['2/2', 'pending', 'no suitable node'],
    ]);
  });

  it('is done when tasks that are not restarted have completed', () => {
    const once = aService({
      spec: {
        mode: { kind: 'replicated', replicas: 1 },
        task: { restart: { condition: 'none', maxAttempts: 0, windowMs: 0 } },
      },
    });
    const ended = (state: 'complete' | 'failed') =>
      measure([task(1, { specVersion: 1, desiredState: 'shutdown', status: { state } })], once).isConverged;
    expect([ended('complete'), ended('failed')]).toEqual([true, false]);
  });
});

describe('a global service', () => {
  const global = aService({
    spec: { mode: { kind: 'global' }, task: { placement: { constraints: ['node.labels.disk == ssd'] } } },
  });
  const ssd = { spec: { labels: { disk: 'ssd' } } };
  const nodes = [
    aNode({ id: anId('a'), ...ssd }),
    aNode({ id: anId('b') }),
    aNode({ id: anId('c'), spec: { labels: { disk: 'ssd' }, availability: 'drain' } }),
    aNode({ id: anId('d'), ...ssd, status: { state: 'down' } }),
    aNode({ id: anId('e'), ...ssd, description: undefined }),
  ];

  it('wants a task on each node that qualifies', () => {
    const before = measureProgress({ service: global, tasks: [], nodes });
    expect([before.settledCount, before.desiredCount, before.isConverged]).toEqual([0, 1, false]);
    const tasks = [aTask({ slot: 0, nodeId: anId('a'), ...running })];
    expect(measureProgress({ service: global, tasks, nodes }).isConverged).toBe(true);
  });

  it('has converged at once when no node qualifies', () => {
    expect(measureProgress({ service: global, tasks: [], nodes: [] })).toMatchObject({
      desiredCount: 0,
      isConverged: true,
    });
  });
});

const MINUTE = 60_000;
const one = aService({ spec: { mode: { kind: 'replicated', replicas: 1 } }, specVersion: 2 });

/** The slot's attempt with this number, which reached its state at `atMs`. */
function attempt(number, state, atMs, { status, ...parts } = {}) {
  return task(1, {
    id: `t${number}`,
    replacesTaskId: `t${number - 1}`,
    meta: { createdAtMs: number, updatedAtMs: atMs },
    desiredState: ['failed', 'complete', 'shutdown'].includes(state) ? 'shutdown' : 'running',
    status: { state, timestampMs: atMs, appliedAtMs: atMs, ...status },
    ...parts,
  });
}

describe('ten minutes into a change with a timeout of two', () => {
  const outcome = (given) => {
    const { verdict, failure, wait } = verdictOn({ service: one, nowMs: 10 * MINUTE, timeoutMs: 2 * MINUTE, ...given });
    return `${failure ?? verdict} ${wait?.cause ?? ''}`.trim();
  };
  const exits = (runMs, state = 'failed') =>
    [1, 2, 3].map((number) =>
      attempt(number, state, 9 * MINUTE, {
        startNotBeforeMs: 9 * MINUTE - runMs,
        status: { runningSinceMs: 9 * MINUTE - 100 },
      }),
    );

  it.each([
    ['a task that has just moved', [attempt(1, 'starting', 9 * MINUTE)], 'progressing starting'],
    ['a task that has not', [attempt(1, 'starting', 7 * MINUTE)], 'timeout starting'],
    ['a restart', [attempt(1, 'failed', MINUTE), attempt(2, 'starting', 9 * MINUTE)], 'timeout restarting'],
    [
      'a restart that serves',
      [attempt(1, 'failed', MINUTE), attempt(2, 'running', 10 * MINUTE)],
      'progressing monitoring',
    ],
    [
      'a start after a stop',
      [attempt(1, 'shutdown', MINUTE), attempt(2, 'starting', 9 * MINUTE)],
      'progressing starting',
    ],
    ['a new explanation', [attempt(1, 'pending', 9 * MINUTE, { status: { error: 'no node' } })], 'timeout placement'],
    ['three exits', exits(2_000), 'crash-loop restarting'],
    ['three exits with 0', exits(2_000, 'complete'), 'crash-loop restarting'],
    ['three tasks that never came up', exits(200), 'progressing restarting'],
  ])('%s', (_, tasks, expected) => {
    expect(outcome({ tasks })).toBe(expected);
  });

  it.each([
    [5, 'progressing updating'],
    [1, 'timeout updating'],
  ])('a pull that was ordered at %i, for an update that began at 5', (orderedAtMs, expected) => {
    const updateStatus = { state: 'updating', startedAtMs: 5, message: '', prepulling: true };
    const tasks = [attempt(1, 'running', 9 * MINUTE, { ...older, status: { prepull: { orderedAtMs } } })];
    expect(outcome({ service: { ...one, updateStatus }, tasks })).toBe(expected);
  });

  it('not a pull that the update does not wait for', () => {
    const updateStatus = { state: 'updating', startedAtMs: 5, message: '' };
    const tasks = [attempt(1, 'running', 9 * MINUTE, { ...older, status: { prepull: { orderedAtMs: 5 } } })];
    expect(outcome({ service: { ...one, updateStatus }, tasks })).toBe('timeout updating');
  });

  it("a pull that is being retried, with the registry's error", () => {
    const updateStatus = { state: 'updating', startedAtMs: 5, message: '', prepulling: true };
    const tasks = [
      attempt(1, 'running', MINUTE, { ...older, status: { prepull: { orderedAtMs: 5, error: 'no route' } } }),
    ];
    expect(verdictOn({ service: { ...one, updateStatus }, tasks }).message).toBe(
      'pulling the new image, which has failed so far: no route',
    );
  });

  it("the update's own delay", () => {
    const updateStatus = { state: 'updating', startedAtMs: 5, message: '' };
    const slow = { ...service, spec: { ...service.spec, update: { delayMs: 15 * MINUTE } }, updateStatus };
    const tasks = [attempt(1, 'running', MINUTE), task(2, { ...running, ...older })];
    expect(outcome({ service: slow, tasks })).toBe('progressing updating');
  });

  it.each([
    ['runs', { operation: { kind: 'backup', stopsUsers: true, startedAtMs: 0 } }, 'progressing volume-operation'],
    ['has just ended', { history: { items: [{ endedAtMs: 9 * MINUTE }] } }, 'progressing volume'],
    ['ended long ago', { history: { items: [{ endedAtMs: MINUTE }] } }, 'timeout volume'],
  ])('a backup that %s', (_, pin, expected) => {
    const spec = { container: { mounts: [{ type: 'volume', source: 'rows', target: '/rows' }] } };
    const status = { error: 'busy', explanation: { reasons: [{ code: 'local-volume' }] } };
    const pins = [{ id: 'rows', nodeId: 'n1', ...pin }];
    expect(outcome({ tasks: [attempt(1, 'pending', 0, { spec, status })], pins })).toBe(expected);

    // It stops the clock of the release's other services too.
    const others = [aService({ id: 'db', spec: { annotations: { name: 'db' }, task: spec }, specVersion: 2 })];
    const tasks = [attempt(1, 'starting', 0), attempt(9, 'pending', 0, { serviceId: 'db', spec, status })];
    expect(outcome({ others, tasks, pins })).toBe(`${expected.split(' ')[0]} starting`);
  });

  it.each([
    ['running', MINUTE, 'progressing dependency'],
    ['complete', 10 * MINUTE, 'progressing starting'],
    ['failed', 10 * MINUTE, 'blocked dependency'],
    ['preparing', MINUTE, 'blocked dependency'],
  ])('a migration that is %s', (state, atMs, expected) => {
    const spec = { annotations: { name: 'migrate' }, mode: one.spec.mode, task: { restart: { condition: 'none' } } };
    const dependsOn = { services: [{ service: 'migrate', condition: 'completed' }] };
    const held = attempt(1, 'ready', 0, { desiredState: 'ready', holdReason: 'dependency: waiting' });
    const tasks = [held, attempt(9, state, atMs, { serviceId: 'm' })];
    const others = [aService({ id: 'm', spec, specVersion: 2 })];
    expect(outcome({ service: { ...one, spec: { ...one.spec, dependsOn } }, others, tasks })).toBe(expected);
  });
});

it('names the key for starting peers when tasks that call each other time out', () => {
  const container = { health: { test: ['CMD', 'wget', 'http://web'] } };
  const peer = aService({ spec: { mode: one.spec.mode, task: { container } }, specVersion: 2 });
  const tasks = [attempt(1, 'starting', 0, { status: { container: { containerId: 'c' } } })];
  expect(verdictOn({ service: peer, tasks, timeoutMs: MINUTE }).message).toMatch(/^no progress.*x-reach-starting/);
});
