import { describe, it } from 'vitest';
import { PLANE_MUTATIONS } from './control-plane/plane-mutations.ts';
import { simulateControlPlane } from './control-plane/plane-run.ts';
import { findSeedOf } from './mutation-search.ts';
import { MUTATIONS } from './mutations.ts';
import { simulate } from './sim-run.ts';

describe.each([
  ['a manager', MUTATIONS, simulate],
  ['a worker or leader', PLANE_MUTATIONS, simulateControlPlane],
] as const)('%s with a deliberate bug', (_subject, mutations, run) => {
  for (const mutation of mutations) {
    const { name, foundBy } = mutation;
    it(`that ${name} is found by ${foundBy.checker}`, async ({ annotate }) => {
      const seed = await findSeedOf(mutation, run);
      if (seed !== foundBy.seed) await annotate(`Seed ${foundBy.seed} no longer shows it. Record seed ${seed}.`);
    });
  }
});
