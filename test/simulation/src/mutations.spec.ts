import { describe, expect, it } from 'vitest';
import { PLANE_MUTATIONS } from './control-plane/plane-mutations.ts';
import { simulateControlPlane } from './control-plane/plane-run.ts';
import { isFindingOf } from './mutation-tools.ts';
import { MUTATIONS } from './mutations.ts';
import { simulate } from './sim-run.ts';

describe.each([
  ['a manager', MUTATIONS, simulate, '--mutations'],
  ['a worker or leader', PLANE_MUTATIONS, simulateControlPlane, '--control-plane --mutations'],
] as const)('%s with a deliberate bug', (_subject, mutations, run, flags) => {
  for (const mutation of mutations) {
    const { name, foundBy } = mutation;
    it(`that ${name} is found by ${foundBy.checker}`, async () => {
      const { finding } = await run(foundBy.seed, { mutation });
      const found = finding === undefined ? 'nothing' : `${finding.checker}: ${finding.text}`;
      const remedy = `Record the seed that this prints: npm run simulate -- ${flags} --mutation "${name}"`;
      const isFound = finding !== undefined && isFindingOf(mutation, finding);
      expect(isFound, `Seed ${foundBy.seed} shows ${found}\n${remedy}\n`).toBe(true);
    });
  }
});
