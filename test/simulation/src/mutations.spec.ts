import { describe, expect, it } from 'vitest';
import { PLANE_MUTATIONS } from './control-plane/plane-mutations.ts';
import { simulateControlPlane } from './control-plane/plane-run.ts';
import type { Mutation } from './mutation-tools.ts';
import { MUTATIONS } from './mutations.ts';
import { simulate } from './sim-run.ts';

/** Several times what any of them needs: see the tables in docs/internals/simulation.md. */
const SEEDS_MAX = 100;

const byName = (mutations: readonly Mutation[]) => mutations.map((mutation) => [mutation.name, mutation] as const);

describe('a manager with a deliberate bug', () => {
  it.each(byName(MUTATIONS))(`that %s is found within ${SEEDS_MAX} seeds`, async (_name, mutation) => {
    await expectFinding((seed) => simulate(seed, { mutation }));
  });
});

describe('a worker or leader with a deliberate bug', () => {
  it.each(byName(PLANE_MUTATIONS))(`that %s is found within ${SEEDS_MAX} seeds`, async (_name, mutation) => {
    await expectFinding((seed) => simulateControlPlane(seed, { mutation }));
  });
});

async function expectFinding(run: (seed: number) => Promise<{ readonly finding: unknown }>): Promise<void> {
  for (let seed = 1; seed <= SEEDS_MAX; seed++) {
    const { finding } = await run(seed);
    if (finding !== undefined) return;
  }
  expect.fail('no seed showed it');
}
