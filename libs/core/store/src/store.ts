import { assert, atOnce, inSteps, mustExist, type Steps } from '@skep/base';
import type { Cluster, Meta, Node, Task } from '@skep/contracts';
import { ChangeHistory } from './change-history.ts';
import { noteCommitTime } from './commit-time.ts';
import { emptyContents, replaceNode, replaceTask, type Tables } from './contents.ts';
import { StoreFormatError } from './format-error.ts';
import { userOfFile } from './file-users.ts';
import { nameOf, OBJECT_KINDS } from './kinds.ts';
import type { ObjectTable } from './object-table.ts';
import { desiredObject } from './patches.ts';
import { Snapshot, SnapshotReader } from './snapshot.ts';
import { taskJsonLength } from './task-bytes.ts';
import type {
  ApplyOutcome,
  ChangeEvent,
  CommitEvent,
  NamedKind,
  ObjectKind,
  Precondition,
  RecentChanges,
  StoredObject,
  StoredObjects,
  StoreView,
  Transaction,
} from './types.ts';
import { isWrittenAlike } from './written-alike.ts';

type AnyObject = StoredObjects[ObjectKind];
type Refusal = Exclude<ApplyOutcome, { kind: 'applied' }>;

/** Takes in a snapshot line by line. Throws StoreFormatError. */
export interface StoreReader {
  push(line: string): void;
  /** After the last line. */
  finish(): Store;
}

/** A conflict's `wanted` version if the object only had to exist. */
export const ANY_VERSION = -1;

/**
 * The replicated objects of one manager. `apply` is the only way to change them, and what it does depends on nothing
 * but what was applied before and the transaction itself, so that every manager holds the same.
 *
 * Invariants: names of services, networks, volumes, secrets, configs and clusters are unique without regard to case;
 * there is at most one cluster; a secret or config stays as long as a service uses it; every index agrees with the
 * tables; objects are replaced, never modified.
 */
export class Store implements StoreView {
  private index = 0;
  private history = new ChangeHistory(0);
  private contents = emptyContents();

  get versionIndex(): number {
    return this.index;
  }

  private get tables(): Tables {
    return this.contents.tables;
  }

  get changes(): RecentChanges {
    return this.history;
  }

  get<K extends ObjectKind>(kind: K, id: string): StoredObjects[K] | undefined {
    return this.tables[kind].get(id);
  }

  list<K extends ObjectKind>(kind: K): readonly StoredObjects[K][] {
    return this.tables[kind].list();
  }

  capture<K extends ObjectKind>(kind: K): Iterable<StoredObjects[K]> {
    return this.tables[kind].capture();
  }

  count(kind: ObjectKind): number {
    return this.tables[kind].size;
  }

  byName<K extends NamedKind>(kind: K, name: string): StoredObjects[K] | undefined {
    return this.tables[kind].byName(name);
  }

  nodesByHostname(hostname: string): readonly Node[] {
    return this.contents.nodesByName.list(hostname.toLowerCase());
  }

  byIdPrefix<K extends ObjectKind>(kind: K, prefix: string, limit: number): readonly StoredObjects[K][] {
    return this.tables[kind].withPrefix(prefix, limit);
  }

  tasksOfService(serviceId: string): readonly Task[] {
    return this.contents.tasksByService.list(serviceId);
  }

  tasksOnNode(nodeId: string): readonly Task[] {
    return this.contents.tasksByNode.list(nodeId);
  }

  waitingTasks(): readonly Task[] {
    return this.contents.tasksWaiting.list();
  }

  stoppingTasks(): readonly Task[] {
    return this.contents.tasksStopping.list();
  }

  tasksWithVolumes(): readonly Task[] {
    return this.contents.tasksWithVolumes.list();
  }

  cluster(): Cluster | undefined {
    return this.tables.cluster.list()[0];
  }

  /**
   * Applies one transaction of the log, wholly or not at all; actions see those before them. `versionIndex` is the
   * log index of its entry and rises from call to call, `sizeBytes` the entry's length. A refused transaction changes
   * nothing, the version included.
   */
  apply(versionIndex: number, transaction: Transaction, sizeBytes = 0): ApplyOutcome {
    assert(versionIndex > this.index, () => `version ${versionIndex} must follow ${this.index}`);
    const refusal = this.checkPreconditions(transaction.preconditions);
    if (refusal !== undefined) return refusal;
    const events: ChangeEvent[] = [];
    for (const action of transaction.actions) {
      const outcome = this.perform(action, { versionIndex, atMs: transaction.atMs });
      if (outcome.kind === 'conflict' || outcome.kind === 'name-taken') {
        this.undo(events);
        return outcome;
      }
      events.push(outcome);
    }
    const commit: CommitEvent = { versionIndex, events };
    noteCommitTime(commit, transaction.atMs);
    this.history.note(commit, sizeBytes + removedBytes(commit));
    this.index = versionIndex;
    return { kind: 'applied', commit };
  }

