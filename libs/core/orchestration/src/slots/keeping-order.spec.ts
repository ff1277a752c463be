import type { Placement } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';

/** The sorted names of the tasks that are removed when a service is scaled down. */
function goneOf(
  replicas: number,
  given: Omit<Given, 'service'>,
  placement: Partial<Placement> = {},
): readonly string[] {
  const task = { placement: { ...emptyPlacement(), ...placement } };
  const plan = planFor({ ...given, service: { spec: { mode: { kind: 'replicated', replicas }, task } } });
  return summarise(plan)
    .map((line) => line.replace(': remove', ''))
    .sort();
}

const inZone = (zone: string) => ({ spec: { labels: { zone } } });
const on = (slot: number, node: string, more: GivenTask = {}): GivenTask => ({ slot, on: node, ...more });

describe('scaling a service down', () => {
  it('keeps it balanced over its spread labels, regardless of the number of tasks per node', () => {
    const nodes = { a1: inZone('a'), a2: inZone('a'), a3: inZone('a'), b1: inZone('b') };
    const tasks = {
      a: on(1, 'a1'),
      b: on(2, 'b1'),
      c: on(3, 'a2'),
      d: on(4, 'b1'),
      e: on(5, 'a3'),
      f: on(6, 'b1'),
    };
    const spread = { preferences: [{ spreadDescriptor: 'node.labels.zone' }] };
    expect(goneOf(4, { nodes, tasks }, spread)).toEqual(['e', 'f']);
    expect(goneOf(2, { nodes, tasks }, spread)).toEqual(['c', 'd', 'e', 'f']);
    expect(goneOf(4, { nodes, tasks })).toEqual(['d', 'f']);
  });

  it('removes tasks from the nodes with the lowest affinity', () => {
    const nodes = { n1: { spec: { labels: { disk: 'ssd' } } }, n2: {} };
    const tasks = { a: on(1, 'n2'), b: on(2, 'n1'), c: on(3, 'n1') };
    const affinities = [{ weight: 10, node: 'node.labels.disk == ssd', service: '', domain: '' }];
    expect(goneOf(2, { nodes, tasks }, { affinities })).toEqual(['a']);
  });

  it('empties the least used node under binpack', () => {
    const resources = { reservations: { nanoCpus: 1_000_000_000, memoryBytes: 0, pids: 0 } };
    const tasks = {
      a: on(1, 'n2', { spec: { resources } }),
      b: on(2, 'n1', { spec: { resources } }),
      c: on(3, 'n1', { spec: { resources } }),
    };
    const nodes = { n1: {}, n2: {} };
    expect(goneOf(2, { nodes, tasks }, { strategy: 'binpack' })).toEqual(['a']);
    expect(goneOf(2, { nodes, tasks }, { strategy: 'spread' })).toEqual(['c']);
  });

  it('first removes tasks on draining or down nodes', () => {
    const spec = { availability: 'drain', drainDeadlineMs: 60_000 } as const;
    const tasks = { a: on(1, 'n1'), b: on(2, 'n2'), c: on(3, 'n2') };
    expect(goneOf(2, { nodes: { n1: { spec, drainStartedAtMs: NOW }, n2: {} }, tasks })).toEqual(['a']);
    const away = { status: { state: 'down', sinceAtMs: NOW } } as const;
    const plan = planFor({
      service: { spec: { mode: { kind: 'replicated', replicas: 2 }, onNodeDown: { action: 'keep' } } },
      nodes: { n1: away, n2: {} },
      tasks,
    });
    expect(summarise(plan)).toEqual(['a: delete']);
  });
});
