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

/** The state of the search in one leaf of the spread tree. */
interface LeafSearch {
  /** Nodes that are ranked individually, because they have tasks or failures of the service, or a service affinity. */
  readonly special: CandidateHeap<Rank>;
  /** With `cursor`, the position among the other nodes. Those before it were rejected or are ranked individually. */
  level: number;
  cursor: BucketCursor;
}

/**
 * Chooses nodes for a group of identical tasks. Most nodes are taken in the order that their NodeClass caches. Only the
 * "special" ones are ranked for this group: those with tasks or failures of the service, or that match a service
 * affinity. The cost of a group therefore grows with the service's tasks, not with the number of nodes.
 */
export class PlacementGroup {
  private readonly nodeClass: NodeClass;
  private readonly preferences: PlacementPreferences;
  private readonly filters: Filters;
  private readonly searches: LeafSearch[];
  private readonly special = new Map<number, Rank>();
  /** The service's task count under each branch of the spread tree. Infinity marks a branch with no usable node. */
  private readonly branchCopies: number[];
  /** For each entry of `preferences.toServices`, the topology domains that contain a task of that service. */
  private readonly occupiedDomains: Set<string>[];
  private readonly serviceId: string;
  private readonly index: PlacementIndex;

  constructor(
    index: PlacementIndex,
    task: Task,
    options: { preferences: PlacementPreferences; filters: Filters; now: number },
  ) {
    const { preferences, filters, now } = options;
    this.index = index;
    this.preferences = preferences;
    this.filters = filters;
    this.serviceId = task.serviceId;
    const key = classKey(task, preferences);
    this.nodeClass = index.classes.get(key, index.candidates(), { filters: filters.ofNode, preferences });
    this.branchCopies = this.nodeClass.branches.map(() => 0);
    this.occupiedDomains = preferences.toServices.map((preference) => {
      const values = new Set<string>();
      for (const nodeId of index.copiesOf(preference.serviceId).keys()) {
        const candidate = index.candidate(nodeId);
        if (candidate !== undefined) values.add(domainOf(preference, candidate));
      }
      return values;
    });
    const ranks = this.specialRanks(index.failuresOf(task, now));
    this.searches = this.nodeClass.leaves.map((_, leaf) => ({
      special: new CandidateHeap(ranks[leaf] ?? [], (a, b) => compareRanks(preferences.strategy, a, b)),
      level: 0,
      cursor: { key: 0, member: 0 },
    }));
  }

  /**
   * Chooses the best node that has room and calls `place`, which must add the task to the node's usage. Returns
   * undefined if no node fits, in which case none fits the group's remaining tasks either. `preferred` is chosen
   * instead if it is worse only in its number of other services' tasks.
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
   * The best other node for a task that is still on `own`. Undefined if none has room. It places nothing, so it is
   * cheap to call for one task after another.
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
    const position = this.nodeClass.position(candidate.ordinal);
    if (this.preferences.strategy === 'binpack' || position?.leaf !== leaf) return undefined;
    const { affinity } = mustExist(this.nodeClass.leaves[leaf]?.levels[position.level], 'level');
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

  /** Descends the tree, always into the child with the fewest tasks. Ties go to the first label value. */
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
    return compareRanks(this.preferences.strategy, known, fresh) < 0 ? known : fresh;
  }

  /** The best of the leaf's nodes that are not ranked individually, with a newly created rank. */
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

  /** Ranks the special nodes and groups the ranks by leaf. Also initialises the task count of each branch. */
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
    if (this.occupiedDomains.some(({ size }) => size > 0)) {
      for (const candidate of this.index.candidates())
        if (this.serviceAffinity(candidate) !== 0) add(candidate.node.id);
    }
    this.countBranches(copies);
    return ranks;
  }

  private makeSpecial(candidate: Candidate, failures: ReadonlyMap<string, number>): number | undefined {
    const position = this.nodeClass.position(candidate.ordinal);
    if (position === undefined) return undefined;
    const { affinity } = mustExist(this.nodeClass.leaves[position.leaf]?.levels[position.level], 'level');
    this.special.set(candidate.ordinal, {
      candidate,
      failures: failures.get(candidate.node.id) ?? 0,
      affinity: affinity + this.serviceAffinity(candidate),
      copies: this.index.copiesOf(this.serviceId).get(candidate.node.id) ?? 0,
    });
    return position.leaf;
  }

  private countBranches(copies: ReadonlyMap<string, number>): void {
    if (this.nodeClass.branches.length === 1) return;
    for (const [nodeId, count] of copies) {
      const candidate = this.index.candidate(nodeId);
      if (candidate !== undefined) this.countCopies(candidate, count);
    }
  }

  /** Adds `count` to every branch on the path from the root to the node. */
  private countCopies({ ordinal }: Candidate, count: number): void {
    const position = this.nodeClass.position(ordinal);
    if (position === undefined) return;
    for (let at = this.nodeClass.leafBranches[position.leaf] ?? -1; at !== -1; at = this.branch(at).parent) {
      this.branchCopies[at] = (this.branchCopies[at] ?? 0) + count;
    }
  }

  private serviceAffinity(candidate: Candidate): number {
    let sum = 0;
    this.preferences.toServices.forEach((preference, at) => {
      if (this.occupiedDomains[at]?.has(domainOf(preference, candidate)) === true) sum += preference.weight;
    });
    return sum;
  }

  /**
   * Updates affinities after a placement. If the service has an affinity or anti-affinity to itself, its first task in
   * a domain changes the rank of every node in that domain.
   */
  private noteNeighbour(placed: Candidate): void {
    let changed = false;
    this.preferences.toServices.forEach((preference, at) => {
      const values = this.occupiedDomains[at];
      const value = domainOf(preference, placed);
      if (preference.serviceId !== this.serviceId || values === undefined || values.has(value)) return;
      values.add(value);
      changed = true;
    });
    if (!changed) return;
    for (const candidate of this.index.candidates()) {
      const position = this.nodeClass.position(candidate.ordinal);
      if (position === undefined) continue;
      const known = this.special.get(candidate.ordinal);
      const level = mustExist(this.nodeClass.leaves[position.leaf]?.levels[position.level], 'level');
      const affinity = level.affinity + this.serviceAffinity(candidate);
      if (known !== undefined) known.affinity = affinity;
      else if (affinity !== level.affinity) {
        const rank: Rank = { candidate, failures: 0, affinity, copies: 0 };
        this.special.set(candidate.ordinal, rank);
        this.searches[position.leaf]?.special.push(rank);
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

/** A cache key that covers all inputs of the task's NodeClass. */
function classKey(task: Task, { strategy, spread, toNodes }: PlacementPreferences): string {
  const preferences = spread.length + toNodes.length === 0 ? '' : JSON.stringify([spread, toNodes]);
  return `${strategy} ${nodeDemandsKey(task)} ${preferences}`;
}