  /**
   * Continues at a later version with an empty history, for a cluster that has lost its newest changes. A watcher that
   * has seen a lost version must list again, because later events would not tell it what was undone.
   */
  skipTo(versionIndex: number): void {
    assert(versionIndex >= this.index, `version ${versionIndex} must not be before ${this.index}`);
    this.index = versionIndex;
    this.history = new ChangeHistory(versionIndex);
  }

  /** The store as it is now, to be written out while later transactions are applied. Cheap to take. */
  exportSnapshot(): Snapshot {
    const captures = OBJECT_KINDS.map((kind) => {
      return { kind, count: this.count(kind), objects: this.tables[kind].capture() };
    });
    const history = { floor: this.history.floor, commits: this.history.capture() };
    return new Snapshot(this.index, captures, history);
  }

  /** Makes a store from the lines of a snapshot. Throws StoreFormatError when they are not a whole one. */
  static restore(lines: Iterable<string>): Store {
    const reader = Store.reader();
    for (const line of lines) reader.push(line);
    return reader.finish();
  }

  /**
   * Like `restore`, for a caller that pushes the lines as they arrive. Objects that are identical in `former` are
   * reused, so a manager that is only a little behind does not need memory for two stores.
   */
  static reader(former?: Pick<StoreView, 'get'>): StoreReader {
    const store = new Store();
    const reader = new SnapshotReader({
      take: (stored) => store.take(stored, former?.get(stored.kind, stored.object.id)),
      get: (kind, id) => store.get(kind, id),
    });
    return {
      push: (line) => reader.push(line),
      finish: () => {
        const { versionIndex, history } = reader.finish();
        store.index = versionIndex;
        store.history = new ChangeHistory(history?.floor ?? versionIndex, history?.commits);
        return store;
      },
    };
  }

  /** A store that holds these objects, without a history. */
  static of(versionIndex: number, objects: Iterable<StoredObject>): Store {
    return atOnce(Store.build(versionIndex, objects));
  }

  /** The same in steps. */
  static *build(versionIndex: number, objects: Iterable<StoredObject>): Steps<Store> {
    const store = new Store();
    yield* inSteps(objects, (object) => store.take(object));
    store.index = versionIndex;
    store.history = new ChangeHistory(versionIndex);
    return store;
  }

  /**
   * Takes on the contents of another store, as when a snapshot from the leader arrives; at no cost, whatever its size.
   * The views that others hold of this store stay valid. `other` is not to be used again.
   */
  become(other: Store): void {
    assert(other.index >= this.index, `version ${other.index} must not be before ${this.index}`);
    this.contents = other.contents;
    this.index = other.index;
    this.history = other.history;
  }

  /** Adds one object of a snapshot. `former`, the object with its ID in the previous store, is reused if equal. */
  private take({ kind, object }: StoredObject, former?: AnyObject): void {
    const table = this.tables[kind] as ObjectTable<AnyObject>;
    if (table.get(object.id) !== undefined || table.holderOfName(object) !== undefined) {
      throw new StoreFormatError('malformed', `The snapshot contains the ${kind} ${object.id}, or its name, twice.`);
    }
    if (isWrittenAlike(former, object)) return void this.replace(kind, undefined, former);
    if (kind !== 'task') return void this.replace(kind, undefined, object);
    const task = { ...object };
    this.shareParts(task, { before: undefined, isWritten: true });
    this.replace(kind, undefined, task);
  }

  private checkPreconditions(preconditions: readonly Precondition[]): Refusal | undefined {
    for (const { kind, id, versionIndex } of preconditions) {
      const found = this.tables[kind].get(id)?.meta.versionIndex ?? 0;
      if (found !== versionIndex) return { kind: 'conflict', objectKind: kind, id, wanted: versionIndex, found };
    }
    return undefined;
  }

