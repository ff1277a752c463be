import type { Service, Task } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { MovementMeter, measureProgress, type ServiceProgress } from './convergence.ts';

const service = aService({ spec: { mode: { kind: 'replicated', replicas: 2 } }, specVersion: 2 });

function task(slot: number, overrides: DeepPartial<Task> = {}): Task {
  return aTask({ id: anId(`t${slot}${overrides.specVersion ?? 2}`), slot, specVersion: 2, ...overrides });
}

function measure(tasks: readonly Task[], of: Service = service): ServiceProgress {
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

describe('movement', () => {
  it('is what gets further than ever, so a task that crashes again and again does not count', () => {
    const meter = new MovementMeter();
    const steps = (['new', 'starting', 'running', 'new', 'starting', 'running'] as const).map((state) =>
      meter.moved(measure([task(1, { status: { state } })])),
    );
    expect(steps).toEqual([true, true, true, false, false, false]);
  });

  it('includes the pulls that an update waits for', () => {
    const meter = new MovementMeter();
    const updating = { ...service, updateStatus: { state: 'updating', startedAtMs: 5, message: '', prepulling: true } };
    const reports = [{ orderedAtMs: 1, pulledBytes: 900 }, { pulledBytes: 7 }, { pulledBytes: 7 }, { done: true }];
    const steps = reports.map((report) => {
      const prepull = { orderedAtMs: 5, pulledBytes: 7, done: false, error: '', ...report };
      return meter.moved(measure([task(1, { ...older, status: { state: 'running', prepull } })], updating));
    });
    expect(steps).toEqual([true, true, false, true]);
  });
});
