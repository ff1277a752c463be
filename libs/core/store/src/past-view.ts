import { compareText } from '@skep/base';
import type { Cluster, Node, Task } from '@skep/contracts';
import { nameOf, OBJECT_KINDS } from './kinds.ts';
import { hasVolumes, hostnameKeyOf, isStopping, isWaiting } from './object-facts.ts';
import type {
  ChangeEvent,
  CommitEvent,
  NamedKind,
  ObjectKind,
  RecentChanges,
  StoredObject,
  StoredObjects,
  StoreView,
} from './types.ts';

type Overrides = { readonly [K in ObjectKind]: Map<string, StoredObjects[K] | undefined> };

/**
 * The store as it was at a version, made of the present and what has changed since. Stays what it is only until the
 * next change is applied: to be used without an `await`, and created again after one. Costs the changes since, and one
 * walk for each list.
 */
export class PastView implements StoreView {
  readonly versionIndex: number;
  private readonly present: StoreView;
  /** By kind and id, every object that was another one then; undefined: it was not there. */
  private readonly overrides: Overrides;

  /** Undefined when the changes since are no longer held, or the version is still to come. */
  static of(present: StoreView, versionIndex: number): StoreView | undefined {
    if (versionIndex > present.versionIndex) return undefined;
    if (versionIndex === present.versionIndex) return present;
    const since = present.changes.after(versionIndex, Number.POSITIVE_INFINITY);
    return since === undefined ? undefined : new PastView(present, versionIndex, since);
  }

  private constructor(present: StoreView, versionIndex: number, since: readonly CommitEvent[]) {
    this.present = present;
    this.versionIndex = versionIndex;
    this.overrides = Object.fromEntries(OBJECT_KINDS.map((kind) => [kind, new Map()])) as unknown as Overrides;
    for (const { events } of since) for (const event of events) this.takeBack(event);
  }

  get changes(): RecentChanges {
    return this.present.changes;
  }

  get<K extends ObjectKind>(kind: K, id: string): StoredObjects[K] | undefined {
    const overrides = this.overrides[kind];
    return overrides.has(id) ? overrides.get(id) : this.present.get(kind, id);
  }

  list<K extends ObjectKind>(kind: K): readonly StoredObjects[K][] {
    return this.asTheyWere(kind, this.present.list(kind), () => true);
  }

  capture<K extends ObjectKind>(kind: K): Iterable<StoredObjects[K]> {
    return this.list(kind);
  }

  count(kind: ObjectKind): number {
    return this.list(kind).length;
  }

  byName<K extends NamedKind>(kind: K, name: string): StoredObjects[K] | undefined {
    const wanted = name.toLowerCase();
    const overrides: ReadonlyMap<string, StoredObjects[K] | undefined> = this.overrides[kind];
    for (const object of overrides.values()) {
      if (object !== undefined && nameOf({ kind, object } as StoredObject).toLowerCase() === wanted) return object;
    }
    const found = this.present.byName(kind, name);
    return found === undefined || this.overrides[kind].has(found.id) ? undefined : found;
  }

  nodesByHostname(hostname: string): readonly Node[] {
    const wanted = hostname.toLowerCase();
    return this.asTheyWere('node', this.present.nodesByHostname(hostname), (node) => hostnameKeyOf(node) === wanted);
  }

  byIdPrefix<K extends ObjectKind>(kind: K, prefix: string, limit: number): readonly StoredObjects[K][] {
    // As many as may be there instead of those that were not.
    const found = this.present.byIdPrefix(kind, prefix, limit + this.overrides[kind].size);
    return this.asTheyWere(kind, found, ({ id }) => id.startsWith(prefix)).slice(0, limit);
  }

  tasksOfService(serviceId: string): readonly Task[] {
    return this.asTheyWere('task', this.present.tasksOfService(serviceId), (task) => task.serviceId === serviceId);
  }

  tasksOnNode(nodeId: string): readonly Task[] {
    // As in the store: a task without a node is on none.
    const belongs = (task: Task): boolean => task.nodeId !== '' && task.nodeId === nodeId;
    return this.asTheyWere('task', this.present.tasksOnNode(nodeId), belongs);
  }

  waitingTasks(): readonly Task[] {
    return this.asTheyWere('task', this.present.waitingTasks(), isWaiting);
  }

  stoppingTasks(): readonly Task[] {
    return this.asTheyWere('task', this.present.stoppingTasks(), isStopping);
  }

  tasksWithVolumes(): readonly Task[] {
    return this.asTheyWere('task', this.present.tasksWithVolumes(), hasVolumes);
  }

  cluster(): Cluster | undefined {
    return this.list('cluster')[0];
  }

  /** What the first change since has found is what was there. */
  private takeBack(event: ChangeEvent): void {
    const overrides = this.overrides[event.kind] as Map<string, unknown>;
    if (overrides.has(event.object.id)) return;
    const before = event.action === 'updated' ? event.previous : event.action === 'removed' ? event.object : undefined;
    overrides.set(event.object.id, before);
  }

  /** A list of the present, without those that were others then, and with what they were where it belongs there. */
  private asTheyWere<K extends ObjectKind>(
    kind: K,
    present: readonly StoredObjects[K][],
    belongs: (object: StoredObjects[K]) => boolean,
  ): readonly StoredObjects[K][] {
    const overrides: ReadonlyMap<string, StoredObjects[K] | undefined> = this.overrides[kind];
    if (overrides.size === 0) return present;
    const former: StoredObjects[K][] = [];
    for (const object of overrides.values()) if (object !== undefined && belongs(object)) former.push(object);
    const rest = present.filter(({ id }) => !overrides.has(id));
    return former.length === 0
      ? rest
      : mergeOrdered(
          rest,
          former.sort((a, b) => compareText(a.id, b.id)),
        );
  }
}

/** Two lists ordered by id, without an id in common, as one. */
function mergeOrdered<T extends { readonly id: string }>(left: readonly T[], right: readonly T[]): readonly T[] {
  const merged: T[] = [];
  let at = 0;
  for (const object of left) {
    for (let next = right[at]; next !== undefined && next.id < object.id; next = right[at]) {
      merged.push(next);
      at += 1;
    }
    merged.push(object);
  }
  for (const next of right.slice(at)) merged.push(next);
  return merged;
}
