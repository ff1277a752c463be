import { aContainer, aNode, anId, aTask } from '@skep/objects/testing';
import { Store, type StoredObject } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { computePlacements } from './compute-placements.ts';
import { type ContainerDemands, placeContainer } from './place-container.ts';
import { PlacementIndex } from './placement-index.ts';

const GIB = 1024 ** 3;
const NODES: StoredObject[] = [
  { kind: 'node', object: aNode({ id: anId('a'), description: { hostname: 'web-1' } }) },
  {
    kind: 'node',
    object: aNode({ id: anId('b'), description: { hostname: 'db-1', engine: { labels: { disk: 'ssd' } } } }),
  },
  {
    kind: 'node',
    object: aNode({ id: anId('c'), description: { hostname: 'web-2' }, spec: { availability: 'drain' } }),
  },
];

function place(demands: Partial<ContainerDemands>, ...objects: StoredObject[]) {
  const lists = { constraints: [], requirements: [], networkIds: [], platforms: [], volumeDrivers: [] };
  const all = { ...lists, nanoCpus: 0, memoryBytes: 0, logDriver: '', preferredNodeIds: [], ...demands };
  const store = Store.of(1, [...NODES, ...objects]);
  const placement = placeContainer(store, all, PlacementIndex.fromView(store));
  return placement.kind === 'placed' ? placement.nodeId : placement.problem;
}

describe('placing a standalone container', () => {
  it.each([
    ['node==DB-*', 'b'],
    ['node!=w*-1', 'b'],
    [`node==${anId('b')}`, 'b'],
    ['disk==ssd', 'b'],
    ['disk!=ssd', 'a'],
    ['disk==~ssd', 'b'],
    ['disk==~tape', 'a'],
    ['engine.labels.disk in (ssd, nvme)', 'b'],
  ])('follows the constraint %s', (constraint, node) => {
    expect(place({ constraints: [constraint] })).toBe(anId(node));
  });

  it.each([
    ['node==web-2', '1 node not available for new tasks'],
    ['node==db*b-1', '2 excluded because the node must satisfy node==db*b-1'],
    ['node==/web/', 'regular expressions are not supported'],
    ['nonsense', 'Invalid constraint "nonsense"'],
  ])('refuses the constraint %s', (constraint, problem) => {
    expect(place({ constraints: [constraint] })).toContain(problem);
  });

  it('takes the first preferred node that is suitable', () => {
    expect(place({ preferredNodeIds: [anId('c'), anId('b'), anId('a')] })).toBe(anId('b'));
  });

  it('shares reservations with tasks, until the container stops', () => {
    const big = aContainer({ nodeId: anId('a'), spec: { memoryBytes: 7 * GIB } });
    const onFirst = { memoryBytes: 2 * GIB, constraints: ['node==web-1'] };
    expect(place(onFirst, { kind: 'container', object: big })).toContain('insufficient memory on 1 node');
    const resources = { reservations: { nanoCpus: 0, memoryBytes: 2 * GIB, pids: 0 } };
    const task = aTask({ nodeId: anId('a'), status: { state: 'pending' }, spec: { resources } });
    const store = Store.of(1, [...NODES, { kind: 'container', object: big }, { kind: 'task', object: task }]);
    const index = PlacementIndex.fromView(store);
    expect(computePlacements(store, 0, undefined, index).explanations.size).toBe(1);
    index.follow({ action: 'updated', kind: 'container', previous: big, object: { ...big, state: 'stopped' } });
    expect(computePlacements(store, 0, undefined, index).explanations.size).toBe(0);
  });
});

it('ends a refusal with the remedy of a requirement that excluded a node', () => {
  const met = { nodeIds: [anId('a'), anId('b')], reason: 'exist', remedy: 'Do nothing.' };
  const unmet = { nodeIds: [], reason: 'have db', remedy: 'Move db.' };
  expect(place({ requirements: [met, unmet] })).toMatch(/must have db.*\)\. Move db\.$/);
});
