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
  /** Any one of them. */
  private readonly task: Task;
  private readonly filters: Filters;
  private readonly measures: Measures;
  private readonly group: PlacementGroup;
  /** For each label whose values are neighbourhoods in which the service likes or dislikes its own kind. */
  private readonly ownKind: readonly SpreadCounts[];

  /** `also` are filters that a new place must pass beside those of the task. */
  constructor(
    task: Task,
    given: {
      readonly view: StoreView;
      readonly index: PlacementIndex;
      readonly now: number;
      readonly also: readonly Filter[];
    },
  ) {
    const { view, index, now, also } = given;
    const { ofNode, ofRoom } = filtersFor(task, filterContextOf(index, task, view));
    const wishes = preferencesOf(task, view);
    this.index = index;
    this.now = now;
    this.task = task;
    this.filters = { ofNode, ofRoom: [...also, ...ofRoom] };
    this.measures = {
      preferences: wishes,
      rank: rankerFor(index, task, { wishes, now }),
      spread: new SpreadCounts(index, task.serviceId, wishes.spread),
    };
    this.group = new PlacementGroup(index, task, { wishes, filters: this.filters, now });
    this.ownKind = wishes.toServices.flatMap(({ serviceId, domain }) => {
      return serviceId !== task.serviceId || domain === undefined ? [] : new SpreadCounts(index, serviceId, [domain]);
    });
  }

  /** For a task on its node; undefined when it is well where it is. */
  find(task: Task, own: Candidate): BetterNode | undefined {
    const alternative = this.group.alternativeTo(own);
    if (alternative === undefined) return undefined;
    // The last of its kind in a neighbourhood takes that away from the other nodes there, which may become better.
    const changesOthers = this.ownKind.some((counts) => counts.beside(own) === 1);
    this.index.place(own, task, -1);
    const mayGain = changesOthers || improvementOf(own, alternative, this.measures) !== undefined;
    const found = mayGain ? this.search(own) : undefined;
    this.index.place(own, task, 1);
    return found;
  }

  /** For a task that is thought away from its node. */
  private search(own: Candidate): BetterNode | undefined {
    const { index, now, task, filters } = this;
    const { preferences: wishes } = this.measures;
    const other = new PlacementGroup(index, task, { wishes, filters, now }).take(() => undefined);
    if (other === undefined || other.node.id === own.node.id) return undefined;
    const reason = improvementOf(own, other, { ...this.measures, rank: rankerFor(index, task, { wishes, now }) });
    return reason === undefined ? undefined : { candidate: other, reason };
  }
}
