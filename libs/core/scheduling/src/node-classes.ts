import { compareText, evictOldest, mustExist } from '@skep/base';
import { spreadValueOf } from '@skep/objects';
import { BucketOrder } from './bucket-order.ts';
import { type Filter, passesAll } from './filters.ts';
import { type Candidate, reservedPermille } from './node-usage.ts';
import { nodeAffinity, type PlacementPreferences } from './preferences.ts';

/** Classes kept ready. Services of one cluster ask for few different kinds of nodes; the one asked for least goes. */
const CLASSES_MAX = 64;
/** Changes noted before those who have not looked are better made anew. */
const CHANGES_NOTED_MAX = 65_536;

/** Nodes of one leaf of the tree of places that are equally welcome, before any task is looked at. */
interface Level {
  readonly affinity: number;
  readonly members: Candidate[];
  readonly order: BucketOrder;
}

/** One combination of values of the labels that a service is spread over. Without preferences there is one. */
interface Leaf {
  /** Levels of falling affinity. */
  readonly levels: readonly Level[];
}

/** A branch of the tree: its children, or the leaf it is. In the order of the label values. */
interface Branch {
  readonly parent: number;
  readonly children: number[];
  readonly leaf: number;
}

/** Where a node stands in a class; absent when it may not be used. */
interface Standing {
  readonly leaf: number;
  readonly level: number;
  readonly member: number;
}

/**
 * The nodes that tasks with the same demands on the node itself may go to, in the order in which the strategy likes
 * them. What depends on the task and on what is on the node (room, ports, copies) is looked at when one is chosen.
 */
export class NodeClass {
  readonly leaves: readonly Leaf[];
  readonly branches: readonly Branch[];
  /** By leaf: which of the branches it is. */
  readonly leafBranches: readonly number[];
  private readonly standings: (Standing | undefined)[];
  private readonly keyOf: (candidate: Candidate) => number;
  /** How many of the noted changes it has taken in. */
  changesSeen: number;

  constructor(
    candidates: readonly Candidate[],
    demands: {
      readonly filters: readonly Filter[];
      readonly wishes: PlacementPreferences;
      readonly changesSeen: number;
    },
  ) {
    const { wishes } = demands;
    this.changesSeen = demands.changesSeen;
    this.keyOf = wishes.strategy === 'binpack' ? emptinessPermille : ({ usage }) => usage.taskCount;
    const branches: Branch[] = [{ parent: -1, children: [], leaf: -1 }];
    const members: Candidate[][] = [];
    const eligible = candidates.filter((candidate) => passesAll(demands.filters, candidate));
    growBranch({ branches, members, wishes }, 0, eligible, 0);
    this.branches = branches;
    this.leafBranches = branches.flatMap(({ leaf }, at) => (leaf === -1 ? [] : at));
    this.standings = new Array<Standing | undefined>(candidates.length);
    this.leaves = members.map((group, leaf) => ({ levels: this.levelsOf(group, leaf, wishes) }));
  }

  standing(ordinal: number): Standing | undefined {
    return this.standings[ordinal];
  }

  candidateAt({ leaf, level, member }: Standing): Candidate {
    return mustExist(this.leaves[leaf]?.levels[level]?.members[member], 'member of a class');
  }

  /** Takes in that something was placed on a node, or left it. */
  refresh(ordinal: number): void {
    const standing = this.standings[ordinal];
    if (standing === undefined) return;
    const order = this.leaves[standing.leaf]?.levels[standing.level]?.order;
    order?.rekey(standing.member, this.keyOf(this.candidateAt(standing)));
  }

  replace(candidate: Candidate): void {
    const standing = this.standings[candidate.ordinal];
    const members = standing && this.leaves[standing.leaf]?.levels[standing.level]?.members;
    if (standing !== undefined && members !== undefined) members[standing.member] = candidate;
  }

