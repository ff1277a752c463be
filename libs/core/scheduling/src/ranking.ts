import type { PlacementStrategy } from '@skep/contracts';
import { emptinessPermille } from './node-classes.ts';
import type { Candidate } from './node-usage.ts';

/** A total weight of recent failures below this is treated as chance, and does not count against a node. */
export const FAILURES_NOTED_MIN = 5;

/** The values by which a node is ranked for one task. */
export interface Rank {
  readonly candidate: Candidate;
  /** Weight of the service's recent failures there. */
  failures: number;
  /** The sum of the weights of the affinities that the node matches. */
  affinity: number;
  /** The number of the service's tasks that should run on the node. */
  copies: number;
}

/**
 * Orders nodes for a task, best first: by lowest failure weight (see FAILURES_NOTED_MIN), then highest affinity, then
 * the strategy. The order is total: no two nodes compare equal.
 */
export function compareRanks(strategy: PlacementStrategy, a: Rank, b: Rank): number {
  return (
    notedFailures(a.failures) - notedFailures(b.failures) ||
    b.affinity - a.affinity ||
    (strategy === 'binpack' ? compareByFullness(a, b) : compareByTasks(a, b)) ||
    a.candidate.ordinal - b.candidate.ordinal
  );
}

function compareByTasks(a: Rank, b: Rank): number {
  return a.copies - b.copies || a.candidate.usage.taskCount - b.candidate.usage.taskCount;
}

function compareByFullness(a: Rank, b: Rank): number {
  return emptinessPermille(a.candidate) - emptinessPermille(b.candidate);
}

/** The failure weight that counts in the ranking: 0 below the threshold. */
export function notedFailures(failures: number): number {
  return failures >= FAILURES_NOTED_MIN ? failures : 0;
}
