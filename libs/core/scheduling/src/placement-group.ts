import { mustExist } from '@skep/base';
import type { Task } from '@skep/contracts';
import type { BucketCursor } from './bucket-order.ts';
import { CandidateHeap } from './candidate-heap.ts';
import { type Filters, nodeDemandsKey, passesAll } from './filters.ts';
import type { NodeClass } from './node-classes.ts';
import type { Candidate } from './node-usage.ts';
import type { PlacementIndex } from './placement-index.ts';
import { compareRanks, FAILURES_NOTED_MIN, notedFailures, type Rank } from './ranking.ts';
import { domainOf, type PlacementPreferences } from './preferences.ts';

/** Where the search of one leaf of the tree of places has come to. */
interface LeafSearch {
  /** Nodes whose rank is not that of an untouched node of the class: they have copies, failures or a neighbour. */
  readonly special: CandidateHeap<Rank>;
  /** Of the others, those before it have been refused. */
  level: number;
  cursor: BucketCursor;
}

/**
 * Chooses nodes for tasks that are identical. Nodes that nothing sets apart are taken in the order in which their class
 * keeps them; only those that something does (copies of the service, its failures, a service it likes or dislikes) are
 * ranked for this group. So the cost of a group is that of its own copies, not of all nodes.
 */
export class PlacementGroup {
  private readonly nodeClass: NodeClass;
  private readonly wishes: PlacementPreferences;
  private readonly filters: Filters;
  private readonly searches: LeafSearch[];
  private readonly special = new Map<number, Rank>();
  /** Copies under each branch of the tree; infinite for one in which nothing is left. */
  private readonly branchCopies: number[];
  /** By place in `wishes.toServices`: where a task of that service is. */
  private readonly neighbourhoods: Set<string>[];
  private readonly serviceId: string;
  private readonly index: PlacementIndex;

  constructor(
    index: PlacementIndex,
    task: Task,
    options: { wishes: PlacementPreferences; filters: Filters; now: number },
  ) {
    const { wishes, filters, now } = options;
    this.index = index;
    this.wishes = wishes;
    this.filters = filters;
    this.serviceId = task.serviceId;
    const key = classKey(task, wishes);
    this.nodeClass = index.classes.get(key, index.candidates(), { filters: filters.ofNode, wishes });
    this.branchCopies = this.nodeClass.branches.map(() => 0);
    this.neighbourhoods = wishes.toServices.map((wish) => {
      const values = new Set<string>();
      for (const nodeId of index.copiesOf(wish.serviceId).keys()) {
        const candidate = index.candidate(nodeId);
        if (candidate !== undefined) values.add(domainOf(wish, candidate));
      }
      return values;
    });
    const ranks = this.specialRanks(index.failuresOf(task, now));
    this.searches = this.nodeClass.leaves.map((_, leaf) => ({
      special: new CandidateHeap(ranks[leaf] ?? [], (a, b) => compareRanks(wishes.strategy, a, b)),
      level: 0,
      cursor: { key: 0, member: 0 },
    }));
  }

  /**
   * Takes the best node that has room and calls `place` with it, which must enter the task into the node's usage.
   * Undefined when there is none: then there is none for the tasks that follow either.
   * `preferred` is taken instead if only its number of other services' tasks makes it worse.
   */
  take(place: (candidate: Candidate) => void, preferred?: Candidate): Candidate | undefined {
    const best = this.best();
    if (best === undefined) return undefined;
    const { leaf } = best;
    const rank = (preferred && this.rankIfEqual(preferred, best.rank, leaf)) ?? best.rank;
    const { special } = this.search(leaf);
    const { candidate } = rank;
    place(candidate);
    rank.copies += 1;
    if (special.top === rank) special.settleTop();
    else if (this.special.has(candidate.ordinal)) special.settleAll();
    else {
      this.special.set(candidate.ordinal, rank);
      special.push(rank);
    }
    this.noteNeighbour(candidate);
    this.countCopies(candidate, 1);
    return candidate;
  }

