// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { CompletedRun, FoundBackups, StoredBackupPolicy, VolumeBackupStatus } from './backups.ts';
import type { Meta, Platform, PortProtocol, VolumeOptions } from './types.ts';
import type { VolumeOperation, VolumeOperationHistory } from './volume_operations.ts';

/** Callers: operators. The routes of the Docker API use it. */
export interface ContainersMethods {
  /**
   * Chooses a node and dynamic ports for a new container, and creates its record with a lease. Errors: ALREADY_EXISTS
   * (the name), FAILED_PRECONDITION (no suitable node, or no free port), INVALID_ARGUMENT.
   */
  readonly placeContainer: Rpc<'one-one', PlaceContainerRequest, PlaceContainerResponse>;
  /**
   * Leases a record for 30 s, and reserves what an operation needs. Repeat it to renew the lease. Errors: NOT_FOUND,
   * ALREADY_EXISTS (the name or a port), FAILED_PRECONDITION (an address).
   */
  readonly leaseContainer: Rpc<'one-one', LeaseContainerRequest, LeaseContainerResponse>;
  /** Ends the lease and updates the record from the engine. Waits up to 3 s for all nodes to apply the result. */
  readonly settleContainer: Rpc<'one-one', SettleContainerRequest, SettleContainerResponse>;
  /** Frees the name and ports of a container whose node does not answer. The container is removed when the node is back. */
  readonly abandonContainer: Rpc<'one-one', AbandonContainerRequest, AbandonContainerResponse>;
  /** All records of containers and volumes. */
  readonly listContainers: Rpc<'one-one', ListContainersRequest, ListContainersResponse>;
  /** Chooses the node for a new volume. Idempotent. */
  readonly pinVolume: Rpc<'one-one', PinVolumeRequest, PinVolumeResponse>;
  /** Removes the records of volumes that were removed, unless a container uses them. */
  readonly unpinVolumes: Rpc<'one-one', UnpinVolumesRequest, UnpinVolumesResponse>;
}

export type StandaloneState =
  /** It has never run. It holds its resource reservations. */
  | 'created'
  /** Starting, running, paused or restarting. It holds its resource reservations and its published ports. */
  | 'running'
  | 'stopped'
  /** Waiting to be removed from a node that did not answer. It holds nothing. */
  | 'abandoned';

/** The record of a standalone container. */
export interface StandaloneContainer {
  readonly id: string;
  readonly meta: Meta;
  readonly nodeId: string;
  /** The engine's ID. Empty until the container exists. */
  readonly containerId: string;
  /** Unique and case-sensitive. Empty until the engine has generated one, or if the engine's name is taken. */
  readonly name: string;
  readonly state: StandaloneState;
  readonly spec: StandaloneSpec;
  /** When the record got its container ID. Orders containers that were created in the same second. */
  readonly createdAtMs: number;
  /** Until then an operation is in progress, and the record is not reconciled. 0 without a lease. */
  readonly leasedUntilMs: number;
  /** During a rename, the old name, which stays reserved. */
  readonly formerName: string;
}

/** What the cluster needs to know about a standalone container. */
export interface StandaloneSpec {
  /** The image and labels are reported while the node does not answer. */
  readonly image: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly ports: readonly StandalonePort[];
  /** Names of the named volumes that it mounts. */
  readonly volumes: readonly string[];
  /** Reservations. Only containers from earlier releases reserve CPU. */
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** Unset if it has no constraint or affinity, or was created before 0.2.0. */
  readonly placement?: StandalonePlacement;
}

/** The entries of a container's environment that chose its node. The engine does not get them. */
export interface StandalonePlacement {
  /** As the client wrote them: "constraint:node==web-*", "affinity:container==db". */
  readonly variables: readonly string[];
}

/** A port that the container's engine publishes, and that the other nodes forward to it. */
export interface StandalonePort {
  readonly protocol: PortProtocol;
  readonly targetPort: number;
  /** Ignored in requests. */
  readonly publishedPort: number;
  /** Empty for every IPv4 address. A port on a specific address is not forwarded. */
  readonly hostAddress: string;
  /** As the client wrote it: "8080", "8080-8090", or "" or "0" for any. Unset if "publish all" added the port. */
  readonly hostPort?: string;
}

