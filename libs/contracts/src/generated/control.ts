// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { ConfirmUnlockKeyRequest, ConfirmUnlockKeyResponse, GetUnlockKeyRequest, GetUnlockKeyResponse, UpdateAutolockRequest, UpdateAutolockResponse } from './autolock.ts';
import type { Cluster, Config, JoinTokens, Network, Node, Secret, Service, Task } from './objects.ts';
import type { OptionalPrograms } from './programs.ts';
import type { JudgeServicesRequest, JudgeServicesResponse, ServiceState } from './service_state.ts';
import type { ClusterSpec, ConfigSpec, NetworkSpec, NodeSpec, SecretSpec, ServiceSpec } from './specs.ts';
import type { ContainerAttachment, NetworkFinding, NodeAvailability, NodeRole, PlacementReason, PlacementStrategy, Reachability, RegistryCredentials, SystemSummary, TaskState } from './types.ts';
import type { Volume, VolumeSpec } from './volumes.ts';

/** Manages services, tasks, nodes, networks, secrets, configs, volumes and the cluster. */
export interface ControlMethods {
  /** Creates a service. */
  readonly createService: Rpc<'one-one', CreateServiceRequest, CreateServiceResponse>;
  /** Returns one service. */
  readonly getService: Rpc<'one-one', GetServiceRequest, GetServiceResponse>;
  /** Lists services, with their task counts. */
  readonly listServices: Rpc<'one-one', ListServicesRequest, ListServicesResponse>;
  /** Replaces a service's spec. The name and the kind of mode cannot change. */
  readonly updateService: Rpc<'one-one', UpdateServiceRequest, UpdateServiceResponse>;
  /**
   * Restores the spec of a previous version as a new version, keeping the current replica count. FAILED_PRECONDITION if
   * there is no such version; the message lists those that exist.
   */
  readonly rollBackService: Rpc<'one-one', RollBackServiceRequest, RollBackServiceResponse>;
  /** Pauses, resumes, aborts or promotes an update. FAILED_PRECONDITION if its state does not allow that. */
  readonly steerUpdate: Rpc<'one-one', SteerUpdateRequest, SteerUpdateResponse>;
  /** Removes a service and its tasks. */
  readonly removeService: Rpc<'one-one', RemoveServiceRequest, RemoveServiceResponse>;
  /** The leader's verdict on changes of services. Call it until none is progressing. Callers: viewers. */
  readonly judgeServices: Rpc<'one-one', JudgeServicesRequest, JudgeServicesResponse>;
  /**
   * Starts a run of a job now, even if it is suspended. The schedule's concurrency policy applies to an active run, or
   * forbid if there is no schedule. FAILED_PRECONDITION if the policy forbids another run. A one-shot service that has
   * completed or failed runs again through a forced update.
   */
  readonly runJob: Rpc<'one-one', RunJobRequest, RunJobResponse>;
  /**
   * Creates a job that runs one command with the image, environment, files, networks and volumes of a service's running
   * version. Its container starts once the caller has attached through Engines.DialNode, and is never restarted. The
   * caller removes the job, or else the leader does, 10 minutes after its end. Callers: operators.
   */
  readonly runOneOff: Rpc<'one-one', RunOneOffRequest, RunOneOffResponse>;
  /** Returns one node. */
  readonly getNode: Rpc<'one-one', GetNodeRequest, GetNodeResponse>;
  /** Lists nodes. */
  readonly listNodes: Rpc<'one-one', ListNodesRequest, ListNodesResponse>;
  /** Changes a node's labels and availability. */
  readonly updateNode: Rpc<'one-one', UpdateNodeRequest, UpdateNodeResponse>;
  /**
   * Starts, renews or ends the evacuation of a node before its reboot. To start one, the node must have reported a boot
   * ID: FAILED_PRECONDITION otherwise.
   */
  readonly evacuateNode: Rpc<'one-one', EvacuateNodeRequest, EvacuateNodeResponse>;
  /** Gives a node the manager role. Its next certificate has that role, which lets its manager process join. */
  readonly promoteNode: Rpc<'one-one', PromoteNodeRequest, PromoteNodeResponse>;
  /**
   * Removes a node from the Raft configuration and makes it a worker. FAILED_PRECONDITION if it is the last voter, or
   * if the remaining reachable voters would not be a majority. ABORTED if it was the leader and has just transferred
   * leadership: retry. A retry also completes an interrupted demotion.
   */
  readonly demoteNode: Rpc<'one-one', DemoteNodeRequest, DemoteNodeResponse>;
  /**
   * Removes a node that is down. Its tasks are replaced, and its certificate is rejected from then on. `force` also
   * removes a node that is up, and first demotes a manager as DemoteNode does.
   */
  readonly removeNode: Rpc<'one-one', RemoveNodeRequest, RemoveNodeResponse>;
  /** Returns one task. */
  readonly getTask: Rpc<'one-one', GetTaskRequest, GetTaskResponse>;
  /** Lists tasks. */
  readonly listTasks: Rpc<'one-one', ListTasksRequest, ListTasksResponse>;
  /** Explains why a task is pending, or why it is on its node, based on the current state of the cluster. */
  readonly explainTask: Rpc<'one-one', ExplainTaskRequest, ExplainTaskResponse>;
  /**
   * Dry run: applies hypothetical changes to a copy of the store, and returns what the managers would do. Assumes that
   * tasks start and stop successfully. Changes nothing.
   */
  readonly planChanges: Rpc<'one-one', PlanChangesRequest, PlanChangesResponse>;
  /** Creates a network. INVALID_ARGUMENT if the subnet overlaps another network or a node's route. */
  readonly createNetwork: Rpc<'one-one', CreateNetworkRequest, CreateNetworkResponse>;
  /** Changes a network's labels. FAILED_PRECONDITION if anything else differs. */
  readonly updateNetwork: Rpc<'one-one', UpdateNetworkRequest, UpdateNetworkResponse>;
  /** Removes a network. FAILED_PRECONDITION if it is the default network, or a service or container uses it. */
  readonly removeNetwork: Rpc<'one-one', RemoveNetworkRequest, RemoveNetworkResponse>;
  /**
   * Adds a network to a service's spec, which replaces its tasks. Or immediately connects a standalone container to an
   * attachable network.
   */
  readonly connectNetwork: Rpc<'one-one', ConnectNetworkRequest, ConnectNetworkResponse>;
  /** Reverses ConnectNetwork. */
  readonly disconnectNetwork: Rpc<'one-one', DisconnectNetworkRequest, DisconnectNetworkResponse>;
  /**
   * Asks all connected nodes to check their networking and probe each other at the same time. Takes about
   * `duration_ms`, and at most three times that. With encryption it first waits up to 8 s for missing tunnels. Runs on
   * the leader.
   */
  readonly diagnoseNetwork: Rpc<'one-one', DiagnoseNetworkRequest, DiagnoseNetworkResponse>;
  /**
   * Makes nodes rotate their keys for encrypted networks now, without packet loss. They also do so every 12 hours. Runs
   * on the leader.
   */
  readonly rotateNetworkKeys: Rpc<'one-one', RotateNetworkKeysRequest, RotateNetworkKeysResponse>;
  /** Returns one network. */
  readonly getNetwork: Rpc<'one-one', GetNetworkRequest, GetNetworkResponse>;
  /** Lists networks. */
  readonly listNetworks: Rpc<'one-one', ListNetworksRequest, ListNetworksResponse>;
  /** Creates a secret. Only the containers of services that use it get its data; no response includes it. */
  readonly createSecret: Rpc<'one-one', CreateSecretRequest, CreateSecretResponse>;
  /** Returns one secret, without its data. */
  readonly getSecret: Rpc<'one-one', GetSecretRequest, GetSecretResponse>;
  /** Lists secrets, without their data. */
  readonly listSecrets: Rpc<'one-one', ListSecretsRequest, ListSecretsResponse>;
  /** Changes a secret's labels. FAILED_PRECONDITION if data is given and differs. */
  readonly updateSecret: Rpc<'one-one', UpdateSecretRequest, UpdateSecretResponse>;
  /** Removes a secret. FAILED_PRECONDITION if a service uses it. */
  readonly removeSecret: Rpc<'one-one', RemoveSecretRequest, RemoveSecretResponse>;
  /** Creates a config. Configs work like secrets, except that GetConfig returns the data. */
  readonly createConfig: Rpc<'one-one', CreateConfigRequest, CreateConfigResponse>;
  /** Returns one config, with its data. */
  readonly getConfig: Rpc<'one-one', GetConfigRequest, GetConfigResponse>;
  /** Lists configs, without their data. */
  readonly listConfigs: Rpc<'one-one', ListConfigsRequest, ListConfigsResponse>;
  /** Changes a config's labels. */
  readonly updateConfig: Rpc<'one-one', UpdateConfigRequest, UpdateConfigResponse>;
  /** Removes a config. FAILED_PRECONDITION if a service uses it. */
  readonly removeConfig: Rpc<'one-one', RemoveConfigRequest, RemoveConfigResponse>;
  /** Creates a cluster volume, and returns before the plugin has provisioned it. */
  readonly createVolume: Rpc<'one-one', CreateVolumeRequest, CreateVolumeResponse>;
  /** Returns one volume. */
  readonly getVolume: Rpc<'one-one', GetVolumeRequest, GetVolumeResponse>;
  /** Lists volumes. */
  readonly listVolumes: Rpc<'one-one', ListVolumesRequest, ListVolumesResponse>;
  /** Changes a volume's labels and availability. FAILED_PRECONDITION if anything else differs. */
  readonly updateVolume: Rpc<'one-one', UpdateVolumeRequest, UpdateVolumeResponse>;
  /**
   * Detaches a volume from all nodes and deletes it with its data. FAILED_PRECONDITION if a service or task uses it.
   * `force` instead removes the object at once, even if it is in use, and leaves the plugin's storage as it is.
   */
  readonly removeVolume: Rpc<'one-one', RemoveVolumeRequest, RemoveVolumeResponse>;
  /** Returns the cluster object, without its private key and join tokens. */
  readonly getCluster: Rpc<'one-one', GetClusterRequest, GetClusterResponse>;
  /**
   * Replaces the cluster's settings. The name and the VXLAN port cannot change. New address pools and prefix lengths
   * apply only to networks created afterwards.
   */
  readonly updateCluster: Rpc<'one-one', UpdateClusterRequest, UpdateClusterResponse>;
  /** Returns the join tokens and the managers' addresses. */
  readonly getJoinTokens: Rpc<'one-one', GetJoinTokensRequest, GetJoinTokensResponse>;
  /**
   * Starts one rebalancing of all services, except those whose own mode is off, whatever the cluster's mode. Returns
   * immediately. The request stays on the cluster object until no task has a better node.
   */
  readonly rebalanceCluster: Rpc<'one-one', RebalanceClusterRequest, RebalanceClusterResponse>;
  /** Replaces one role's join token. The old token stops working at once. Nodes that have joined are not affected. */
  readonly rotateJoinToken: Rpc<'one-one', RotateJoinTokenRequest, RotateJoinTokenResponse>;
  /**
   * Turns autolock on or off, or rotates the unlock key. A new key is pending until ConfirmUnlockKey.
   * FAILED_PRECONDITION for a rotation while autolock is off, or if a manager's version has no autolock.
   */
  readonly updateAutolock: Rpc<'one-one', UpdateAutolockRequest, UpdateAutolockResponse>;
  /** Returns the newest unlock key. */
  readonly getUnlockKey: Rpc<'one-one', GetUnlockKeyRequest, GetUnlockKeyResponse>;
  /** Puts the pending key into effect. Call it once the key is stored. FAILED_PRECONDITION if it is not the newest key. */
  readonly confirmUnlockKey: Rpc<'one-one', ConfirmUnlockKeyRequest, ConfirmUnlockKeyResponse>;
  /**
   * Starts to replace the root certificate. `root_ca.rotation` of the cluster is set until that has finished.
   * FAILED_PRECONDITION during another rotation.
   */
  readonly rotateRoot: Rpc<'one-one', RotateRootRequest, RotateRootResponse>;
  /**
   * Streams changes as they are committed, from now or from `since_version`. The first response has no events. It gives
   * the version from which the stream is complete, so the caller can then list without missing anything. Any response
   * without events means that nothing else matched up to its version. To resume on any manager without gaps or
   * duplicates, pass the version of the last response.
   *
   * OUT_OF_RANGE if the changes after `since_version` are no longer retained, if the caller falls too far behind, or if
   * that version does not exist yet. To recover, watch from now, wait for the first response, and list again.
   */
  readonly watch: Rpc<'one-stream', WatchRequest, WatchResponse>;
  /** Returns this manager's own status. Works without a leader. */
  readonly getManagerStatus: Rpc<'one-one', GetManagerStatusRequest, GetManagerStatusResponse>;
  /**
   * Streams the whole store at one log index, including keys, in the form that Recovery.RestoreCluster accepts: a
   * header, data, and an end marker. Includes every write acknowledged before the call, unless `stale` is set.
   */
  readonly backUpCluster: Rpc<'one-stream', BackUpClusterRequest, BackUpClusterResponse>;
}

