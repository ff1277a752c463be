import type {
  AuditRecord,
  Cluster,
  Config,
  DashboardSession,
  ImageName,
  Network,
  Node,
  Receiver,
  RouteCertificate,
  Secret,
  Service,
  StackMaintenance,
  StackUpgrades,
  TagCheck,
  StackRevision,
  StandaloneContainer,
  Task,
  User,
  Volume,
  VolumePin,
} from '@skep/contracts';
import type { PartChange } from '@skep/objects';

/** Every kind of object the store holds, by its name. Kinds are only ever added. */
export interface StoredObjects {
  readonly node: Node;
  readonly service: Service;
  readonly task: Task;
  readonly network: Network;
  readonly cluster: Cluster;
  readonly secret: Secret;
  readonly config: Config;
  readonly volume: Volume;
  readonly image: ImageName;
  readonly container: StandaloneContainer;
  readonly pin: VolumePin;
  readonly user: User;
  readonly audit: AuditRecord;
  readonly session: DashboardSession;
  readonly revision: StackRevision;
  readonly certificate: RouteCertificate;
  readonly receiver: Receiver;
  readonly maintenance: StackMaintenance;
  readonly tag: TagCheck;
  /** Holds operations of every kind. The name is a stored format. */
  readonly upgrade: StackUpgrades;
}

export type ObjectKind = keyof StoredObjects;

/** Kinds whose names are unique without regard to case. */
export type NamedKind = 'service' | 'network' | 'cluster' | 'secret' | 'config' | 'volume' | 'user';

/** An object, with its kind. */
export type StoredObject = { [K in ObjectKind]: { readonly kind: K; readonly object: StoredObjects[K] } }[ObjectKind];

/**
 * One change. `meta` of a created or updated object is written by apply: version and times are those of the
 * transaction, whatever the caller put there.
 */
export type StoreAction =
  | {
      [K in ObjectKind]: { readonly action: 'create'; readonly kind: K; readonly object: StoredObjects[K] };
    }[ObjectKind]
  | {
      [K in ObjectKind]: { readonly action: 'update'; readonly kind: K; readonly object: StoredObjects[K] };
    }[ObjectKind]
  | { readonly action: 'remove'; readonly kind: ObjectKind; readonly id: string };

/**
 * An update that is logged as the difference from the version that it was based on. It conflicts if the object is at
 * another version. The cluster is always written whole, so that a program that is too old can read its feature level in
 * time.
 */
export interface PatchAction {
  readonly action: 'patch';
  readonly kind: Exclude<ObjectKind, 'cluster'>;
  readonly id: string;
  readonly versionIndex: number;
  readonly changes: readonly PartChange[];
}

/**
 * The creation of a task, logged as the difference from the task that was created just before it in the same
 * transaction. A service's tasks are created together, and have nearly everything in common.
 */
export interface CopyAction {
  readonly action: 'copy';
  readonly kind: 'task';
  readonly id: string;
  /** The ID of the task that is copied. */
  readonly of: string;
  readonly changes: readonly PartChange[];
}

/** A task whose spec is written elsewhere. The field stays, to keep the order of the fields. */
export type TaskWithoutSpec = Omit<Task, 'spec'> & { readonly spec: null };

/**
 * Creates a task with the task spec that its service has at that moment. The leader writes it only in a transaction
 * that is based on the service's version, so this is the spec that the leader saw.
 */
export interface InstantiateAction {
  readonly action: 'instantiate';
  readonly kind: 'task';
  readonly object: TaskWithoutSpec;
}

/** The object must be at this version when the transaction is applied; 0: it must not exist. */
export interface Precondition {
  readonly kind: ObjectKind;
  readonly id: string;
  readonly versionIndex: number;
}

/** Actions that happen together or not at all, provided that all preconditions hold when the entry is applied. */
export interface Change {
  readonly preconditions: readonly Precondition[];
  readonly actions: readonly StoreAction[];
}