  private levelsOf(group: readonly Candidate[], leaf: number, wishes: PlacementPreferences): Level[] {
    const byAffinity = new Map<number, Candidate[]>();
    for (const candidate of group) {
      const affinity = nodeAffinity(wishes, candidate);
      const level = byAffinity.get(affinity);
      if (level === undefined) byAffinity.set(affinity, [candidate]);
      else level.push(candidate);
    }
    return [...byAffinity]
      .sort(([a], [b]) => b - a)
      .map(([affinity, members], level) => {
        members.forEach((candidate, member) => {
          this.standings[candidate.ordinal] = { leaf, level, member };
        });
        return { affinity, members, order: new BucketOrder(members.map(this.keyOf)) };
      });
  }
}

/** For binpack: the fuller, the earlier. */
export function emptinessPermille({ node, usage }: Candidate): number {
  return 1000 - reservedPermille(node, usage);
}

function growBranch(
  tree: { readonly branches: Branch[]; readonly members: Candidate[][]; readonly wishes: PlacementPreferences },
  at: number,
  candidates: readonly Candidate[],
  depth: number,
): void {
  const descriptor = tree.wishes.spread[depth];
  const branch = mustExist(tree.branches[at], 'branch');
  if (descriptor === undefined) {
    tree.branches[at] = { ...branch, leaf: tree.members.length };
    tree.members.push([...candidates]);
    return;
  }
  const byValue = new Map<string, Candidate[]>();
  for (const candidate of candidates) {
    const value = spreadValueOf(candidate.node, descriptor);
    const group = byValue.get(value);
    if (group === undefined) byValue.set(value, [candidate]);
    else group.push(candidate);
  }
  for (const [, group] of [...byValue].sort(([a], [b]) => compareText(a, b))) {
    const child = tree.branches.length;
    tree.branches.push({ parent: at, children: [], leaf: -1 });
    branch.children.push(child);
    growBranch(tree, child, group, depth + 1);
  }
}

/** The classes in use, each brought up to date when it is asked for. */
export class NodeClasses {
  private readonly byKey = new Map<string, NodeClass>();
  private readonly changes: number[] = [];

  /** `key` says all that `filters` and `wishes` are made from. */
  get(
    key: string,
    candidates: readonly Candidate[],
    demands: { readonly filters: readonly Filter[]; readonly wishes: PlacementPreferences },
  ): NodeClass {
    let found = this.byKey.get(key);
    if (found === undefined) {
      found = new NodeClass(candidates, { ...demands, changesSeen: this.changes.length });
    } else {
      // To the end of the line: the first in it is the one that has not been asked for the longest.
      this.byKey.delete(key);
      for (; found.changesSeen < this.changes.length; found.changesSeen += 1) {
        found.refresh(this.changes[found.changesSeen] as number);
      }
    }
    this.byKey.set(key, found);
    evictOldest(this.byKey, CLASSES_MAX);
    return found;
  }

  noteChange(ordinal: number): void {
    if (this.byKey.size === 0) return;
    if (this.changes.length >= CHANGES_NOTED_MAX) this.forgetChanges();
    this.changes.push(ordinal);
  }

  replace(candidate: Candidate): void {
    for (const nodeClass of this.byKey.values()) nodeClass.replace(candidate);
  }

  /** The nodes are others than before. */
  clear(): void {
    this.byKey.clear();
    this.changes.length = 0;
  }

  /** A class that has missed this many changes is made anew sooner than it takes them in. */
  private forgetChanges(): void {
    for (const [key, nodeClass] of this.byKey) {
      if (nodeClass.changesSeen < this.changes.length / 2) this.byKey.delete(key);
      else nodeClass.changesSeen = this.catchUp(nodeClass);
    }
    this.changes.length = 0;
  }

  private catchUp(nodeClass: NodeClass): number {
    for (let at = nodeClass.changesSeen; at < this.changes.length; at += 1) {
      nodeClass.refresh(this.changes[at] as number);
    }
    return 0;
  }
}