/** Recovery operations on one manager and its disk. Served only on the manager's local socket. */
export interface RecoveryMethods {
  /** Returns what this manager knows about its cluster. Works without a quorum. */
  readonly getRecoveryStatus: Rpc<'one-one', GetRecoveryStatusRequest, GetRecoveryStatusResponse>;
  /**
   * Restarts this manager as the only voter, with its log and store. All other members are dropped and must rejoin.
   * FAILED_PRECONDITION if there is a leader.
   */
  readonly forceNewCluster: Rpc<'one-one', ForceNewClusterRequest, ForceNewClusterResponse>;
  /**
   * Adds this manager to the cluster again. It keeps its identity, sets its Raft directory aside, and copies the log
   * from the leader. Nothing is moved until a leader has agreed.
   */
  readonly rejoinCluster: Rpc<'one-one', RejoinClusterRequest, RejoinClusterResponse>;
  /**
   * Restores a backup on a manager that is not in a cluster, and makes it the only member. The first message is the
   * header.
   */
  readonly restoreCluster: Rpc<'stream-one', RestoreClusterRequest, RestoreClusterResponse>;
  /**
   * Rotates the key that encrypts this manager's log and snapshots, and takes a snapshot, without interrupting the
   * manager. An earlier key is deleted when the last file that needs it is compacted. FAILED_PRECONDITION if the
   * manager is not active in a cluster, or during a recovery or another rotation.
   */
  readonly rotateDataKey: Rpc<'one-one', RotateDataKeyRequest, RotateDataKeyResponse>;
}

