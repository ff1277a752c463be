import type { Task } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { rankerFor } from './explain-task.ts';
import { type Filter, filterContextOf, type Filters, filtersFor } from './filters.ts';
import { improvementOf, type Measures, SpreadCounts } from './improvement.ts';
import type { Candidate } from './node-usage.ts';
import { PlacementGroup } from './placement-group.ts';
import type { PlacementIndex } from './placement-index.ts';
import { preferencesOf } from './preferences.ts';

/** A node that is better for a task than its current one, and why. */
export interface BetterNode {
  readonly candidate: Candidate;
  readonly reason: string;
}

/**
 * Finds better nodes for the running tasks of one service spec. The nodes are ranked once for all tasks, and each
 * task's node is compared with the best of the others. Nodes are ranked again, without the task, only when it should
 * move.
 * Contract: create it while all tasks are in the index, and create a new one after a task has moved.
 */
export class BetterNodeFinder {
  private readonly index: PlacementIndex;
  private readonly now: number;
  /** A representative of the tasks, which all have the same spec. */
  private readonly task: Task;
  private readonly filters: Filters;
  private readonly measures: Measures;
  private readonly group: PlacementGroup;
  /** The service's task counts per topology domain, for each affinity or anti-affinity that it has to itself. */
  private readonly selfAffinityCounts: readonly SpreadCounts[];

  /** `extraFilters` are filters that a target node must pass in addition to the task's own. */
  constructor(
    task: Task,
    given: {
      readonly view: StoreView;
      readonly index: PlacementIndex;
      readonly now: number;
      readonly extraFilters: readonly Filter[];
    },
  ) {
    const { view, index, now, extraFilters } = given;
    const { ofNode, ofRoom } = filtersFor(task, filterContextOf(index, task, view));
    const preferences = preferencesOf(task, view);
    this.index = index;
    this.now = now;
    this.task = task;
    this.filters = { ofNode, ofRoom: [...extraFilters, ...ofRoom] };
    this.measures = {
      preferences,
      rank: rankerFor(index, task, { preferences, now }),
      spread: new SpreadCounts(index, task.serviceId, preferences.spread),
    };
    this.group = new PlacementGroup(index, task, { preferences, filters: this.filters, now });
    this.selfAffinityCounts = preferences.toServices.flatMap(({ serviceId, domain }) => {
      return serviceId !== task.serviceId || domain === undefined ? [] : new SpreadCounts(index, serviceId, [domain]);
    });
  }

  /** Finds a better node for a task that runs on `own`. Undefined if there is none. */
  find(task: Task, own: Candidate): BetterNode | undefined {
    const alternative = this.group.alternativeTo(own);
    if (alternative === undefined) return undefined;
    // Removing the service's last task from a domain changes the affinity of that domain's other nodes. They may then
    // rank higher, so the cached ranking cannot rule out a move.
    const changesOthers = this.selfAffinityCounts.some((counts) => counts.beside(own) === 1);
    this.index.place(own, task, -1);
    const mayGain = changesOthers || improvementOf(own, alternative, this.measures) !== undefined;
    const found = mayGain ? this.search(own) : undefined;
    this.index.place(own, task, 1);
    return found;
  }

  /** Ranks all nodes again. The caller must have removed the task from the index. */
  private search(own: Candidate): BetterNode | undefined {
    const { index, now, task, filters } = this;
    const { preferences } = this.measures;
    const other = new PlacementGroup(index, task, { preferences, filters, now }).take(() => undefined);
    if (other === undefined || other.node.id === own.node.id) return undefined;
    const reason = improvementOf(own, other, { ...this.measures, rank: rankerFor(index, task, { preferences, now }) });
    return reason === undefined ? undefined : { candidate: other, reason };
  }
}
