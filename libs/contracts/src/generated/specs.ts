// Generated from proto/ by `npm run contracts`. Do not edit.

import type { VolumeBackupPolicies } from './backups.ts';
import type { Routes } from './routes.ts';
import type { Annotations, ContainerFiles, DeviceConfig, DnsConfig, EndpointSpec, HealthConfig, ImageCollection, LogDriver, Mount, NetworkAttachmentConfig, NodeAvailability, NodeRole, Placement, PlacementStrategy, ResourceRequirements, RestartPolicy, SecurityConfig, Ulimit, UpdateConfig } from './types.ts';

/** The container of a task. */
export interface ContainerSpec {
  readonly image: string;
  /** Replaces the image's entrypoint. */
  readonly command: readonly string[];
  /** Replaces the image's command. */
  readonly args: readonly string[];
  /** NAME=value. Templates such as "{{.Task.Slot}}" are expanded for each task here, in the host name and in mounts. */
  readonly env: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  /** If empty, the engine chooses one. */
  readonly hostname: string;
  /** Working directory, an absolute path. Default: the image's. */
  readonly dir: string;
  /** A name or ID, optionally followed by a colon and a group. Default: the image's. */
  readonly user: string;
  /** Supplementary groups. */
  readonly groups: readonly string[];
  readonly tty: boolean;
  readonly openStdin: boolean;
  /** Mount the root file system read-only. */
  readonly readOnly: boolean;
  /** Run an init process as pid 1. Default: the engine's default. */
  readonly init?: boolean;
  /** Name or number. Default: the image's, else SIGTERM. */
  readonly stopSignal: string;
  /** Time from the stop signal until the container is killed. Default: 10000. */
  readonly stopGracePeriodMs?: number;
  readonly health?: HealthConfig;
  readonly mounts: readonly Mount[];
  /** Lines for /etc/hosts: "address name". The address "host-gateway" means the node's address, as its engine knows it. */
  readonly hosts: readonly string[];
  readonly dns?: DnsConfig;
  /** Capabilities such as CAP_NET_ADMIN, with or without the prefix. */
  readonly capabilityAdd: readonly string[];
  readonly capabilityDrop: readonly string[];
  readonly sysctls: Readonly<Record<string, string>>;
  readonly ulimits: readonly Ulimit[];
  /** -1000 to 1000. Higher values make the OOM killer choose the container sooner. */
  readonly oomScoreAdj: number;
  /** Size of /dev/shm. Default: the engine's default of 64 MiB. */
  readonly shmSizeBytes?: number;
  /** Grants all capabilities and devices. Rejected unless the cluster allows privileged services. */
  readonly privileged?: boolean;
  readonly devices?: DeviceConfig;
  readonly security?: SecurityConfig;
  /**
   * For interactive one-off tasks. The container starts once a client has attached through Engines.DialNode, or after
   * 30 seconds. Its standard input closes when that client's does.
   */
  readonly awaitAttach?: boolean;
  /** Secrets and configs, mounted before the container starts. */
  readonly files?: ContainerFiles;
  /**
   * sha256:… of the image that every task runs. The leader sets it if `image` was built or loaded in the cluster. It
   * looks the name up again if `image` or `force_update` changes, or if an update has the name's present ID here. A
   * deploy sends an empty ID, which does the same unless that image was rolled back.
   */
  readonly imageId?: string;
  /** An update without the field keeps it, and one with an empty message removes it. */
  readonly isolation?: Isolation;
}

/** How a container is kept apart from its node. Each setting amounts to root on the node. */
export interface Isolation {
  /** Share the node's PID namespace. */
  readonly hostPid: boolean;
  /** Share the node's IPC namespace. */
  readonly hostIpc: boolean;
  /** An OCI runtime that the node's engine has. Default: the engine's default. */
  readonly runtime: string;
}

/** The template for a service's tasks. Changing it makes existing tasks outdated. */
export interface TaskSpec {
  readonly container: ContainerSpec;
  readonly resources?: ResourceRequirements;
  readonly restart?: RestartPolicy;
  readonly placement?: Placement;
  /** Default: the cluster's default network. */
  readonly networks: readonly NetworkAttachmentConfig[];
  /** Increment this to replace every task although nothing else changed. */
  readonly forceUpdate: number;
  /** Default: the cluster's default log driver, else the engine's. */
  readonly logDriver?: LogDriver;
  /**
   * A worker that cannot reach a manager for this long stops the task, and the managers start no replacement before
   * then. If unset, the task keeps running during a partition.
   */
  readonly fenceAfterMs?: number;
}