/** Marks a response that may be out of date. */
export interface StaleRead {
  /** The answering manager's last applied log index. */
  readonly appliedIndex: number;
  /** The answering manager's node. */
  readonly nodeId: string;
}

export interface CreateServiceRequest {
  readonly spec: ServiceSpec;
  /** Stored with the service. */
  readonly registryCredentials?: RegistryCredentials;
  /** The request fails with ABORTED if the store has changed since this index, which PlanChanges returns. */
  readonly checkIndex?: number;
  readonly restore?: ServiceRestore;
  /** Other services of the same file. They may write to the same volumes. Unset if the spec comes from no file. */
  readonly deployedWith?: ServiceNames;
}

export interface ServiceNames {
  readonly items: readonly string[];
}

/**
 * Marks a spec as one that the service had before, as in the rollback of a stack. It is applied as a rollback, and its
 * image is not looked up again.
 */
export interface ServiceRestore {
  /** The service counts as completed at this spec, and starts no task for it. */
  readonly skipRun: boolean;
}

export interface CreateServiceResponse {
  readonly service: Service;
  /** Unset if there are none. */
  readonly warnings?: ServiceWarnings;
}

/** What may surprise the user about a service that was accepted, such as how its volumes are placed. */
export interface ServiceWarnings {
  readonly items: readonly string[];
}

export interface GetServiceRequest {
  readonly reference: string;
  readonly stale?: boolean;
}

export interface GetServiceResponse {
  readonly service: Service;
  readonly status: ServiceStatus;
  readonly staleRead?: StaleRead;
  /** The version to roll back to. After a failed update, it is the one that an abort restores. Unset if there is none. */
  readonly rollbackVersion?: number;
  /** Why the last update or rollback failed, as in "due to …". Unset if it did not fail. */
  readonly updateFailure?: string;
  /** The version that an abort of an unfinished update restores. Unset if there is none. */
  readonly abortVersion?: number;
}

/** Task counts of a service. */
export interface ServiceStatus {
  readonly serviceId: string;
  /** Tasks whose observed and desired states are both running. */
  readonly runningTasks: number;
  /** For a job, the completions that its latest run needs. */
  readonly desiredTasks: number;
  /** For a job or a completed one-shot service, the number of completed tasks. Unset for other services. */
  readonly completedTasks?: number;
  /** A scheduled job's next run, by the answering manager's clock. Unset if there is none or the job is suspended. */
  readonly nextRunAtMs?: number;
  /** The number of running tasks with the current spec. Set while an update or rollback is unfinished. */
  readonly updatedTasks?: number;
  /** Set if a one-shot service or a job without a schedule has run to completion with its current spec. */
  readonly completed?: boolean;
  /** Set if ListServices was asked for it. */
  readonly state?: ServiceState;
  /** Set if `spec.run_once` is true, or is true by default. */
  readonly runsOnce?: boolean;
  /** Those of `running_tasks` that may have ended unnoticed, because their node's worker is stopped. Unset if none. */
  readonly unknownTasks?: number;
}

export interface ListServicesRequest {
  /** Matches any of these references. Empty matches all. */
  readonly references: readonly string[];
  /** Matches objects that have all of these labels. */
  readonly labels: Readonly<Record<string, string>>;
  /** 1 to 1000; 0 means 1000. */
  readonly pageSize: number;
  /** From the previous response. Empty for the first page. */
  readonly pageToken: string;
  readonly stale?: boolean;
  /** Leave `statuses` empty, which makes a long list faster. */
  readonly withoutStatuses?: boolean;
  /** Add `state` to each status. */
  readonly withStates?: boolean;
}

