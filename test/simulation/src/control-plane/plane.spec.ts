import { SeededRandom } from '@skep/base';
import { SimMachineClock, SimProcess, SimRandom, SimScheduler } from '@skep/testing/simulation';
import { describe, expect, it } from 'vitest';
import { simulateControlPlane } from './plane-run.ts';
import { scenarioOf } from './scenarios.ts';
import { createLeader, NOT_SIMULATED } from './sim-leader.ts';
import { SimLog, TermStore } from './sim-log.ts';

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
    expect((await simulateControlPlane(1_001)).traceHash).not.toBe(first.traceHash);
  });
});
