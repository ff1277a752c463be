import type { PlacementStrategy } from '@skep/contracts';
import { emptinessPermille } from './node-classes.ts';
import type { Candidate } from './node-usage.ts';

/** A smaller weight of failures within the memory is bad luck and does not count against a node. */
export const FAILURES_NOTED_MIN = 5;

/** What a node is judged by for one task. */
export interface Rank {
  readonly candidate: Candidate;
  /** Weight of the service's recent failures there. */
  failures: number;
  /** Sum of the weights of the affinities that hold there. */
  affinity: number;
  /** Tasks of the service that should run there. */
  copies: number;
}

/**
 * Orders nodes for a task, the best first: fewest failures, once there are enough of them; highest affinity; then by
 * the strategy. Total: no two nodes are equal.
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

/** The weight as far as it counts. */
export function notedFailures(failures: number): number {
  return failures >= FAILURES_NOTED_MIN ? failures : 0;
}
