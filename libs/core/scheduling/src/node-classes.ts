import { compareText, evictOldest, mustExist } from '@skep/base';
import { spreadValueOf } from '@skep/objects';
import { BucketOrder } from './bucket-order.ts';
import { type Filter, passesAll } from './filters.ts';
import { type Candidate, reservedPermille } from './node-usage.ts';
import { nodeAffinity, type PlacementPreferences } from './preferences.ts';

/** The size of the LRU cache of node classes. A cluster's services have few distinct node requirements. */
const CLASSES_MAX = 64;
/** The maximum length of the usage change log. When it is full, classes that are far behind are dropped. */
const CHANGE_LOG_LENGTH_MAX = 65_536;

/** The nodes of one leaf that have the same node affinity score. */
interface Level {
  readonly affinity: number;
  readonly members: Candidate[];
  readonly order: BucketOrder;
}

/**
 * A leaf of the spread tree: the nodes that share their values for all of a service's spread labels. Without spread
 * preferences there is a single leaf.
 */
interface Leaf {
  /** In descending order of affinity. */
  readonly levels: readonly Level[];
}

/** A vertex of the spread tree. It has either children, sorted by label value, or a `leaf` index other than -1. */
interface Branch {
  readonly parent: number;
  readonly children: number[];
  readonly leaf: number;
}

/** A node's position in a class. Nodes that the filters reject have none. */
interface Position {
  readonly leaf: number;
  readonly level: number;
  readonly member: number;
}

/**
 * The eligible nodes for tasks with the same node filters and preferences, in the order that the strategy prefers.
 * Checks that depend on a node's tasks (resources, ports, replica counts) are made later, when a node is chosen.
 */
export class NodeClass {
  readonly leaves: readonly Leaf[];
  readonly branches: readonly Branch[];
  /** For each leaf, its index in `branches`. */
  readonly leafBranches: readonly number[];
  private readonly positions: (Position | undefined)[];
  private readonly keyOf: (candidate: Candidate) => number;
  /** How many entries of the usage change log this class has applied. */
  changesSeen: number;

  constructor(
    candidates: readonly Candidate[],
    demands: {
      readonly filters: readonly Filter[];
      readonly preferences: PlacementPreferences;
      readonly changesSeen: number;
    },
  ) {
    const { preferences } = demands;
    this.changesSeen = demands.changesSeen;
    this.keyOf = preferences.strategy === 'binpack' ? emptinessPermille : ({ usage }) => usage.taskCount;
    const branches: Branch[] = [{ parent: -1, children: [], leaf: -1 }];
    const members: Candidate[][] = [];
    const eligible = candidates.filter((candidate) => passesAll(demands.filters, candidate));
    growBranch({ branches, members, preferences }, 0, eligible, 0);
    this.branches = branches;
    this.leafBranches = branches.flatMap(({ leaf }, at) => (leaf === -1 ? [] : at));
    this.positions = new Array<Position | undefined>(candidates.length);
    this.leaves = members.map((group, leaf) => ({ levels: this.levelsOf(group, leaf, preferences) }));
  }

  position(ordinal: number): Position | undefined {
    return this.positions[ordinal];
  }

  candidateAt({ leaf, level, member }: Position): Candidate {
    return mustExist(this.leaves[leaf]?.levels[level]?.members[member], 'member of a class');
  }

  /** Re-sorts a node after its usage has changed. */
  refresh(ordinal: number): void {
    const position = this.positions[ordinal];
    if (position === undefined) return;
    const order = this.leaves[position.leaf]?.levels[position.level]?.order;
    order?.rekey(position.member, this.keyOf(this.candidateAt(position)));
  }

  replace(candidate: Candidate): void {
    const position = this.positions[candidate.ordinal];
    const members = position && this.leaves[position.leaf]?.levels[position.level]?.members;
    if (position !== undefined && members !== undefined) members[position.member] = candidate;
  }

  private levelsOf(group: readonly Candidate[], leaf: number, preferences: PlacementPreferences): Level[] {
    const byAffinity = new Map<number, Candidate[]>();
    for (const candidate of group) {
      const affinity = nodeAffinity(preferences, candidate);
      const level = byAffinity.get(affinity);
      if (level === undefined) byAffinity.set(affinity, [candidate]);
      else level.push(candidate);
    }
    return [...byAffinity]
      .sort(([a], [b]) => b - a)
      .map(([affinity, members], level) => {
        members.forEach((candidate, member) => {
          this.positions[candidate.ordinal] = { leaf, level, member };
        });
        return { affinity, members, order: new BucketOrder(members.map(this.keyOf)) };
      });
  }
}

/** The sort key for binpack: fuller nodes have smaller keys, and come first. */
export function emptinessPermille({ node, usage }: Candidate): number {
  return 1000 - reservedPermille(node, usage);
}

function growBranch(
  tree: { readonly branches: Branch[]; readonly members: Candidate[][]; readonly preferences: PlacementPreferences },
  at: number,
  candidates: readonly Candidate[],
  depth: number,
): void {
  const descriptor = tree.preferences.spread[depth];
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

/** An LRU cache of node classes. Each class catches up with usage changes when it is requested. */
export class NodeClasses {
  private readonly byKey = new Map<string, NodeClass>();
  private readonly changes: number[] = [];

  /** `key` must cover all inputs from which `filters` and `preferences` were derived. */
  get(
    key: string,
    candidates: readonly Candidate[],
    demands: { readonly filters: readonly Filter[]; readonly preferences: PlacementPreferences },
  ): NodeClass {
    let found = this.byKey.get(key);
    if (found === undefined) {
      found = new NodeClass(candidates, { ...demands, changesSeen: this.changes.length });
    } else {
      // Deleting and reinserting the key makes it the most recently used.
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
    if (this.changes.length >= CHANGE_LOG_LENGTH_MAX) this.forgetChanges();
    this.changes.push(ordinal);
  }

  replace(candidate: Candidate): void {
    for (const nodeClass of this.byKey.values()) nodeClass.replace(candidate);
  }

  /** Drops all classes. Call it when the set of nodes or their attributes change. */
  clear(): void {
    this.byKey.clear();
    this.changes.length = 0;
  }

  /** Empties the change log. A class that missed more than half of it is dropped, since a rebuild is cheaper. */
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
