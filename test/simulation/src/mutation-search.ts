import type { Finding } from '@skep/testing/simulation';
import { isFindingOf, type Mutation } from './mutation-tools.ts';

/** The rarest bug can need over 100: see the tables in docs/internals/simulation.md. */
const SEEDS_MAX = 300;

type Simulate = (
  seed: number,
  options: { readonly mutation: Mutation },
) => Promise<{ readonly finding: Finding | undefined }>;

/** A seed in which the bug's checker finds it, trying the recorded one first. Rejects with what was found instead. */
export async function findSeedOf(mutation: Mutation, simulate: Simulate): Promise<number> {
  const { checker, seed: recorded, text } = mutation.foundBy;
  const others = new Map<string, string>();
  for (const seed of new Set([recorded, ...Array.from({ length: SEEDS_MAX }, (_, at) => at + 1)])) {
    const { finding } = await simulate(seed, { mutation });
    if (finding === undefined) continue;
    if (isFindingOf(mutation, finding)) return seed;
    if (others.has(finding.checker)) continue;
    others.set(finding.checker, `${finding.checker}, first in seed ${seed}: ${finding.text}`);
  }
  const wanted = text === undefined ? checker : `${checker} that matches ${String(text)}`;
  const instead = others.size === 0 ? 'No checker reported anything.' : 'These checkers reported instead:';
  throw new Error([`No seed up to ${SEEDS_MAX} has a finding of ${wanted}. ${instead}`, ...others.values()].join('\n'));
}