  /** Applies one action and returns its event. A refused action changes nothing. */
  private perform(
    action: Transaction['actions'][number],
    stamp: { readonly versionIndex: number; readonly atMs: number },
  ): ChangeEvent | Refusal {
    const { kind } = action;
    const id = 'id' in action ? action.id : action.object.id;
    const before: AnyObject | undefined = this.tables[kind].get(id);
    if (action.action === 'create' || action.action === 'copy' || action.action === 'instantiate') {
      const rival = kind === 'cluster' ? this.cluster() : before;
      if (rival !== undefined) {
        return { kind: 'conflict', objectKind: kind, id: rival.id, wanted: 0, found: rival.meta.versionIndex };
      }
    } else if (
      before === undefined ||
      (action.action === 'patch' && before.meta.versionIndex !== action.versionIndex)
    ) {
      const found = before?.meta.versionIndex ?? 0;
      return { kind: 'conflict', objectKind: kind, id, wanted: versionWantedBy(action), found };
    }
    if (action.action === 'remove') {
      const user = userOfFile(this, kind, id);
      if (user === undefined) return this.replace(kind, before, undefined);
      const { object } = user;
      return { kind: 'conflict', objectKind: user.kind, id: object.id, wanted: 0, found: object.meta.versionIndex };
    }
    const { versionIndex, atMs } = stamp;
    const meta: Meta = { versionIndex, createdAtMs: before?.meta.createdAtMs ?? atMs, updatedAtMs: atMs };
    const after = desiredObject(this, action, before);
    if (after === undefined) return { kind: 'conflict', objectKind: kind, id, wanted: ANY_VERSION, found: 0 };
    (after as { meta: Meta }).meta = meta;
    const holder = (this.tables[kind] as ObjectTable<AnyObject>).holderOfName(after);
    if (holder !== undefined) {
      return {
        kind: 'name-taken',
        objectKind: kind,
        name: nameOf({ kind, object: holder } as StoredObject),
        holderId: holder.id,
      };
    }
    if (kind === 'task') {
      // A task that was built from changes already shares its other parts with the task that it derives from.
      const isWritten = 'object' in action;
      this.shareParts(after as Task, { before: before as Task | undefined, isWritten });
    }
    return this.replace(kind, before, after);
  }

  /** Interns the parts of a task that nobody else refers to yet, to save memory. `isWritten`: it was logged whole. */
  private shareParts(task: Task, { before, isWritten }: { before: Task | undefined; isWritten: boolean }): void {
    const { taskInterner: taskParts } = this.contents;
    if (isWritten) taskParts.share(task, before);
    if (task.nodeId === before?.nodeId) return;
    const node = this.tables.node.get(task.nodeId);
    if (node !== undefined) (task as { nodeId: string }).nodeId = node.id;
  }

  private undo(events: readonly ChangeEvent[]): void {
    for (const event of events.toReversed()) {
      if (event.action === 'created') this.replace(event.kind, event.object, undefined);
      else if (event.action === 'removed') this.replace(event.kind, undefined, event.object);
      else this.replace(event.kind, event.object, event.previous);
    }
  }

  /** Puts `after` in the place of `before` in the table and in every index; one of them may be absent. */
  private replace(kind: ObjectKind, before: AnyObject | undefined, after: AnyObject | undefined): ChangeEvent {
    if (kind === 'task') replaceTask(this.contents, before as Task | undefined, after as Task | undefined);
    else if (kind === 'node') replaceNode(this.contents, before as Node | undefined, after as Node | undefined);
    else (this.tables[kind] as ObjectTable<AnyObject>).replace(before, after);
    return eventOf(kind, before, after);
  }
}

/** The JSON size of the objects that a commit removes. The history retains them, but the log entry has only IDs. */
function removedBytes({ events }: CommitEvent): number {
  let length = 0;
  for (const event of events) {
    if (event.action !== 'removed') continue;
    length += event.kind === 'task' ? taskJsonLength(event.object) : JSON.stringify(event.object).length;
  }
  return length;
}

/** The version that an update or a removal expects its object to have. */
function versionWantedBy(action: Transaction['actions'][number]): number {
  if (action.action === 'patch') return action.versionIndex;
  return action.action === 'update' ? action.object.meta.versionIndex || ANY_VERSION : ANY_VERSION;
}

/** The compiler can't see that kind and objects belong together here; every caller takes both from the same place. */
function eventOf(kind: ObjectKind, before: AnyObject | undefined, after: AnyObject | undefined): ChangeEvent {
  if (after === undefined)
    return { action: 'removed', kind, object: mustExist(before, 'removed object') } as ChangeEvent;
  if (before === undefined) return { action: 'created', kind, object: after } as ChangeEvent;
  return { action: 'updated', kind, object: after, previous: before } as ChangeEvent;
}
