import type { Placement, Service } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import type { DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';

const GIB = 1024 ** 3;
const SSD = ['node.labels.disk == ssd'];

const ssd = { spec: { labels: { disk: 'ssd' } } } as const;
const nodes = { n1: ssd, n2: {}, n3: ssd };

/** Version 2 of a service, in which only the placement has changed. */
function web(placement: Partial<Placement>, state?: 'updating'): DeepPartial<Service> {
  return {
    specVersion: 2,
    spec: { mode: { kind: 'replicated', replicas: 2 }, task: { placement: { ...emptyPlacement(), ...placement } } },
    ...(state === undefined ? {} : { updateStatus: { state, startedAtMs: 900_000, message: 'update in progress' } }),
  };
}

const two = { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n2' } };
const placedBy = (constraints: readonly string[], slot: number, on: string): GivenTask => {
  return { slot, on, spec: { placement: { ...emptyPlacement(), constraints } } };
};

describe('a changed placement', () => {
  it.each<{ name: string; given: Given; want: readonly string[] }>([
    {
      name: 'replaces nothing when only preferences change',
      given: { service: web({ priority: 5, strategy: 'binpack' }), nodes, tasks: two },
      want: [],
    },
    {
      name: 'replaces nothing where every node fits it',
      given: { service: web({ constraints: SSD }), nodes, tasks: { ...two, b: { slot: 2, on: 'n3' } } },
      want: [],
    },
    {
      name: 'starts an update for a task whose node does not fit it',
      given: { service: web({ constraints: SSD }), nodes, tasks: two },
      want: ['service: updating nginx:latest'],
    },
    {
      name: 'replaces only that task, in a rolling update',
      given: { service: web({ constraints: SSD }, 'updating'), nodes, tasks: two },
      want: ['b: shutdown', 'slot 2: create ready'],
    },
    {
      name: 'replaces a task that still waits for a node',
      given: {
        service: web({ priority: 5 }, 'updating'),
        nodes,
        tasks: { ...two, b: { slot: 2, status: { state: 'pending' } } },
      },
      want: ['b: delete', 'slot 2: create running'],
    },
    {
      name: 'replaces the tasks that a lower limit for each node has no room for',
      given: {
        service: web({ maxReplicasPerNode: 1 }, 'updating'),
        nodes,
        tasks: { ...two, b: { slot: 2, on: 'n1' } },
      },
      want: ['b: shutdown', 'slot 2: create ready'],
    },
  ])('$name', ({ given, want }) => {
    expect(summarise(planFor(given))).toEqual(want);
  });
});

describe('a node whose labels change under tasks of an older placement', () => {
  it('keeps them when the service no longer requires the label', () => {
    const tasks = { a: placedBy(SSD, 1, 'n2'), b: { slot: 2, on: 'n1' } };
    expect(summarise(planFor({ service: web({}), nodes, tasks }))).toEqual([]);
  });

  it("evicts them when it meets neither their own constraints nor the service's current ones", () => {
    const tasks = { a: placedBy(SSD, 1, 'n2'), b: placedBy(SSD, 2, 'n1') };
    const service = web({ constraints: SSD, priority: 5 });
    expect(summarise(planFor({ service, nodes, tasks }))).toEqual(['a: shutdown', 'slot 1: create ready']);
  });
});

describe('a node whose capacity has shrunk', () => {
  const reserving = (gib: number, slot: number, task: GivenTask = {}): GivenTask => {
    const reservations = { nanoCpus: 0, memoryBytes: gib * GIB, pids: 0 };
    return { slot, on: 'n1', spec: { resources: { reservations } }, createdAtMs: 100_000 + slot, ...task };
  };
  const service = { spec: { mode: { kind: 'replicated', replicas: 3 } } } as const;
  const tasks = { a: reserving(2, 1), b: reserving(3, 2), c: reserving(2, 3) };
  const memory = (gib: number) => ({ description: { resources: { memoryBytes: gib * GIB } } });

  it.each<{ name: string; given: Given; want: readonly string[] }>([
    {
      name: 'keeps what it still has room for, the oldest first',
      given: { service, nodes: { n1: memory(5), n2: {} }, tasks },
      want: ['c: shutdown', 'slot 3: create ready'],
    },
    { name: 'keeps all when they just fit', given: { service, nodes: { n1: memory(7), n2: {} }, tasks }, want: [] },
    {
      name: 'counts what other services reserve there, in order of priority',
      given: {
        service,
        nodes: { n1: memory(7), n2: {} },
        tasks: {
          ...tasks,
          other: reserving(1, 1, {
            serviceId: 'other',
            spec: {
              placement: { ...emptyPlacement(), priority: 1 },
              resources: { reservations: { nanoCpus: 0, memoryBytes: GIB, pids: 0 } },
            },
          }),
        },
      },
      want: ['c: shutdown', 'slot 3: create ready'],
    },
    {
      name: 'does not count stopping tasks',
      given: {
        service,
        nodes: { n1: memory(7), n2: {} },
        tasks: { ...tasks, old: reserving(1, 1, { desiredState: 'shutdown' }) },
      },
      want: [],
    },
    {
      name: 'keeps all while its engine cannot report its capacity, or it is paused',
      given: {
        service: { spec: { mode: { kind: 'replicated', replicas: 2 } } },
        nodes: {
          n1: { description: { resources: { memoryBytes: 1 }, engine: { problem: 'the engine does not answer' } } },
          n2: { ...memory(1), spec: { availability: 'pause' } },
        },
        tasks: { a: reserving(2, 1), b: reserving(2, 2, { on: 'n2' }) },
      },
      want: [],
    },
    {
      name: 'loses the task whose device is gone',
      given: {
        service: { spec: { mode: { kind: 'replicated', replicas: 1 } } },
        nodes: { n1: {}, n2: {} },
        tasks: {
          a: reserving(0, 1, {
            spec: { resources: { reservations: { generic: { items: [{ kind: 'gpu', count: 1, values: [] }] } } } },
          }),
        },
      },
      want: ['a: shutdown', 'slot 1: create ready'],
    },
  ])('$name', ({ given, want }) => {
    // Also with a clock that is far behind the one that dated the tasks.
    for (const nodesChangedAtMs of [NOW, 1]) expect(summarise(planFor({ ...given, nodesChangedAtMs }))).toEqual(want);
  });
});