/** The node that has a named volume's data. Tasks and containers that mount the volume run there. */
export interface VolumePin {
  /** The volume's name. */
  readonly id: string;
  readonly meta: Meta;
  /** Empty after a release: the next user chooses a node that has no copy. The node may have left the cluster. */
  readonly nodeId: string;
  /** No task or container has been placed with it, so it may still move if it is empty. */
  readonly unused: boolean;
  /** The stack that the volume belongs to. Unset for none. */
  readonly stack?: string;
  /**
   * The node's host name, which outlives the node. Unset on a provisional pin: an unused one, or one from before 0.2.0.
   * Such a pin gives way to the node where a task has used the volume.
   */
  readonly hostname?: string;
  /** The volume has existed on the node, so it is never created there again. */
  readonly created?: boolean;
  /** The volume has existed on the node, but its engine no longer has it. */
  readonly missing?: boolean;
  /** The driver, options and labels with which any node creates the volume. Unset if they are not known. */
  readonly definition?: VolumeOptions;
  /** The node that the pin last left. Its copy is stale, and tasks that still use it are stopped. */
  readonly formerNodeId?: string;
  /**
   * The move, backup or restore in progress. Here and in the history, only the pin of an operation's first volume has
   * its `volumes`, `parameters`, `notes`, `stopped_container_ids` and `unhealthy`. WatchVolumeOperation returns them.
   */
  readonly operation?: VolumeOperation;
  readonly history?: VolumeOperationHistory;
  readonly backup?: VolumeBackupStatus;
  /**
   * Tasks were using copies on other nodes when the pin was made. Services with several replicas ignore such a pin,
   * and other services keep to the copy that they last used.
   */
  readonly perNode?: boolean;
  /** Unset until the volume is first moved, backed up, restored, adopted or released. */
  readonly copies?: VolumeCopyRecords;
  /** What an undo takes back. */
  readonly lastRestore?: RestoreRecord;
  /** Set after the cluster's state was restored, until the nodes' stamps confirm the pin. No task starts meanwhile. */
  readonly doubt?: PinDoubt;
  /** Unset without a backup policy. */
  readonly backupPolicy?: StoredBackupPolicy;
  /** Unset unless the repository was set after a backup of the volume. */
  readonly foundBackups?: FoundBackups;
  /** Unset if its writers have the default host names. */
  readonly taskHostnames?: TaskHostnames;
}

export interface TaskHostnames {
  /** By service name and slot, such as "shop_db.1". */
  readonly items: Readonly<Record<string, string>>;
}

/** The current copy, if there is one, and the latest ones that it has replaced. */
export interface VolumeCopyRecords {
  readonly items: readonly VolumeCopyRecord[];
}

/** What a copy is. The leader writes the same into a stamp, which is a file beside the copy's data directory. */
export interface VolumeCopyRecord {
  readonly nodeId: string;
  /** Its name on the engine. */
  readonly name: string;
  /**
   * Stays with the data through moves and restores. A volume that is created again gets another. Empty for a volume
   * whose backups began before 0.3.0.
   */
  readonly identity: string;
  /** Grows whenever another copy becomes the current one. It is never less than the time of that change. */
  readonly generation: number;
  /** When it stopped being the current copy. Unset while it is. */
  readonly retiredAtMs?: number;
  /** The ID of the operation that an undo takes back by returning to it, or "adoption". */
  readonly replacedBy?: string;
  /** Its stamp has been written. */
  readonly stamped: boolean;
  /** The latest periods whose writes it lacks because of restores, the oldest first. */
  readonly gaps?: DataGaps;
}

export interface DataGaps {
  readonly items: readonly DataGap[];
}

export interface DataGap {
  readonly fromMs: number;
  readonly untilMs: number;
  /** Set if it lasted from this backup to its restore. Otherwise the data was set aside, and an undo brought it back. */
  readonly snapshotId?: string;
}

/** The latest restore, undo or move back that replaced a volume's data. */
export interface RestoreRecord {
  /** The replaced copies have it as `replaced_by`. */
  readonly operationId: string;
  /** Empty if there are more than eight. They are then those with the same `operation_id`. */
  readonly volumes: readonly string[];
  /** Their number, if they are not named. */
  readonly volumeCount?: number;
  /** False if this volume did not exist before. */
  readonly hadCopy: boolean;
  readonly runs?: RestoreRuns;
  /** Another restore has failed or was cancelled since. An undo then needs `force`. */
  readonly hasLaterAttempt?: boolean;
  /** Set if the node with the replaced data was down: since when. */
  readonly nodeLostAtMs?: number;
  /** Set if it was a part of a stack's restore. */
  readonly stack?: StackRestoreRecord;
}