export interface ListServicesResponse {
  readonly services: readonly Service[];
  /** In the same order as the services. */
  readonly statuses: readonly ServiceStatus[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
  readonly staleRead?: StaleRead;
}

export interface UpdateServiceRequest {
  readonly serviceId: string;
  readonly versionIndex: number;
  readonly spec: ServiceSpec;
  /** Replaces the stored credentials. If unset, they are kept as long as the image is from the same registry. */
  readonly registryCredentials?: RegistryCredentials;
  /** As in CreateServiceRequest. */
  readonly checkIndex?: number;
  /** Remove the status of a completed update or rollback, as Docker Swarm does with every change. */
  readonly clearFinishedUpdate?: boolean;
  readonly restore?: ServiceRestore;
  /**
   * Runs a failed one-shot service or a failed job without a schedule again, as a forced update does. Also resumes an
   * update that was paused because it waited too long for a dependency. Default: neither.
   */
  readonly retry?: FailureRetry;
  /** As in CreateServiceRequest. */
  readonly deployedWith?: ServiceNames;
}

/** When an update tries again what has failed. */
export type FailureRetry =
  /** Whatever else the request changes. */
  | 'always'
  /** Only if the request's spec is the current one. */
  | 'if-unchanged';

export interface UpdateServiceResponse {
  /** Without its previous versions, which GetService returns. */
  readonly service: Service;
  /** Unset if there are none. */
  readonly warnings?: ServiceWarnings;
}

export interface RollBackServiceRequest {
  readonly reference: string;
  /** Default: the latest version that reached all tasks and differs from the current one. */
  readonly toVersion?: number;
}

export interface RollBackServiceResponse {
  readonly service: Service;
  readonly warnings?: ServiceWarnings;
}

export type UpdateSteering =
  /** Update no more slots. Running tasks stay as they are. */
  | 'pause'
  /** Continue a paused update or rollback, and reset its failure count. */
  | 'resume'
  /** Roll back to the previous version. */
  | 'abort'
  /** Continue past the canaries. */
  | 'promote';

export interface SteerUpdateRequest {
  readonly reference: string;
  readonly steering: UpdateSteering;
}

export interface SteerUpdateResponse {
  readonly service: Service;
  readonly warnings?: ServiceWarnings;
}

export interface RemoveServiceRequest {
  readonly reference: string;
  /**
   * Keep it until its stack's release has succeeded. It is removed at once if it has never started, or if no release is
   * being applied.
   */
  readonly retire?: boolean;
}

export interface RemoveServiceResponse {
  readonly serviceId: string;
  /** It is kept for now. */
  readonly retiring?: boolean;
}

export interface RunOneOffRequest {
  /** The service to copy. */
  readonly reference: string;
  /** Default: the service's. One empty word clears the image's. */
  readonly entrypoint: readonly string[];
  /** Default: the service's command, unless `entrypoint` is set. */
  readonly args: readonly string[];
  /** NAME=value, in addition to the service's. */
  readonly env: readonly string[];
  /** Default: the service's. */
  readonly user: string;
  /** The working directory. Default: the service's. */
  readonly dir: string;
  readonly tty: boolean;
  /** Default: the service's. */
  readonly stopSignal: string;
}

export interface RunOneOffResponse {
  /** The job. */
  readonly service: Service;
}

export interface RunJobRequest {
  readonly reference: string;
}

export interface RunJobResponse {
  readonly service: Service;
  /** Number of the run that was started. For a one-shot service, its new spec version. */
  readonly iteration: number;
}

export interface GetNodeRequest {
  /** "self" refers to the answering manager's node. */
  readonly reference: string;
  readonly stale?: boolean;
}

export interface GetNodeResponse {
  readonly node: Node;
  readonly staleRead?: StaleRead;
  /** Conflicts between the node and the cluster, such as a route that overlaps a network's subnet. At most 20. */
  readonly warnings: readonly string[];
}

export interface ListNodesRequest {
  readonly pageSize: number;
  readonly pageToken: string;
  readonly stale?: boolean;
}

export interface ListNodesResponse {
  readonly nodes: readonly Node[];
  readonly nextPageToken: string;
  /** The answering manager's node. */
  readonly selfNodeId: string;
  readonly staleRead?: StaleRead;
}

export interface UpdateNodeRequest {
  readonly nodeId: string;
  readonly versionIndex: number;
  readonly spec: NodeSpec;
}

export interface UpdateNodeResponse {
  readonly node: Node;
}

export interface PromoteNodeRequest {
  readonly reference: string;
}

export interface PromoteNodeResponse {
  readonly node: Node;
}

export interface EvacuateNodeRequest {
  readonly reference: string;
  /** How long from now the evacuation lasts if the node does not reboot. At most 24 hours. 0 ends it. */
  readonly durationMs: number;
}

export interface EvacuateNodeResponse {
  readonly node: Node;
}

export interface DemoteNodeRequest {
  readonly reference: string;
}

export interface DemoteNodeResponse {
  readonly node: Node;
}

export interface RemoveNodeRequest {
  readonly reference: string;
  readonly force: boolean;
}

export interface RemoveNodeResponse {
  readonly nodeId: string;
  /** Unset if there are none. */
  readonly imageLosses?: ImageLosses;
  /** Names the work that runs once, and may still be running on the node. Unset if there is none. */
  readonly warnings?: ServiceWarnings;
}

export interface ImageLosses {
  readonly items: readonly ImageLoss[];
}

/** A service's built, pushed or loaded image that none of the remaining nodes is known to have. */
export interface ImageLoss {
  readonly serviceId: string;
  readonly image: string;
  /** A warning for the user. */
  readonly message: string;
}

export interface GetTaskRequest {
  /** The task's ID or an ID prefix. Tasks have no names. */
  readonly reference: string;
  readonly stale?: boolean;
}

export interface GetTaskResponse {
  readonly task: Task;
  readonly staleRead?: StaleRead;
}

export interface ListTasksRequest {
  /** Matches any of these references. Empty matches all. */
  readonly services: readonly string[];
  readonly nodes: readonly string[];
  /** Matches any of these. Empty matches all. A stranded task counts as SHUTDOWN. */
  readonly desiredStates: readonly TaskState[];
  readonly pageSize: number;
  readonly pageToken: string;
  readonly stale?: boolean;
}

export interface ListTasksResponse {
  readonly tasks: readonly Task[];
  readonly nextPageToken: string;
  readonly staleRead?: StaleRead;
}

export interface ExplainTaskRequest {
  /** The task's ID or an ID prefix. */
  readonly reference: string;
  readonly stale?: boolean;
}

/** The scheduler's evaluation of one node for a task. */
export interface NodeVerdict {
  readonly nodeId: string;
  /** Whether the task can run there. Its current node is evaluated as if the task were not on it. */
  readonly fits: boolean;
  /** The reason, as in PlacementReason. Both fields are empty if the task fits. */
  readonly code: string;
  readonly reason: string;
  /**
   * The service's weighted recent failures on the node. Nodes are ranked by this, then by the sum of affinities, then
   * by the strategy.
   */
  readonly failures: number;
  readonly affinity: number;
  /** The number of this service's tasks, and of all tasks, that should run on the node, excluding this one. */
  readonly copies: number;
  readonly tasks: number;
  /** The larger of the node's reserved CPU and memory fractions, in thousandths. */
  readonly reservedPermille: number;
}

export interface ExplainTaskResponse {
  readonly task: Task;
  /** One sentence. */
  readonly summary: string;
  /** The number of nodes in the cluster. */
  readonly nodeCount: number;
  /** The reasons why nodes were rejected, most common first. */
  readonly reasons: readonly PlacementReason[];
  /** Best first, followed by nodes that do not fit. At most 100, always including the task's own node. */
  readonly nodes: readonly NodeVerdict[];
  readonly strategy: PlacementStrategy;
  readonly staleRead?: StaleRead;
  /** The revision of its stack that the task belongs to. Unset if no kept revision has its spec. */
  readonly revision?: number;
}

/** A desired service. It is updated if one has this name, and created otherwise. */
export interface ServiceWanted {
  readonly spec: ServiceSpec;
  /** As in UpdateServiceRequest. */
  readonly retry?: FailureRetry;
  /** As in UpdateServiceRequest. */
  readonly restore?: ServiceRestore;
}

export interface ServiceRemoval {
  readonly reference: string;
}

export interface ServiceScaling {
  readonly reference: string;
  /** For a replicated job, the completions in each run. */
  readonly replicas: number;
}

export interface NodeAvailabilityChange {
  readonly reference: string;
  readonly availability: NodeAvailability;
}

/** The sudden failure of a node. */
export interface NodeLoss {
  readonly reference: string;
}

/** A desired network. An existing one is left unchanged. */
export interface NetworkWanted {
  readonly spec: NetworkSpec;
}

/**
 * A desired secret. It is created if none has this name; otherwise its labels are updated. Plans ignore the data, so it
 * can be omitted.
 */
export interface SecretWanted {
  readonly spec: SecretSpec;
}

/** A desired config, handled like SecretWanted. */
export interface ConfigWanted {
  readonly spec: ConfigSpec;
}

/**
 * A desired volume. It is created if none has this name; otherwise its labels and availability are updated.
 * Provisioning is assumed to succeed.
 */
export interface VolumeWanted {
  readonly spec: VolumeSpec;
}

/** A rebalancing, as by RebalanceCluster. */
export type RebalancingWanted = Readonly<Record<never, never>>;

export type HypotheticalChange =
  | ({ readonly kind: 'service' } & ServiceWanted)
  | ({ readonly kind: 'service-removal' } & ServiceRemoval)
  | ({ readonly kind: 'service-scaling' } & ServiceScaling)
  | ({ readonly kind: 'node-availability' } & NodeAvailabilityChange)
  | ({ readonly kind: 'node-loss' } & NodeLoss)
  | ({ readonly kind: 'network' } & NetworkWanted)
  | ({ readonly kind: 'rebalancing' } & RebalancingWanted)
  | ({ readonly kind: 'secret' } & SecretWanted)
  | ({ readonly kind: 'config' } & ConfigWanted)
  | ({ readonly kind: 'volume' } & VolumeWanted);

export interface PlanChangesRequest {
  /** Applied together. At most 1,000. */
  readonly changes: readonly HypotheticalChange[];
  /** The request fails with ABORTED if the store has changed since this index. */
  readonly checkIndex?: number;
  /**
   * Skips the changes that would be refused and lists them in `refusals`, instead of failing at the first. The request
   * may then have 10,000 changes.
   */
  readonly listRefusals?: boolean;
  /** Validates the changes without simulating their effect on tasks. */
  readonly validateOnly?: boolean;
  /** The changes are a deploy of this stack, and have every service of its file. Its other services have left the file. */
  readonly deployedStack?: string;
  /** The deploy first stops this Docker Compose project, so its containers do not count as writers of the volumes. */
  readonly replacedProject?: string;
}

/** A planned action. */
export type PlannedDeed =
  | 'create'
  /** For a task: it is replaced on the same node. */
  | 'update'
  | 'remove'
  /** For a task: its slot moves to another node. */
  | 'move'
  /** For a task: it stops and is not replaced. */
  | 'stop'
  /** For a task: it stays pending, because no node fits. */
  | 'wait'
  /** For a service: only its tasks change. */
  | 'affect';

/** The planned action for one slot of a service, or for one node of a global service. */
export interface PlannedTask {
  readonly deed: PlannedDeed;
  /** 0 for a global service. */
  readonly slot: number;
  /** The task's current node. Empty if there is no task or it is pending. */
  readonly fromNodeId: string;
  /** The planned node. Empty if the task would stop or stay pending. */
  readonly toNodeId: string;
  /** The task that would stop, if any. */
  readonly taskId: string;
  /** A human-readable reason, such as why no node fits. */
  readonly reason: string;
  /** Set if the task would wait. */
  readonly obstacle?: PlannedObstacle;
}

/** Why a planned task would wait. */
export interface PlannedObstacle {
  /** The causes in words, as in "insufficient memory on 1 node". */
  readonly text: string;
  /** The local volume that keeps it on its current node, if that is the cause. */
  readonly volume?: string;
}

export interface PlannedField {
  /** The field's path in the spec: task.container.image. */
  readonly path: string;
  /** As text. Empty if the field is unset. Long values are cut to the part in which they begin to differ. */
  readonly before: string;
  readonly after: string;
}

export interface PlannedFields {
  readonly items: readonly PlannedField[];
}

export interface PlannedService {
  /** Empty if the service does not exist yet. */
  readonly serviceId: string;
  readonly name: string;
  readonly deed: PlannedDeed;
  /** The changes to the spec. At most 100. */
  readonly fields: readonly PlannedField[];
  /** Ordered by slot, then node. At most 1,000; `task_count` is the total. */
  readonly tasks: readonly PlannedTask[];
  readonly taskCount: number;
  /** The number of tasks that would be replaced, on the same node or another. Unset if there are none. */
  readonly restartCount?: number;
  /** Set if the service has failed, and would be tried again. */
  readonly retried?: boolean;
  /**
   * Set if the change would leave the service's routes without a task, give it another volume, add a writer to a
   * volume, or reduce a volume's backups.
   */
  readonly warning?: string;
  /**
   * `fields` for people: each path is a key of the Compose file, such as environment.LEVEL. A list has only its removed
   * and added items, and a text of several lines only the changed ones. A new service has its image, ports, routes,
   * volumes and backup policies. Unset if there are none.
   */
  readonly fileKeys?: PlannedFields;
  /** For people: who writes to its volumes at the same time. Unset if it writes to none, or is removed. */
  readonly sharing?: string;
}

/** A network, node, secret or config that would be created or updated. */
export interface PlannedObject {
  /** Empty if the object does not exist yet. */
  readonly id: string;
  /** For a node, its host name. */
  readonly name: string;
  /** Create or update. */
  readonly deed: PlannedDeed;
  /** As in PlannedService. */
  readonly fields: readonly PlannedField[];
}

/** Nothing would change if all lists are empty and `incomplete` is false. */
export interface PlanChangesResponse {
  /** The store version that the plan is based on. */
  readonly versionIndex: number;
  /** The services that would change, ordered by name. */
  readonly services: readonly PlannedService[];
  /** The number of slots that would newly be left without a node. */
  readonly waitingTasks: number;
  /** The plan reached its time limit before the cluster converged. */
  readonly incomplete: boolean;
  /** Ordered by name, as are the nodes. */
  readonly networks: readonly PlannedObject[];
  readonly nodes: readonly PlannedObject[];
  readonly secrets: readonly PlannedObject[];
  readonly configs: readonly PlannedObject[];
  readonly volumes: readonly PlannedObject[];
  /** Set if the request had `list_refusals`. */
  readonly refusals?: PlanRefusals;
  /**
   * With `deployed_stack`: what the whole deploy does to volumes, backups and waits. Each names its service, whose
   * `warning` has it too. The writes of a deploy that has its stack's lease do not repeat these.
   */
  readonly volumeWarnings?: ServiceWarnings;
  /**
   * With `deployed_stack`: the warnings that describe how the file's services are set up, and not what this deploy
   * does. Each names its service. `volume_warnings` and the deploy's writes may have the same sentences.
   */
  readonly standingWarnings?: ServiceWarnings;
  /** For the loss of nodes. Unset if there are none. */
  readonly imageLosses?: ImageLosses;
}

export interface PlanRefusals {
  readonly items: readonly PlanRefusal[];
}

/** A change that the API would refuse. */
export interface PlanRefusal {
  /** The position of the change in the request, from 0. */
  readonly changeIndex: number;
  readonly message: string;
  /** A client reports it like input that its own validation has refused. */
  readonly usageError?: boolean;
}

export interface GetNetworkRequest {
  readonly reference: string;
  readonly stale?: boolean;
}

export interface GetNetworkResponse {
  readonly network: Network;
  readonly staleRead?: StaleRead;
  readonly use: NetworkUse;
}

/** A network's members and address usage. */
export interface NetworkUse {
  /** Names of the services that use it. */
  readonly services: readonly string[];
  /** The number of its tasks that have not ended. */
  readonly tasks: number;
  readonly containers: readonly NodeContainer[];
  /** The number of addresses available to tasks, virtual IPs and node blocks, and the number in use. */
  readonly addresses: number;
  readonly addressesUsed: number;
  /** Current or imminent problems, such as an overlapping route or a nearly full subnet. */
  readonly warnings: readonly string[];
}

/** A standalone container and its node. */
export interface NodeContainer {
  readonly nodeId: string;
  readonly attachment: ContainerAttachment;
}

export interface CreateNetworkRequest {
  readonly spec: NetworkSpec;
  /**
   * Name an attachable network "skep-ID" on the engines, like any other, because they already have a network of its
   * name, such as Swarm's. The cluster's Docker API still knows it by its own name.
   */
  readonly privateEngineName?: boolean;
}

export interface CreateNetworkResponse {
  readonly network: Network;
}

export interface UpdateNetworkRequest {
  readonly networkId: string;
  readonly versionIndex: number;
  readonly spec: NetworkSpec;
}

export interface UpdateNetworkResponse {
  readonly network: Network;
}

export interface RemoveNetworkRequest {
  readonly reference: string;
  /** Do not count tasks on down nodes that are to stop. Their nodes may never report that they have. */
  readonly ignoreLostTasks?: boolean;
}

export interface RemoveNetworkResponse {
  readonly networkId: string;
}

export interface ConnectNetworkRequest {
  /** The network's reference. */
  readonly network: string;
  /** A service's reference. With `node`, the ID or name of a container on that node. */
  readonly target: string;
  /** A node's reference; empty for a service. */
  readonly node: string;
  /** Additional DNS names on the network. */
  readonly aliases: readonly string[];
}

export interface ConnectNetworkResponse {
  /** Unset for a container. */
  readonly service?: Service;
}

export interface DisconnectNetworkRequest {
  readonly network: string;
  /** As in ConnectNetworkRequest. */
  readonly target: string;
  readonly node: string;
}

export interface DisconnectNetworkResponse {
  /** Unset for a container. */
  readonly service?: Service;
}

export interface RotateNetworkKeysRequest {
  /** Node references. Empty means all nodes. */
  readonly nodes: readonly string[];
}

export interface RotateNetworkKeysResponse {
  readonly nodes: readonly NodeKeyRotation[];
}

export interface NodeKeyRotation {
  readonly nodeId: string;
  /** Why the node cannot rotate its key. Empty on success. */
  readonly error: string;
}

export interface DiagnoseNetworkRequest {
  /** 500 to 30000; 0 means 3000. */
  readonly durationMs: number;
  /** Node references. Empty means all nodes. */
  readonly nodes: readonly string[];
  /** Also check each node's engine, tools, kernel, disks and certificates. */
  readonly systemChecks?: boolean;
}

export interface DiagnoseNetworkResponse {
  readonly nodes: readonly NodeDiagnosis[];
  readonly paths: readonly PathDiagnosis[];
  /** Errors first. Empty if nothing is wrong. */
  readonly findings: readonly NetworkFinding[];
}

export interface NodeDiagnosis {
  readonly nodeId: string;
  readonly hostname: string;
  /** The node's advertised address. */
  readonly address: string;
  /** False when the node has no session or did not answer in time. */
  readonly answered: boolean;
  /** How far the node's clock is ahead of the leader's, corrected by half the round-trip time. */
  readonly clockAheadMs: number;
  /** This and the following fields are as in NetworkProbeReport. They are empty or 0 if the node did not answer. */
  readonly rulesDigest: string;
  readonly wantedRulesDigest: string;
  readonly underlayMtuBytes: number;
  /** Unset unless the node made the system checks. Nodes and managers that predate them ignore the request for them. */
  readonly system?: SystemSummary;
  /** Unset unless the node looked for them. */
  readonly optionalPrograms?: OptionalPrograms;
}

/** The tunnel path from one node to another. */
export interface PathDiagnosis {
  readonly fromNodeId: string;
  readonly toNodeId: string;
  /** Whether small probes arrived. */
  readonly smallPackets: boolean;
  readonly largePackets: boolean;
  /** Whether a TCP connection transferred data in both directions. */
  readonly tcp: boolean;
  /** The shortest round-trip time in microseconds, or 0 if there was no reply. */
  readonly roundTripUs: number;
  /** The time since the last WireGuard handshake, or -1 if there was none. Unset without ClusterEncryption. */
  readonly handshakeAgeMs?: number;
}

export interface ListNetworksRequest {
  readonly pageSize: number;
  readonly pageToken: string;
  readonly stale?: boolean;
}

export interface ListNetworksResponse {
  readonly networks: readonly Network[];
  readonly nextPageToken: string;
  readonly staleRead?: StaleRead;
}

export interface CreateSecretRequest {
  readonly spec: SecretSpec;
}

export interface CreateSecretResponse {
  readonly secret: Secret;
}

export interface GetSecretRequest {
  readonly reference: string;
  readonly stale?: boolean;
}

export interface GetSecretResponse {
  readonly secret: Secret;
  readonly staleRead?: StaleRead;
  /** Names of the services that use it. */
  readonly services: readonly string[];
}

export interface ListSecretsRequest {
  readonly pageSize: number;
  readonly pageToken: string;
  readonly stale?: boolean;
}

export interface ListSecretsResponse {
  readonly secrets: readonly Secret[];
  readonly nextPageToken: string;
  readonly staleRead?: StaleRead;
}

export interface UpdateSecretRequest {
  readonly secretId: string;
  readonly versionIndex: number;
  /** The data can be omitted. */
  readonly spec: SecretSpec;
}

export interface UpdateSecretResponse {
  readonly secret: Secret;
}

export interface RemoveSecretRequest {
  readonly reference: string;
}

export interface RemoveSecretResponse {
  readonly secretId: string;
}

export interface CreateConfigRequest {
  readonly spec: ConfigSpec;
}

export interface CreateConfigResponse {
  readonly config: Config;
}

export interface GetConfigRequest {
  readonly reference: string;
  readonly stale?: boolean;
}

export interface GetConfigResponse {
  readonly config: Config;
  readonly staleRead?: StaleRead;
  /** Names of the services that use it. */
  readonly services: readonly string[];
}

export interface ListConfigsRequest {
  readonly pageSize: number;
  readonly pageToken: string;
  readonly stale?: boolean;
}

export interface ListConfigsResponse {
  readonly configs: readonly Config[];
  readonly nextPageToken: string;
  readonly staleRead?: StaleRead;
}

export interface UpdateConfigRequest {
  readonly configId: string;
  readonly versionIndex: number;
  /** The data can be omitted. */
  readonly spec: ConfigSpec;
}

export interface UpdateConfigResponse {
  readonly config: Config;
}

export interface RemoveConfigRequest {
  readonly reference: string;
}

export interface RemoveConfigResponse {
  readonly configId: string;
}

export interface CreateVolumeRequest {
  readonly spec: VolumeSpec;
}

export interface CreateVolumeResponse {
  readonly volume: Volume;
}

export interface GetVolumeRequest {
  readonly reference: string;
  readonly stale?: boolean;
}

export interface GetVolumeResponse {
  readonly volume: Volume;
  /** The services that name it and the tasks that use it: "service web", "task ID of service web". */
  readonly users: readonly string[];
  readonly staleRead?: StaleRead;
}

export interface ListVolumesRequest {
  readonly pageSize: number;
  readonly pageToken: string;
  readonly stale?: boolean;
}

export interface ListVolumesResponse {
  readonly volumes: readonly Volume[];
  readonly nextPageToken: string;
  readonly staleRead?: StaleRead;
}

export interface UpdateVolumeRequest {
  readonly volumeId: string;
  readonly versionIndex: number;
  readonly spec: VolumeSpec;
}

export interface UpdateVolumeResponse {
  readonly volume: Volume;
}

export interface RemoveVolumeRequest {
  readonly reference: string;
  readonly force: boolean;
}

export interface RemoveVolumeResponse {
  readonly volumeId: string;
}

export interface GetClusterRequest {
  readonly stale?: boolean;
}

export interface GetClusterResponse {
  readonly cluster: Cluster;
  readonly staleRead?: StaleRead;
  readonly addressPools: AddressPoolUse;
}

/** Usage of the cluster's address pools. */
export interface AddressPoolUse {
  /** The number of subnets still available, and the total before subtracting networks and nodes' routes. */
  readonly subnetsFree: number;
  readonly subnets: number;
  /** Node routes that overlap a pool: "10.0.0.0/16 of node web-1 (eth1)". */
  readonly obstacles: readonly string[];
  readonly warnings: readonly string[];
}

export interface UpdateClusterRequest {
  readonly versionIndex: number;
  readonly spec: ClusterSpec;
  /**
   * Starts to turn the encryption of all traffic between nodes on or off; see ClusterEncryption. Unset leaves it as it
   * is. FAILED_PRECONDITION, with their names, if it is to be turned on and nodes are down or cannot take part.
   */
  readonly encrypt?: boolean;
}

export interface UpdateClusterResponse {
  /** Redacted as in GetCluster. */
  readonly cluster: Cluster;
}

export type RebalanceClusterRequest = Readonly<Record<never, never>>;

export interface RebalanceClusterResponse {
  /** Redacted as in GetCluster. */
  readonly cluster: Cluster;
}

export type GetJoinTokensRequest = Readonly<Record<never, never>>;

export interface GetJoinTokensResponse {
  readonly tokens: JoinTokens;
  /** host:port of the managers, for the join command. */
  readonly managerAddresses: readonly string[];
}

export type RotateRootRequest = Readonly<Record<never, never>>;

export interface RotateRootResponse {
  readonly cluster: Cluster;
}

export interface RotateJoinTokenRequest {
  readonly role: NodeRole;
}

export interface RotateJoinTokenResponse {
  /** The tokens of both roles. */
  readonly tokens: JoinTokens;
}

export type ObjectKind =
  | 'node'
  | 'service'
  | 'task'
  | 'network'
  | 'cluster'
  | 'secret'
  | 'config'
  | 'volume';

export type ChangeAction =
  | 'created'
  | 'updated'
  | 'removed';

/** An object of any kind, without the cluster's private key and tokens, or the data of secrets and configs. */
export type AnyObject =
  | ({ readonly kind: 'node' } & NodeObject)
  | ({ readonly kind: 'service' } & ServiceObject)
  | ({ readonly kind: 'task' } & TaskObject)
  | ({ readonly kind: 'network' } & NetworkObject)
  | ({ readonly kind: 'cluster' } & ClusterObject)
  | ({ readonly kind: 'secret' } & SecretObject)
  | ({ readonly kind: 'config' } & ConfigObject)
  | ({ readonly kind: 'volume' } & VolumeObject);

export interface NodeObject {
  readonly object: Node;
}

export interface ServiceObject {
  readonly object: Service;
}

export interface TaskObject {
  readonly object: Task;
}

export interface NetworkObject {
  readonly object: Network;
}

export interface ClusterObject {
  readonly object: Cluster;
}

export interface SecretObject {
  readonly object: Secret;
}

export interface ConfigObject {
  readonly object: Config;
}

export interface VolumeObject {
  readonly object: Volume;
}

/**
 * Selects the changes to watch. An update that makes an object stop matching, such as the removal of a label, is sent
 * one last time.
 */
export interface WatchRequest {
  /** Matches any of these. Empty matches all. */
  readonly kinds: readonly ObjectKind[];
  /** If set, matches only objects with one of these IDs. */
  readonly ids: readonly string[];
  /** If set, matches only this service and its tasks. */
  readonly serviceId: string;
  /**
   * If set, matches only objects with one of these names, case-insensitively. A node's name is its host name, and a
   * task's is its service's.
   */
  readonly names: readonly string[];
  /** Matches only objects with all of these labels. A task has its container's labels. */
  readonly labels: Readonly<Record<string, string>>;
  /** If set, matches only this node and its tasks. */
  readonly nodeId: string;
  /** Start with the changes after this version. Default: start now. */
  readonly sinceVersion?: number;
  /** Without since_version: start with the archived changes made at or after this time. */
  readonly sinceAtMs?: number;
  /** With since_at_ms: at most this many past events, the newest. Default: all. */
  readonly tail?: number;
}

export interface WatchEvent {
  readonly action: ChangeAction;
  /** The object after the change, or its last state if it was removed. */
  readonly object: AnyObject;
}

export interface WatchResponse {
  /** The matching changes of one transaction. */
  readonly events: readonly WatchEvent[];
  /** The transaction's log index. It increases with each transaction, and never decreases. */
  readonly versionIndex: number;
  /**
   * The transaction is too large for one response, and continues in the next. If the stream ends before the last part,
   * resume from the previous version.
   */
  readonly continues?: boolean;
  /**
   * In the first response to a request with since_at_ms: the time from which no change is missing. It is later than
   * since_at_ms when the retained changes do not reach back that far.
   */
  readonly completeSinceAtMs?: number;
  /** When the transaction was made. Absent without events. */
  readonly atMs?: number;
  /** Why the past events may be incomplete, such as an unavailable external archive. */
  readonly warning?: string;
  /** For a request with since_at_ms, in one response without events: all past events have been sent. */
  readonly replayEnded?: boolean;
}

export type GetManagerStatusRequest = Readonly<Record<never, never>>;

export interface RaftMemberStatus {
  readonly raftId: string;
  readonly nodeId: string;
  readonly address: string;
  /** False for a learner, which receives the log but does not vote yet. */
  readonly voter: boolean;
  /** As seen by this manager. */
  readonly reachability: Reachability;
  /** The highest feature level that it supports. */
  readonly featureLevel: number;
}

export interface GetManagerStatusResponse {
  readonly nodeId: string;
  readonly raftId: string;
  /** follower, pre-candidate, candidate or leader. */
  readonly role: string;
  /** Empty when there is none. */
  readonly leaderRaftId: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly members: readonly RaftMemberStatus[];
  /** Product version of this manager. */
  readonly version: string;
  /** The highest feature level that this manager supports. The level in use is in the cluster object. */
  readonly featureLevel: number;
}

export interface BackUpClusterRequest {
  /** Back up this manager's own state without a leader. It may lack the latest writes. */
  readonly stale?: boolean;
}

export interface BackupHeader {
  readonly clusterId: string;
  readonly clusterName: string;
  /** The backup's log index and its term. */
  readonly appliedIndex: number;
  readonly term: number;
  readonly takenAtMs: number;
  /** The node that took the backup, and its product version. */
  readonly nodeId: string;
  readonly version: string;
  /** Copied from the request. If true, the latest writes may be missing. */
  readonly stale: boolean;
}

export interface BackupData {
  /** At most 256 KiB. */
  readonly data: Uint8Array;
}

/** The end marker. A backup without it is truncated. */
export interface BackupEnd {
  readonly sizeBytes: number;
  /** SHA-256 of all data. */
  readonly digest: Uint8Array;
}

export type BackUpClusterResponse =
  | ({ readonly kind: 'header' } & BackupHeader)
  | ({ readonly kind: 'data' } & BackupData)
  | ({ readonly kind: 'end' } & BackupEnd);

export type GetRecoveryStatusRequest = Readonly<Record<never, never>>;

export interface RecoveryMember {
  readonly nodeId: string;
  /** Empty when it is not known. */
  readonly hostname: string;
  /** host:port. */
  readonly address: string;
  readonly voter: boolean;
  /** As seen by this manager. */
  readonly reachable: boolean;
}

export interface GetRecoveryStatusResponse {
  /** Empty when the machine belongs to no cluster. */
  readonly nodeId: string;
  readonly clusterId: string;
  /** host:port of the leader; empty when there is none. */
  readonly leaderAddress: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly members: readonly RecoveryMember[];
  /** Why this manager is inactive, such as a damaged log (with file and offset) or its removal. Empty if it is active. */
  readonly refusal: string;
}

export type ForceNewClusterRequest = Readonly<Record<never, never>>;

export interface ForceNewClusterResponse {
  readonly raftId: string;
  /** The members that were dropped. */
  readonly dropped: readonly RecoveryMember[];
  /** The number of log entries that were kept without proof that they were committed. */
  readonly unconfirmedEntries: number;
  /** The new path of the old Raft directory. */
  readonly setAsidePath: string;
}

export interface RejoinClusterRequest {
  /** host:port of other managers. Default: the last known addresses. */
  readonly managerAddresses: readonly string[];
}

export interface RejoinClusterResponse {
  readonly raftId: string;
  /** The new path of the old Raft directory. Empty if there was none. */
  readonly setAsidePath: string;
}

export interface RestoreHeader {
  /** host or host:port at which other nodes reach this one. If empty, it is detected on a machine with one address. */
  readonly advertiseAddress: string;
  /** host:port to listen on. Default: 0.0.0.0:2377. */
  readonly listenAddress: string;
  readonly backup: BackupHeader;
}

export type RestoreClusterRequest =
  | ({ readonly kind: 'header' } & RestoreHeader)
  | ({ readonly kind: 'data' } & BackupData)
  | ({ readonly kind: 'end' } & BackupEnd);

export interface RestoreClusterResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  /** host:port, including detected values. */
  readonly advertiseAddress: string;
  /** The backed-up cluster's managers, which are now workers. */
  readonly formerManagerIds: readonly string[];
}

export type RotateDataKeyRequest = Readonly<Record<never, never>>;

export interface RotateDataKeyResponse {
  /** The manager's node. */
  readonly nodeId: string;
  /** A fingerprint of the new key: 8 bytes in hexadecimal, as skep-inspect shows it. */
  readonly keyCheck: string;
  /** Names of the files that still use an earlier key. Later snapshots replace them. */
  readonly filesWithEarlierKeys: readonly string[];
}
