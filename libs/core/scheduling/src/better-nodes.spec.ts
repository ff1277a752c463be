import { compareText } from '@skep/base';
import { anId } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { computeRebalance } from './compute-rebalance.ts';
import { rankerFor } from './explain-task.ts';
import { filterContextOf, filtersFor } from './filters.ts';
import { improvementOf, SpreadCounts } from './improvement.ts';
import { PlacementGroup } from './placement-group.ts';
import { PlacementIndex } from './placement-index.ts';
import { preferencesOf } from './preferences.ts';
import { aScenario, NOW, World, worldOf } from '../testing/rebalance-world.ts';

/** A brute-force reference: removes each task from its node in turn, ranks all nodes, and returns the first move. */
function firstMove({ store }: World): string | undefined {
  const index = PlacementIndex.fromView(store);
  for (const { id } of store.list('service').toSorted((a, b) => compareText(a.id, b.id))) {
    for (const task of store.tasksOfService(id).toSorted((a, b) => b.slot - a.slot)) {
      const own = index.candidate(task.nodeId);
      if (own?.node.spec.availability !== 'active') continue;
      const preferences = preferencesOf(task, store);
      const spread = new SpreadCounts(index, id, preferences.spread);
      index.place(own, task, -1);
      const filters = filtersFor(task, filterContextOf(index, task, store));
      const other = new PlacementGroup(index, task, { preferences, filters, now: NOW }).take(() => undefined);
      const rank = rankerFor(index, task, { preferences, now: NOW });
      const isBetter =
        other !== undefined && other !== own && improvementOf(own, other, { preferences, rank, spread }) !== undefined;
      index.place(own, task, 1);
      if (isBetter) return `${task.id} → ${other.node.id}`;
    }
  }
  return undefined;
}

describe('rebalancing', () => {
  it('ranks the nodes once, not once per task, when no task needs to move', () => {
    const names = Array.from({ length: 200 }, (_, at) => `n${at}x`);
    const world = new World({
      cluster: { spec: { rebalance: { mode: 'continuous' } } },
      nodes: Object.fromEntries(names.map((name) => [name, {}])),
      services: { web: { on: names } },
      tasks: Object.fromEntries(names.map((name, at) => [`web${at + 1}`, { id: anId(`web${name}`) }])),
    });
    const index = PlacementIndex.fromView(world.store);
    const candidate = index.candidate.bind(index);
    let lookups = 0;
    index.candidate = (nodeId) => {
      lookups += 1;
      return candidate(nodeId);
    };
    expect(computeRebalance(world.store, NOW, index).changes).toEqual([]);
    expect(lookups).toBeLessThan(10 * names.length);
  });

  it('chooses the same first move as a brute-force search', { timeout: 60_000 }, () => {
    const anAffinity = fc.record({
      weight: fc.constantFrom(-10, 10),
      node: fc.constant(''),
      service: fc.constantFrom('s0', 's1'),
      domain: fc.constantFrom('', 'node.labels.zone'),
    });
    const aNodeName = fc.constantFrom('n0', 'n1', 'none');
    fc.assert(
      fc.property(aScenario, fc.array(anAffinity, { maxLength: 2 }), aNodeName, (situation, affinities, paused) => {
        const world = worldOf(situation, { maxMoves: 1, affinities, paused });
        const moves = world.marked().map(({ id, relocation }) => `${id} → ${relocation?.nodeId ?? ''}`);
        expect(moves[0]).toBe(firstMove(world));
      }),
      { numRuns: 1_000 },
    );
  });
});