export interface ReplicatedMode {
  /** Tasks to keep running. Default: 1. */
  readonly replicas?: number;
}

export type GlobalMode = Readonly<Record<never, never>>;

/** Tasks that run to completion, at most `max_concurrent` at a time. */
export interface ReplicatedJobMode {
  /** The number of tasks that must complete in each run. Default: 1. */
  readonly totalCompletions?: number;
  /** The maximum number of tasks that run at once. Unset or 0 means no limit. */
  readonly maxConcurrent?: number;
}

/** One task runs to completion on every eligible node. */
export type GlobalJobMode = Readonly<Record<never, never>>;

export type ServiceMode =
  | ({ readonly kind: 'replicated' } & ReplicatedMode)
  /** One task on every eligible node. */
  | ({ readonly kind: 'global' } & GlobalMode)
  | ({ readonly kind: 'replicated-job' } & ReplicatedJobMode)
  /** Nodes that become eligible later also run it. */
  | ({ readonly kind: 'global-job' } & GlobalJobMode);

/** What happens when a run is due while another is active. */
export type JobConcurrency =
  /** Both run, up to 10 runs at once. */
  | 'allow'
  /** The new run is skipped. */
  | 'forbid'
  /** The active run is stopped and replaced. */
  | 'replace';

/** The number of finished runs to retain with their tasks, in addition to the latest. */
export interface JobHistory {
  readonly succeeded: number;
  /** Runs that failed or were replaced. */
  readonly failed: number;
}

/** A job's schedule. Creating or updating a scheduled job does not start a run. */
export interface JobSchedule {
  /**
   * Five fields (minute, hour, day of month, month, day of week), or six with seconds first. At a daylight saving
   * change, a skipped fixed time runs right after the gap, and a repeated one runs once. Intervals follow the wall
   * clock.
   */
  readonly cron: string;
  /** A name of the IANA time zone database. Default: UTC. */
  readonly timeZone: string;
  /** Default: forbid. */
  readonly concurrency?: JobConcurrency;
  /** The latest missed run (no leader, or a clock jump) still starts if it is at most this late. Default: 3600000. */
  readonly missedRunWindowMs?: number;
  /** Default: 3 succeeded, 1 failed. */
  readonly history?: JobHistory;
  /** Start no scheduled runs. Runs missed while suspended are not made up. */
  readonly suspend: boolean;
}

export type DependencyCondition =
  /** One of its containers has started. */
  | 'started'
  /** One of its tasks is running, and is healthy if it has a health check. */
  | 'healthy'
  /** All its tasks exited with 0. */
  | 'completed';

export interface Dependency {
  /** A service's name. A request can also give its ID. */
  readonly service: string;
  /** Default: started. */
  readonly condition?: DependencyCondition;
  /**
   * Replace this service's running tasks after an update or a rollback has replaced the other's. Work that runs once is
   * not repeated.
   */
  readonly restart?: boolean;
}

/**
 * Conditions that must be met before a slot gets its first task, and before an update proceeds to more slots. Running
 * tasks and restarts are not affected. Conditions refer to the other service's current spec, so they are not met while
 * it is being updated.
 */
export interface Dependencies {
  readonly services: readonly Dependency[];
}

export type NodeDownAction =
  /** Its tasks are replaced elsewhere, after `delay_ms`. */
  | 'replace'
  /** Its tasks wait for it indefinitely, until an operator's change or the node's removal ends the wait. */
  | 'keep';

/** What happens to a service's tasks on a down node. A node that returns before they are replaced keeps them. */
export interface NodeDownPolicy {
  readonly action: NodeDownAction;
  /** Counted from when the node is marked down. Only for the replace action. Default: 0. */
  readonly delayMs?: number;
}

/** Whether running tasks move to better nodes. */
export type RebalanceMode =
  | 'off'
  /** Only to nodes that joined, recovered or became active in the last hour. */
  | 'on-join'
  | 'continuous';

