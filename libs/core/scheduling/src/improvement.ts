import { raise } from '@skep/base';
import { type SpreadDescriptor, spreadValueOf } from '@skep/objects';
import { emptinessPermille } from './node-classes.ts';
import type { Candidate } from './node-usage.ts';
import type { PlacementIndex } from './placement-index.ts';
import { notedFailures, type Rank } from './ranking.ts';
import type { PlacementPreferences } from './preferences.ts';

/** The criteria by which nodes are compared for the tasks of one service spec. */
export interface Measures {
  readonly preferences: PlacementPreferences;
  readonly rank: (candidate: Candidate) => Rank;
  /** The service's task counts per spread label value, including the task under consideration. */
  readonly spread: SpreadCounts;
}

/**
 * Explains why `other` is a better node for a task than its current node, or returns undefined if it is not. It uses
 * the scheduler's ranking: the first term in which the nodes differ decides.
 *
 * The caller must first remove the task from the index. A move that would only swap the two nodes' loads then does not
 * count as an improvement, so tasks do not move back and forth.
 */
export function improvementOf(own: Candidate, other: Candidate, measures: Measures): string | undefined {
  const { preferences, rank, spread } = measures;
  const difference = spread.compare(own, other);
  if (difference !== undefined) return difference.reason;
  const [a, b] = [rank(own), rank(other)];
  const terms: readonly (readonly [number, number, string])[] = [
    [notedFailures(a.failures), notedFailures(b.failures), 'fewer of its tasks failed there'],
    [-a.affinity, -b.affinity, `affinity ${b.affinity} rather than ${a.affinity}`],
    ...(preferences.strategy === 'binpack'
      ? ([[emptinessPermille(own), emptinessPermille(other), 'the node is more fully used']] as const)
      : ([
          [a.copies, b.copies, `${b.copies} other tasks of its service there rather than ${a.copies}`],
          [own.usage.taskCount, other.usage.taskCount, moreRoom(own, other)],
        ] as const)),
  ];
  const decisive = terms.find(([mine, theirs]) => mine !== theirs);
  return decisive !== undefined && decisive[1] < decisive[0] ? decisive[2] : undefined;
}

function moreRoom(own: Candidate, other: Candidate): string {
  return `${other.usage.taskCount} other tasks there rather than ${own.usage.taskCount}`;
}

/** Counts a service's tasks by the value of the first spread label, within that by the second, and so on. */
export class SpreadCounts {
  private readonly labels: readonly SpreadDescriptor[];
  private readonly counts = new Map<string, number>();

  constructor(index: PlacementIndex, serviceId: string, labels: readonly SpreadDescriptor[]) {
    this.labels = labels;
    if (labels.length === 0) return;
    for (const [nodeId, count] of index.copiesOf(serviceId)) {
      const candidate = index.candidate(nodeId);
      if (candidate === undefined) continue;
      const path = this.pathOf(candidate);
      for (let depth = 1; depth <= path.length; depth += 1) raise(this.counts, keyOf(path, depth), count);
    }
  }

  /** The number of tasks on nodes that have the same values as this node for all labels. */
  beside(candidate: Candidate): number {
    return this.under(this.pathOf(candidate), this.labels.length);
  }

  /**
   * Compares two nodes at the first label in which they differ, not counting the task on `own`. `reason` is set if
   * `other` is better. Returns undefined if the nodes have the same values for all labels.
   */
  compare(own: Candidate, other: Candidate): { readonly reason: string | undefined } | undefined {
    const [mine, theirs] = [this.pathOf(own), this.pathOf(other)];
    const at = mine.findIndex((value, depth) => value !== theirs[depth]);
    if (at === -1) return undefined;
    const [a, b] = [this.under(mine, at + 1) - 1, this.under(theirs, at + 1)];
    const value = theirs[at] === '' ? 'nodes without the label' : `"${theirs[at] ?? ''}"`;
    return { reason: b < a ? `${b} other tasks of its service at ${value} rather than ${a}` : undefined };
  }

  private under(path: readonly string[], depth: number): number {
    return this.counts.get(keyOf(path, depth)) ?? 0;
  }

  private pathOf({ node }: Candidate): readonly string[] {
    return this.labels.map((label) => spreadValueOf(node, label));
  }
}

function keyOf(path: readonly string[], depth: number): string {
  return JSON.stringify(path.slice(0, depth));
}
