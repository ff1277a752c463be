import { SeededRandom } from '@skep/base';
import { SimMachineClock, SimProcess, SimRandom, SimScheduler } from '@skep/testing/simulation';
import { describe, expect, it } from 'vitest';
import { type PlaneResult, simulateControlPlane } from './plane-run.ts';
import { scenarioOf } from './scenarios.ts';
import { createLeader, NOT_SIMULATED } from './sim-leader.ts';
import { SimLog, TermStore } from './sim-log.ts';

/** Each of another scenario, and outside of the range of plane-seeds.spec.ts. */
const SEEDS = [1_000, 1_001, 1_002, 1_014];

const results = new Map<number, PlaneResult>();

/** A run takes seconds, so tests share its result. */
async function simulateOnce(seed: number): Promise<PlaneResult> {
  const result = results.get(seed) ?? (await simulateControlPlane(seed));
  results.set(seed, result);
  return result;
}

describe('a simulated control plane', () => {
  it('leaves out only components that a leader has', () => {
    const process = new SimProcess('leader');
    const scheduler = new SimScheduler();
    const log = new SimLog({ scheduler, random: new SeededRandom(1), wallTimeMs: () => 0, onCommit: () => undefined });
    const { leftOut } = createLeader({
      ...{ process, store: new TermStore(log, process, 1), clock: new SimMachineClock(scheduler).of(process) },
      ...{ random: new SimRandom(1), logger: { child: () => ({}) }, machineOf: () => undefined },
    });
    expect(leftOut.toSorted()).toEqual(Object.keys(NOT_SIMULATED).toSorted());
  });

  it.each([
    ['services', 7],
    ['stacks', 10],
  ])('does the same again from the same seed, with users of %s', async (scenario, seed) => {
    expect(scenarioOf(seed)).toBe(scenario);
    const first = await simulateControlPlane(seed);
    expect(await simulateControlPlane(seed)).toEqual(first);
    expect((await simulateOnce(1_001)).traceHash).not.toBe(first.traceHash);
  });

  it.each(SEEDS)('keeps its promises and converges under the faults of seed %d', async (seed) => {
    const { finding } = await simulateOnce(seed);
    expect(finding, `to reproduce: npm run simulate -- --control-plane --seed ${seed} --trace`).toBeUndefined();
  });
});