export interface RebalanceConfig {
  readonly mode: RebalanceMode;
  /** The maximum number of concurrent moves, from 1 to 100. Default: 2. */
  readonly maxMoves?: number;
  /** A moved task is not moved again for this long. Default: 600000. */
  readonly stabilityWindowMs?: number;
}

/**
 * Limits voluntary disruption of a service: preemption, drains with a deadline, and rebalancing. It does not limit
 * changes that a user requests directly.
 */
export interface DisruptionPolicy {
  /** The maximum number of unavailable tasks, including those unavailable for other reasons. Default: no limit. */
  readonly maxUnavailable?: number;
}

/** A Prometheus query for load that a service's replicas share, such as requests per second. */
export interface AutoscaleQuery {
  /** PromQL, sent to the cluster's `prometheus_url`. Several series are summed. */
  readonly query: string;
  /** The target value for each replica. Greater than 0. */
  readonly targetPerReplica: number;
}

/**
 * Scales a replicated service to keep each replica near its targets. At least one target is required, and the one that
 * needs the most replicas wins. Percentages refer to the reservation, or else the limit; one of those must be set. They
 * can exceed 100.
 */
export interface AutoscaleConfig {
  /** Default: 1. */
  readonly minReplicas?: number;
  readonly maxReplicas: number;
  /** Target average CPU usage. */
  readonly cpuPercent?: number;
  /** Target average memory usage, excluding reclaimable page cache. */
  readonly memoryPercent?: number;
  readonly query?: AutoscaleQuery;
  /** Scale up only if every evaluation in this window recommended more replicas. Default: 0. */
  readonly scaleUpCooldownMs?: number;
  /** Scale down only if every evaluation in this window recommended fewer replicas. Default: 300000. */
  readonly scaleDownCooldownMs?: number;
  /** Usage this close to its target causes no change. Default: 10. */
  readonly tolerancePercent?: number;
  /** The interval between samples and evaluations, from 1000 to 60000. Default: 10000. */
  readonly periodMs?: number;
}

/** The desired state of a service. */
export interface ServiceSpec {
  readonly annotations: Annotations;
  readonly task: TaskSpec;
  /** Default: replicated, one replica. */
  readonly mode: ServiceMode;
  readonly update?: UpdateConfig;
  /** Default: the defaults of UpdateConfig, not the values of `update`. A service with routes takes that one's order. */
  readonly rollback?: UpdateConfig;
  readonly endpoint?: EndpointSpec;
  /** Jobs only. If unset, the job runs once for each version of its task spec. */
  readonly schedule?: JobSchedule;
  /** Services that this one depends on. */
  readonly dependsOn?: Dependencies;
  readonly disruption?: DisruptionPolicy;
  /** Default: replace at once. Work that must run once waits five minutes for the node instead, and then fails. */
  readonly onNodeDown?: NodeDownPolicy;
  /** Default: the cluster's. Only replicated services are moved. */
  readonly rebalance?: RebalanceMode;
  /**
   * Replicated services only. The autoscaler then sets `mode.replicas`, and a request that omits that field keeps its
   * value.
   */
  readonly autoscale?: AutoscaleConfig;
  /**
   * Jobs without a schedule only. The service and its tasks are removed this long after the latest run ends.
   * Default: never.
   */
  readonly removeAfterMs?: number;
  /**
   * Backups of the volumes that it mounts. Changing them replaces no task. An update without the field keeps them, and
   * one with an empty list removes them.
   */
  readonly backups?: VolumeBackupPolicies;
  /**
   * Domain names that lead to it. Changing them replaces no task. An update without the field keeps them, and one with
   * an empty list removes them. The label com.skep.routes, if present, sets them.
   */
  readonly routes?: Routes;
  /** For a job that Control.RunOneOff has created: the name of the service that it copies. No request can set it. */
  readonly oneOffOf?: string;
  /**
   * A task never starts while its predecessor may be running, and is not repeated after an unknown outcome. It rules out
   * the restart condition `any`, and makes `none` a service's default. Changing it replaces no task. Default: true if
   * another service awaits its completion, if its schedule forbids overlap, or if its restart condition is `none` and it
   * is no server. A server is no job, and has a port, a route, a dependent that awaits its health, or an `on_node_down`
   * that replaces it.
   */
  readonly runOnce?: boolean;
}