/** A change as it stands in the log, stamped by the leader. */
export interface Transaction {
  readonly preconditions: readonly Precondition[];
  readonly actions: readonly (StoreAction | PatchAction | CopyAction | InstantiateAction)[];
  /** Wall time of the leader when it proposed; becomes createdAtMs and updatedAtMs. */
  readonly atMs: number;
}

/** What a transaction did to one object. */
export type ChangeEvent = {
  [K in ObjectKind]:
    | { readonly action: 'created'; readonly kind: K; readonly object: StoredObjects[K] }
    | {
        readonly action: 'updated';
        readonly kind: K;
        readonly object: StoredObjects[K];
        readonly previous: StoredObjects[K];
      }
    | { readonly action: 'removed'; readonly kind: K; readonly object: StoredObjects[K] };
}[ObjectKind];

/** The end of one transaction: everything it changed, in order. */
export interface CommitEvent {
  readonly versionIndex: number;
  readonly events: readonly ChangeEvent[];
}

/**
 * How applying a transaction ended; the same on every manager. Anything but `applied` changed nothing.
 * - conflict: a precondition did not hold, an object to create exists, or one to update or remove does not. `wanted`
 *   and `found` are versions; 0: not there. `wanted` is ANY_VERSION where any would have done. For a secret or config
 *   that was to be removed, the object is a service that uses it.
 * - name-taken: the name belongs to another object of its kind (without regard to case).
 */
export type ApplyOutcome =
  | { readonly kind: 'applied'; readonly commit: CommitEvent }
  | {
      readonly kind: 'conflict';
      readonly objectKind: ObjectKind;
      readonly id: string;
      readonly wanted: number;
      readonly found: number;
    }
  | { readonly kind: 'name-taken'; readonly objectKind: ObjectKind; readonly name: string; readonly holderId: string };

/**
 * The store as decisions see it. Reads are synchronous, so a run of them without an `await` in between sees one
 * version. Objects are never modified: a change replaces them. Lists are ordered by id (code units).
 */
export interface StoreView {
  /** Log index of the last transaction applied. */
  readonly versionIndex: number;
  /** The newest changes, up to this version. */
  readonly changes: RecentChanges;
  get<K extends ObjectKind>(kind: K, id: string): StoredObjects[K] | undefined;
  list<K extends ObjectKind>(kind: K): readonly StoredObjects[K][];
  /** Like `list`, for long work in steps. It costs almost nothing until it is iterated, which is possible only once. */
  capture<K extends ObjectKind>(kind: K): Iterable<StoredObjects[K]>;
  count(kind: ObjectKind): number;
  /**
   * By exact name without regard to case; kinds without a name (task) never match. A node's name is its hostname, which
   * may be shared: see nodesByHostname.
   */
  byName<K extends NamedKind>(kind: K, name: string): StoredObjects[K] | undefined;
  nodesByHostname(hostname: string): readonly Node[];
  /** Objects whose id starts with the prefix, at most `limit`. */
  byIdPrefix<K extends ObjectKind>(kind: K, prefix: string, limit: number): readonly StoredObjects[K][];
  tasksOfService(serviceId: string): readonly Task[];
  tasksOnNode(nodeId: string): readonly Task[];
  /** Tasks whose observed state is `new` or `pending`: they wait for addresses or for a node. */
  waitingTasks(): readonly Task[];
  /** Tasks that run, and were told to stop. */
  stoppingTasks(): readonly Task[];
  /** Tasks that were given cluster volumes, ended ones too. */
  tasksWithVolumes(): readonly Task[];
  /** The one cluster object; absent before init. */
  cluster(): Cluster | undefined;
}

/** The newest changes, as others may read them. */
export interface RecentChanges {
  /** Every change after this version is held. */
  readonly floor: number;
  /** The changes after this version fill at most half of the history. Earlier versions will soon be dropped. */
  readonly middle: number;
  /** At most `limit` of the commits after a version, oldest first; undefined when some of them are no longer held. */
  after(versionIndex: number, limit: number): readonly CommitEvent[] | undefined;
}