  /**
   * Where a task would go that had to leave `own`, on which it still is: the best of the other nodes. Undefined when
   * none has room. Takes nothing, so it may be asked for one task after the other, at little cost.
   */
  alternativeTo(own: Candidate): Candidate | undefined {
    this.countCopies(own, -1);
    const best = this.best();
    this.countCopies(own, 1);
    if (best?.rank.candidate.ordinal !== own.ordinal) return best?.rank.candidate;
    const { rank, leaf } = best;
    const { special } = this.search(leaf);
    special.dropTop();
    const second = this.bestOf(leaf);
    special.push(rank);
    return second?.candidate;
  }

  /** The candidate's rank, if it has room and is as good for this service as `best`, which is in `leaf`. */
  private rankIfEqual(candidate: Candidate, best: Rank, leaf: number): Rank | undefined {
    const standing = this.nodeClass.standing(candidate.ordinal);
    if (this.wishes.strategy === 'binpack' || standing?.leaf !== leaf) return undefined;
    const { affinity } = mustExist(this.nodeClass.leaves[leaf]?.levels[standing.level], 'level');
    const rank = this.special.get(candidate.ordinal) ?? { candidate, failures: 0, affinity, copies: 0 };
    const isEqual =
      notedFailures(rank.failures) === notedFailures(best.failures) &&
      rank.affinity === best.affinity &&
      rank.copies === best.copies;
    return isEqual && passesAll(this.filters.ofRoom, candidate) ? rank : undefined;
  }

  private best(): { readonly rank: Rank; readonly leaf: number } | undefined {
    for (;;) {
      const next = this.nextLeaf();
      if (next === undefined) return undefined;
      const rank = this.bestOf(next.leaf);
      if (rank !== undefined) return { rank, leaf: next.leaf };
      this.exhaust(next.branch);
    }
  }

  /** On each level the branch with the fewest copies; of several the first in the order of the label values. */
  private nextLeaf(): { readonly leaf: number; readonly branch: number } | undefined {
    let at = 0;
    while (this.branch(at).leaf === -1) {
      let best = -1;
      for (const child of this.branch(at).children) {
        if (best === -1 || this.copiesUnder(child) < this.copiesUnder(best)) best = child;
      }
      if (best === -1 || this.copiesUnder(best) === Number.POSITIVE_INFINITY) return undefined;
      at = best;
    }
    if (this.copiesUnder(at) === Number.POSITIVE_INFINITY) return undefined;
    return { leaf: this.branch(at).leaf, branch: at };
  }

  private exhaust(branch: number): void {
    for (let at = branch; at !== -1; at = this.branch(at).parent) {
      const { children } = this.branch(at);
      if (children.some((child) => this.copiesUnder(child) !== Number.POSITIVE_INFINITY)) return;
      this.branchCopies[at] = Number.POSITIVE_INFINITY;
    }
  }

  private bestOf(leaf: number): Rank | undefined {
    const search = this.search(leaf);
    const { special } = search;
    while (special.top !== undefined && !passesAll(this.filters.ofRoom, special.top.candidate)) special.dropTop();
    const known = special.top;
    const fresh = this.nextPlain(leaf, search);
    if (known === undefined || fresh === undefined) return known ?? fresh;
    return compareRanks(this.wishes.strategy, known, fresh) < 0 ? known : fresh;
  }

  /** The best of the leaf's nodes that nothing sets apart; its rank is a new one. */
  private nextPlain(leaf: number, search: LeafSearch): Rank | undefined {
    const { levels } = mustExist(this.nodeClass.leaves[leaf], 'leaf');
    for (; search.level < levels.length; search.level += 1, search.cursor = { key: 0, member: 0 }) {
      const { order, members, affinity } = mustExist(levels[search.level], 'level');
      const member = order.next(search.cursor, (at) => {
        const candidate = members[at] as Candidate;
        return !this.special.has(candidate.ordinal) && passesAll(this.filters.ofRoom, candidate);
      });
      if (member !== -1) return { candidate: members[member] as Candidate, failures: 0, affinity, copies: 0 };
    }
    return undefined;
  }