export interface NodeSpec {
  readonly labels: Readonly<Record<string, string>>;
  /** The node's desired role. */
  readonly role: NodeRole;
  readonly availability: NodeAvailability;
  /** Overrides the cluster's settings. */
  readonly imageCollection?: ImageCollection;
  /**
   * For the availability drain: the time that tasks have to move, within their services' disruption policies. Tasks
   * that remain are then stopped. If unset, all stop at once.
   */
  readonly drainDeadlineMs?: number;
}

export interface Ipv6Config {
  /** CIDR with a prefix of 48 to 96. Default: a /64 from the cluster's IPv6 address pools. */
  readonly subnet?: string;
}

export interface NetworkSpec {
  readonly annotations: Annotations;
  /** CIDR. Default: taken from the cluster's address pool. */
  readonly subnet?: string;
  /** The network has no egress. */
  readonly internal: boolean;
  /** Standalone containers can join, on any node. */
  readonly attachable: boolean;
  /** If set, the network is dual-stack. */
  readonly ipv6?: Ipv6Config;
  /** IPv4 in the subnet, the same on every node. Default: the subnet's first. */
  readonly gateway?: string;
  /** The CIDR within the subnet to allocate addresses from. Default: the whole subnet. */
  readonly ipRange?: string;
  /**
   * `mtu`: 576 to 65535; by default the underlay's MTU minus the tunnel overhead. `node-addresses`: the size of each
   * node's block on an attachable network, a power of two from 4 to 256; by default 16. `encrypted`: "true" or empty to
   * send traffic between nodes through WireGuard; by default "false".
   */
  readonly driverOptions: Readonly<Record<string, string>>;
}

/** Names of secrets and configs: 1 to 64 letters, digits, "-", "_" and ".". */
export interface SecretSpec {
  readonly annotations: Annotations;
  /** Base64 (RFC 4648) of 1 to 511,999 bytes. Empty in every response. */
  readonly data: string;
  /**
   * "golang" expands templates in the data for each task, as in environment variables. If unset, the data is used as
   * is.
   */
  readonly templateDriver?: string;
}

export interface ConfigSpec {
  readonly annotations: Annotations;
  /** Base64 (RFC 4648) of 1 to 1,024,000 bytes. Empty in lists, plans and events. */
  readonly data: string;
  /** As in SecretSpec. */
  readonly templateDriver?: string;
}

/** Settings of the whole cluster. */
export interface ClusterSpec {
  readonly annotations: Annotations;
  /** The number of ended tasks to retain for each slot. */
  readonly taskHistoryLimit: number;
  /** The interval between a worker's heartbeats. The leader adds jitter. */
  readonly heartbeatPeriodMs: number;
  /** The time without a heartbeat after which a node is down. */
  readonly nodeDownGraceMs: number;
  /** CIDRs from which networks get their subnets. */
  readonly addressPools: readonly string[];
  /**
   * IPv6 CIDRs, of at most 64 bits, from which networks with IPv6 get a /64 each. A new cluster has a unique local /48
   * of its own (RFC 4193).
   */
  readonly ipv6AddressPools: readonly string[];
  /** The prefix length of IPv4 subnets. */
  readonly subnetPrefixLength: number;
  /** UDP port of the VXLAN between nodes. */
  readonly vxlanPort: number;
  /** How long a node certificate is valid. */
  readonly nodeCertificateValidityMs: number;
  /** Whether services can run privileged containers. Default: false. */
  readonly allowPrivileged?: boolean;
  readonly imageCollection?: ImageCollection;
  /** For tasks without their own log driver. */
  readonly defaultLogDriver?: LogDriver;
  /** For services without their own strategy. Default: spread. */
  readonly placementStrategy?: PlacementStrategy;
  /** Default: off. */
  readonly rebalance?: RebalanceConfig;
  /**
   * The http:// or https:// URL of a Prometheus-compatible server, for autoscaling queries. Without it, services that
   * scale by a query keep their replica count.
   */
  readonly prometheusUrl?: string;
  /** How long after its certificate has expired a node can still renew it. 0 turns that off. Default: 30 days. */
  readonly nodeCertificateGraceMs?: number;
  /** Whether the leader asks the registries once a day if the tags of services have moved. Default: true. */
  readonly checkImages?: boolean;
}