export interface StackRestoreRecord {
  /** As in StackOperation. */
  readonly id: string;
  readonly volumeCount: number;
  /** The revision that ran on the replaced data, and its digest as in StackBackupPart. */
  readonly revision: number;
  readonly revisionDigest: string;
}

/** The last runs of the stack's one-shot services when a restore replaced the data. */
export interface RestoreRuns {
  readonly completed: readonly CompletedRun[];
  /** The last ones that the restored data includes. */
  readonly restored: readonly CompletedRun[];
  /** The last ones that the replaced data includes. */
  readonly replaced: readonly CompletedRun[];
}

export interface PinDoubt {
  /** When the restored state was saved. */
  readonly sinceMs: number;
  /** What the stamps say against the pin, with the remedy. Empty while the nodes are being asked. */
  readonly conflict: string;
}

/** Limits a container to some nodes. */
export interface NodeRequirement {
  readonly nodeIds: readonly string[];
  /** Completes "the node must …" in error messages. */
  readonly reason: string;
  /** Sentences that end the error if this requirement excluded a node. */
  readonly remedy?: string;
}

/** A fixed IPv4 address on an attachable network. */
export interface FixedAddress {
  readonly networkId: string;
  readonly address: string;
}

export interface PlaceContainerRequest {
  /** Empty if the engine generates it. */
  readonly name: string;
  readonly spec: StandaloneSpec;
  /** In the syntax of services, or of classic Swarm: "node==web-*", "storage!=hdd", "zone==~east". */
  readonly constraints: readonly string[];
  readonly requirements: readonly NodeRequirement[];
  /** Attachable networks that it joins. */
  readonly networkIds: readonly string[];
  readonly addresses: readonly FixedAddress[];
  /** Empty for any. */
  readonly platforms: readonly Platform[];
  readonly logDriver: string;
  readonly volumeDrivers: readonly string[];
  /** Where its volumes were found. */
  readonly foundVolumes: readonly FoundVolume[];
  /** The node that took the call. New volumes go there if possible. */
  readonly entryNodeId: string;
}

export interface FoundVolume {
  readonly name: string;
  readonly nodeIds: readonly string[];
  /** It is known to have no data. If it is also unused, it moves to the container's node. */
  readonly empty: boolean;
}

export interface PlaceContainerResponse {
  readonly container: StandaloneContainer;
  /** Volumes that the caller must move to the container's node, with their former nodes. */
  readonly movedVolumes: readonly VolumePin[];
}

export interface LeaseContainerRequest {
  /** The record's ID. */
  readonly id: string;
  /** Reserves its published ports. */
  readonly start: boolean;
  /** Reserves a new name. */
  readonly name?: string;
  /** Routes these addresses to its node. */
  readonly addresses: readonly FixedAddress[];
}

export type LeaseContainerResponse = Readonly<Record<never, never>>;

export interface SettleContainerRequest {
  /** The record's ID. */
  readonly id: string;
  /** The engine's ID of a container that was just created. */
  readonly containerId?: string;
}

export interface SettleContainerResponse {
  /** Unset if the container no longer exists. */
  readonly container?: StandaloneContainer;
}

export interface AbandonContainerRequest {
  /** The record's ID. */
  readonly id: string;
}

export type AbandonContainerResponse = Readonly<Record<never, never>>;

export interface ListContainersRequest {
  /** Answer from this manager's replica, which may lag. */
  readonly stale?: boolean;
}

export interface ListContainersResponse {
  readonly containers: readonly StandaloneContainer[];
  readonly volumes: readonly VolumePin[];
}

export interface PinVolumeRequest {
  readonly name: string;
  /** Nodes that could take it, the preferred one first. */
  readonly nodeIds: readonly string[];
  /** What the volume will be created with. */
  readonly definition?: VolumeOptions;
}

export interface PinVolumeResponse {
  readonly volume: VolumePin;
}

export interface UnpinVolumesRequest {
  readonly names: readonly string[];
}

export type UnpinVolumesResponse = Readonly<Record<never, never>>;