  /** Ranks of the nodes that something sets apart, for each leaf; notes the copies under each branch on the way. */
  private specialRanks(failures: ReadonlyMap<string, number>): Rank[][] {
    const ranks: Rank[][] = this.nodeClass.leaves.map(() => []);
    const add = (nodeId: string): void => {
      const candidate = this.index.candidate(nodeId);
      if (candidate === undefined || this.special.has(candidate.ordinal)) return;
      const leaf = this.makeSpecial(candidate, failures);
      const rank = this.special.get(candidate.ordinal);
      if (leaf !== undefined && rank !== undefined) ranks[leaf]?.push(rank);
    };
    const copies = this.index.copiesOf(this.serviceId);
    for (const nodeId of copies.keys()) add(nodeId);
    for (const [nodeId, weight] of failures) if (weight >= FAILURES_NOTED_MIN) add(nodeId);
    if (this.neighbourhoods.some(({ size }) => size > 0)) {
      for (const candidate of this.index.candidates())
        if (this.serviceAffinity(candidate) !== 0) add(candidate.node.id);
    }
    this.countBranches(copies);
    return ranks;
  }

  private makeSpecial(candidate: Candidate, failures: ReadonlyMap<string, number>): number | undefined {
    const standing = this.nodeClass.standing(candidate.ordinal);
    if (standing === undefined) return undefined;
    const { affinity } = mustExist(this.nodeClass.leaves[standing.leaf]?.levels[standing.level], 'level');
    this.special.set(candidate.ordinal, {
      candidate,
      failures: failures.get(candidate.node.id) ?? 0,
      affinity: affinity + this.serviceAffinity(candidate),
      copies: this.index.copiesOf(this.serviceId).get(candidate.node.id) ?? 0,
    });
    return standing.leaf;
  }

  private countBranches(copies: ReadonlyMap<string, number>): void {
    if (this.nodeClass.branches.length === 1) return;
    for (const [nodeId, count] of copies) {
      const candidate = this.index.candidate(nodeId);
      if (candidate !== undefined) this.countCopies(candidate, count);
    }
  }

  /** Under each branch that leads to the node. */
  private countCopies({ ordinal }: Candidate, count: number): void {
    const standing = this.nodeClass.standing(ordinal);
    if (standing === undefined) return;
    for (let at = this.nodeClass.leafBranches[standing.leaf] ?? -1; at !== -1; at = this.branch(at).parent) {
      this.branchCopies[at] = (this.branchCopies[at] ?? 0) + count;
    }
  }

  private serviceAffinity(candidate: Candidate): number {
    let sum = 0;
    this.wishes.toServices.forEach((wish, at) => {
      if (this.neighbourhoods[at]?.has(domainOf(wish, candidate)) === true) sum += wish.weight;
    });
    return sum;
  }

  /** A task that likes or dislikes its own service changes the rank of all nodes near the one it went to. */
  private noteNeighbour(placed: Candidate): void {
    let changed = false;
    this.wishes.toServices.forEach((wish, at) => {
      const values = this.neighbourhoods[at];
      const value = domainOf(wish, placed);
      if (wish.serviceId !== this.serviceId || values === undefined || values.has(value)) return;
      values.add(value);
      changed = true;
    });
    if (!changed) return;
    for (const candidate of this.index.candidates()) {
      const standing = this.nodeClass.standing(candidate.ordinal);
      if (standing === undefined) continue;
      const known = this.special.get(candidate.ordinal);
      const level = mustExist(this.nodeClass.leaves[standing.leaf]?.levels[standing.level], 'level');
      const affinity = level.affinity + this.serviceAffinity(candidate);
      if (known !== undefined) known.affinity = affinity;
      else if (affinity !== level.affinity) {
        const rank: Rank = { candidate, failures: 0, affinity, copies: 0 };
        this.special.set(candidate.ordinal, rank);
        this.searches[standing.leaf]?.special.push(rank);
      }
    }
    for (const { special } of this.searches) special.settleAll();
  }

  private search(leaf: number): LeafSearch {
    return mustExist(this.searches[leaf], 'leaf');
  }

  private branch(at: number) {
    return mustExist(this.nodeClass.branches[at], 'branch');
  }

  private copiesUnder(branch: number): number {
    return this.branchCopies[branch] ?? 0;
  }
}

/** All that the class of nodes for a task is made from. */
function classKey(task: Task, { strategy, spread, toNodes }: PlacementPreferences): string {
  const wishes = spread.length + toNodes.length === 0 ? '' : JSON.stringify([spread, toNodes]);
  return `${strategy} ${nodeDemandsKey(task)} ${wishes}`;
}
