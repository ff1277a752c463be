// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { OpenTunnel } from './engines.ts';
import type { ResolveImageResponse } from './images.ts';
import type { Task } from './objects.ts';
import type { OptionalPrograms } from './programs.ts';
import type { ProxyAcknowledgement, ProxyCredentialsChange, Routing, RoutingChange } from './routing.ts';
import type { TrafficReport } from './traffic.ts';
import type { AddressBlock, ContainerAttachment, EndpointMode, ImageCollection, Ipv6Subnet, LogDriver, NetworkFinding, NodeDescription, NodeEncryption, NodeRole, PlannedStop, Platform, PortProtocol, ProxyProtocol, RegistryCredentials, SessionAffinity, SystemSummary, TaskStatus, VolumeOptions } from './types.ts';
import type { MachineUsage } from './usage.ts';
import type { NodeVolumes, VolumeOrder, VolumeOrderResult } from './volumes.ts';

/** Serves workers' sessions. */
export interface DispatcherMethods {
  /**
   * One node's session with the leader. PERMISSION_DENIED with the trailer `skep-node-removed` tells the node to stop
   * its tasks. No other refusal does.
   */
  readonly session: Rpc<'stream-stream', SessionRequest, SessionResponse>;
}

export type SessionRequest =
  | ({ readonly kind: 'register' } & Register)
  | ({ readonly kind: 'heartbeat' } & Heartbeat)
  | ({ readonly kind: 'task-statuses' } & TaskStatusBatch)
  | ({ readonly kind: 'network-acknowledgement' } & NetworkAcknowledgement)
  | ({ readonly kind: 'description-changed' } & DescriptionChanged)
  | ({ readonly kind: 'container-attachments' } & ContainerAttachmentReport)
  | ({ readonly kind: 'node-answer' } & NodeAnswer)
  | ({ readonly kind: 'resource-usage' } & ResourceUsageReport)
  | ({ readonly kind: 'proxy-acknowledgement' } & ProxyAcknowledgement);

/** A task's resource usage since its previous sample. */
export interface TaskUsage {
  readonly taskId: string;
  /** Average CPU usage, in billionths of a core. */
  readonly nanoCpus: number;
  /** Current memory usage, excluding reclaimable page cache. */
  readonly memoryBytes: number;
  /** Averages over all interfaces but loopback. Unset if unknown, as for a task on the host's network. */
  readonly receivedBytesPerSecond?: number;
  readonly sentBytesPerSecond?: number;
  /** The sample answers `usage_period_ms`. Otherwise it answers `measured_services`, and is for the autoscaler. */
  readonly forStats?: boolean;
}

/**
 * Samples of running tasks, sent once in each period, at most 1,000 in a message. They are never stored, so a new
 * leader waits for the next ones.
 */
export interface ResourceUsageReport {
  readonly usages: readonly TaskUsage[];
  /** Sent once in each `usage_period_ms`, also by a node without tasks. */
  readonly machine?: MachineUsage;
  /** Sent by a node whose proxy runs: every second while it has requests, and otherwise every 5 s. */
  readonly traffic?: TrafficReport;
}

/** First message of a session. */
export interface Register {
  readonly description: NodeDescription;
  /** The node's address on the cluster network, for the VXLAN between nodes and for published ports. */
  readonly advertiseAddress: string;
  /** The IPv6 address of the same interface, for published ports. Unset if it has none. */
  readonly ipv6Address?: string;
  /**
   * The assignments cached from an earlier session, so that any leader can send only what is missing. Unset if unknown,
   * or if there are more than 10,000 tasks.
   */
  readonly heldAssignments?: HeldAssignments;
  /** The network state cached from an earlier session. Unset if there is none. */
  readonly heldNetworkState?: HeldNetworkState;
  /** The secrets and configs cached from an earlier session. Unset if there are none. */
  readonly heldFiles?: HeldFiles;
}

export interface HeldFiles {
  /** At most 10 000. */
  readonly fileIds: readonly string[];
}

/**
 * Digests of a cached network state. A message's digest is the first 16 bytes of the SHA-256 of its encoding, with
 * fields in number order. A list's digest is the XOR of its items' digests.
 */
export interface HeldNetworkState {
  readonly peersDigest: Uint8Array;
  /** At most 10 000. */
  readonly networks: readonly HeldNetwork[];
  readonly portsDigest: Uint8Array;
  /** The XOR of the digests of all members of its Routing. Unset if it has none. */
  readonly routingDigest?: Uint8Array;
}

export interface HeldNetwork {
  readonly networkId: string;
  /** The digest of its NodeNetwork. */
  readonly digest: Uint8Array;
}

export interface HeldAssignments {
  /** Includes ended tasks that are still assigned. */
  readonly tasks: readonly HeldTask[];
  /** The latest `as_of_index` of the previous session. */
  readonly asOfIndex: number;
}

export interface HeldTask {
  readonly taskId: string;
  /** The version of the task that was received. */
  readonly versionIndex: number;
}

/** Shows that the node is alive, as any message does, and requests a HeartbeatAcknowledgement. */
export type Heartbeat = Readonly<Record<never, never>>;

/** Ignored if the task belongs to another node, or if its state would go backwards. */
export interface TaskStatusUpdate {
  readonly taskId: string;
  readonly status: TaskStatus;
}

/** The latest status of each changed task, or of all tasks right after `registered`. At most 10,000 in a batch. */
export interface TaskStatusBatch {
  readonly updates: readonly TaskStatusUpdate[];
}

/** The node has applied this version of the network state to its kernel. */
export interface NetworkAcknowledgement {
  readonly version: number;
}

/** The node's description changed, for example its resources, engine version or engine labels. */
export interface DescriptionChanged {
  readonly description: NodeDescription;
}

/**
 * All of the node's standalone containers on cluster networks, at most 1,000. Sent right after `registered` if there
 * are any, and on every change.
 */
export interface ContainerAttachmentReport {
  readonly attachments: readonly ContainerAttachment[];
}

export type SessionResponse =
  | ({ readonly kind: 'redirect' } & Redirect)
  | ({ readonly kind: 'registered' } & Registered)
  | ({ readonly kind: 'heartbeat-acknowledgement' } & HeartbeatAcknowledgement)
  | ({ readonly kind: 'assignment-set' } & AssignmentSet)
  | ({ readonly kind: 'assignment-change' } & AssignmentChange)
  | ({ readonly kind: 'network-state' } & NetworkState)
  | ({ readonly kind: 'managers-changed' } & ManagersChanged)
  | ({ readonly kind: 'node-directives' } & NodeDirectives)
  | ({ readonly kind: 'node-question' } & NodeQuestion)
  | ({ readonly kind: 'network-change' } & NetworkChange)
  | ({ readonly kind: 'node-files' } & NodeFiles)
  | ({ readonly kind: 'proxy-credentials-change' } & ProxyCredentialsChange);

/** This manager is not the leader. */
export interface Redirect {
  /** host:port of the leader. Empty if there is none. */
  readonly leaderAddress: string;
}

export interface Registered {
  /** Used only in logs. */
  readonly sessionId: string;
  /** Send the first heartbeat within this time. */
  readonly heartbeatPeriodMs: number;
  readonly nodeId: string;
  /** host:port of every manager. */
  readonly managerAddresses: readonly string[];
}

/** One for each heartbeat, in order. */
export interface HeartbeatAcknowledgement {
  /** Time until the next heartbeat: the cluster's period with jitter, lengthened in clusters of thousands of nodes. */
  readonly heartbeatPeriodMs: number;
  /** The node's assignments are up to date as of this log index. Unset while changes are in flight. */
  readonly asOfIndex?: number;
  /** How long beyond the heartbeat period the worker waits for a silent leader. Default: 3 s. */
  readonly patienceMs?: number;
}

export interface ManagersChanged {
  /** host:port of every manager. Replaces the previous list. */
  readonly managerAddresses: readonly string[];
}

/**
 * Settings that the node needs in addition to its tasks. Each message replaces the previous one, arrives before the
 * assignments that need it, and is never written to disk.
 */
export interface NodeDirectives {
  /** Registry credentials of the services that have a task still to be prepared, or an image to pull, on this node. */
  readonly credentials: readonly ServiceCredentials[];
  /** Images that a service with a task on this node would need for a rollback. */
  readonly keptImages: readonly string[];
  /** With all defaults resolved. */
  readonly imageCollection: ImageCollection;
  /** For tasks without their own. Default: the engine's. */
  readonly defaultLogDriver?: LogDriver;
  /** Services with a task on this node that are autoscaled by CPU or memory. */
  readonly measuredServices: readonly MeasuredService[];
  /**
   * Whether the node should run a manager process. It stays MANAGER during a demotion, while the node is still a Raft
   * member. If unset, the node changes nothing.
   */
  readonly role?: NodeRole;
  /** Cluster volumes attached to the node. Unset if there are none. */
  readonly volumes?: NodeVolumes;
  /** The cluster's images for the names of tasks still to be prepared on this node. Unset if it knows none of them. */
  readonly poolImages?: PoolImages;
  /** During a root rotation: the worker must renew its certificate unless it already reports this `root_digest`. */
  readonly rootDigest?: string;
  /** How often to report the usage of all running tasks. If unset, only `measured_services` are reported. */
  readonly usagePeriodMs?: number;
  /** Images to pull before an update replaces this node's tasks. Unset if there are none. */
  readonly prepulls?: PrepullOrders;
  /** What the cluster knows about the local volumes of tasks still to be prepared on this node. Unset if nothing. */
  readonly knownVolumes?: KnownVolumes;
  /** Confirms that the `planned_stop` of the node's description is stored. */
  readonly plannedStop?: PlannedStop;
  /** Those of `kept_images` that have a digest and that only a rollback needs. Unset if there are none. */
  readonly formerImages?: FormerImages;
  /** Unset if there are none. */
  readonly endingServices?: EndingServices;
}

/**
 * Services other than jobs that run once, such as migrations. If one exits while an engine with
 * live-restore is away, the node waits for its exit code.
 */
export interface EndingServices {
  readonly serviceIds: readonly string[];
}

export interface FormerImages {
  readonly items: readonly FormerImage[];
}

/** A node whose disk is too full may remove this image, once its registry has confirmed that it still has it. */
export interface FormerImage {
  readonly image: string;
  /** Sent only while the node reports a disk that is filling or full. Never written to disk. */
  readonly credentials?: RegistryCredentials;
}

export interface KnownVolumes {
  /** Ordered by name. */
  readonly items: readonly KnownVolume[];
}

/** See VolumePin. */
export interface KnownVolume {
  readonly name: string;
  /** The node has had the volume's data. If the volume is gone, its tasks are rejected. */
  readonly mustExist: boolean;
  /** What to create the volume with, if a mount has no driver options of its own. */
  readonly definition?: VolumeOptions;
}

export interface PrepullOrders {
  readonly items: readonly PrepullOrder[];
}

/** An order to pull a service's new image while its old tasks still run. The update need not be waiting for it. */
export interface PrepullOrder {
  /** The old task whose status reports on the pull. */
  readonly taskId: string;
  readonly serviceId: string;
  readonly image: string;
  /** When the update started or was last resumed. A new value orders a new attempt, unless one is under way. */
  readonly orderedAtMs: number;
  /** See ContainerSpec. */
  readonly imageId?: string;
  /** The old task's image, if the new one's platforms are unknown. The pull fails if only the old one fits the node. */
  readonly formerImage?: string;
}

export interface PoolImages {
  readonly items: readonly PoolImage[];
}

/** See ImageName. */
export interface PoolImage {
  readonly name: string;
  readonly imageId: string;
  readonly inRegistry: boolean;
}

/**
 * The contents of the secrets and configs of tasks that have yet to start on this node. Arrives before the assignments
 * that need them, and is never written to disk. Sent only to nodes that report `takes_files`.
 */
export interface NodeFiles {
  /** IDs of all files that the node should keep. It discards the others. */
  readonly fileIds: readonly string[];
  /** Contents that the node does not have yet. Large sets span several messages. */
  readonly contents: readonly FileContent[];
}

export interface FileContent {
  /** The ID of the secret or config. */
  readonly id: string;
  /** Base64. */
  readonly data: string;
  /** Whether to expand templates in it. */
  readonly template?: boolean;
}

export interface MeasuredService {
  readonly serviceId: string;
  /** The sampling period. */
  readonly periodMs: number;
}

export interface ServiceCredentials {
  readonly serviceId: string;
  readonly credentials: RegistryCredentials;
}

/** All of the node's tasks. Containers of any other task are stopped and removed. */
export interface AssignmentSet {
  /** Ordered by ID. Ended tasks, and their containers, remain while they are in the task history. */
  readonly tasks: readonly Task[];
  /** Identifies the resulting state. The next change names it in `applies_to`. */
  readonly resultsIn: number;
  /** The log index that this reflects. */
  readonly asOfIndex?: number;
  /** The set continues in the next message, and takes effect only when complete. */
  readonly continues?: boolean;
  /** Unset if every task has its spec. */
  readonly specSources?: SpecSources;
}

/** Tasks that are sent with an empty spec, because the worker already has theirs. */
export interface SpecSources {
  /**
   * From the ID of such a task to the ID of a task with the same spec. That task is earlier in the same message, or the
   * worker holds it from an earlier one. It can be the task itself.
   */
  readonly taskIds: Readonly<Record<string, string>>;
}

/** An incremental change. A worker whose state is not `applies_to` ends the session and registers again. */
export interface AssignmentChange {
  /** 0 refers to the state that the worker registered with. */
  readonly appliesTo: number;
  /** As in AssignmentSet. */
  readonly resultsIn: number;
  /** New tasks, and tasks whose desired state, earliest start, networks or ports changed. */
  readonly updated: readonly Task[];
  /** Tasks to stop, and whose containers to remove. */
  readonly removedTaskIds: readonly string[];
  /** As in AssignmentSet. */
  readonly asOfIndex?: number;
  /** As in AssignmentSet. */
  readonly specSources?: SpecSources;
}

/** The full desired state of this node's data plane. Versions increase within a session. */
export interface NetworkState {
  /** Starts at 1. The node acknowledges it once it is applied to the kernel. */
  readonly version: number;
  /** The UDP port, the same on every node. */
  readonly vxlanPort: number;
  /** This node's mesh index; 0 while it has none. */
  readonly meshIndex: number;
  /** Every other node that has a mesh index and an address. */
  readonly peers: readonly NetworkPeer[];
  /** Networks with a task on this node, and attachable networks on which it has an address block. */
  readonly networks: readonly NodeNetwork[];
  /** Ports published on every node. */
  readonly ports: readonly PublishedPort[];
  /** Unset while the proxy is disabled. */
  readonly routing?: Routing;
  /** The stage of ClusterEncryption. Unset while there is none. */
  readonly encryptionStage?: number;
}

/**
 * An incremental change to the last network state sent in this session. A worker with another version ends the session
 * and registers again. Lists are ordered as in the full state.
 */
export interface NetworkChange {
  /** The base version, followed by the resulting one. 0 refers to the state that the worker registered with. */
  readonly appliesTo: number;
  readonly version: number;
  /** The current values. */
  readonly vxlanPort: number;
  readonly meshIndex: number;
  /** New and changed peers. */
  readonly updatedPeers: readonly NetworkPeer[];
  /** Node IDs. */
  readonly removedPeerIds: readonly string[];
  /** Complete networks: new ones, and those where more than endpoints and services changed. */
  readonly networks: readonly NodeNetwork[];
  /** Networks where only endpoints and services changed. */
  readonly changedNetworks: readonly NodeNetworkChange[];
  /** Networks that no longer apply to this node. */
  readonly removedNetworkIds: readonly string[];
  /** Services whose published ports are replaced by those in `ports`. */
  readonly portServiceIds: readonly string[];
  readonly ports: readonly PublishedPort[];
  /** Unset if the resulting state has no routing. */
  readonly routing?: RoutingChange;
  /** The stage of ClusterEncryption. Unset while there is none. */
  readonly encryptionStage?: number;
}

/** Changes to a network's endpoints and services. Updated items are sent in full. */
export interface NodeNetworkChange {
  readonly networkId: string;
  readonly updatedEndpoints: readonly NetworkEndpoint[];
  /** Tasks that are no longer endpoints. */
  readonly removedTaskIds: readonly string[];
  readonly updatedServices: readonly NetworkService[];
  readonly removedServiceIds: readonly string[];
}

export interface NetworkPeer {
  readonly nodeId: string;
  /** Starts at 1. The node's mesh address is derived from it. */
  readonly meshIndex: number;
  /** Underlay IPv4. */
  readonly address: string;
  /** The IPv6 address of the same interface. Unset if it has none. */
  readonly ipv6Address?: string;
  /** As reported by the node, if it has. */
  readonly encryption?: NodeEncryption;
  /** The node's MTU, if it has reported one. */
  readonly underlayMtuBytes?: number;
}

export interface NodeNetwork {
  readonly networkId: string;
  readonly name: string;
  /** The real name of an attachable network, if it has dots. `name` is then a substitute without dots. */
  readonly dottedName?: string;
  /** VXLAN network identifier. */
  readonly vni: number;
  /** CIDR. */
  readonly subnet: string;
  /** The same address on every node. */
  readonly gateway: string;
  /** The network has no egress. */
  readonly internal: boolean;
  /** Endpoints on all nodes, ordered by task ID. */
  readonly endpoints: readonly NetworkEndpoint[];
  /** Ordered by ID. */
  readonly services: readonly NetworkService[];
  /** Default: IPv4 only. */
  readonly ipv6?: Ipv6Subnet;
  /** Standalone containers can join. */
  readonly attachable: boolean;
  /** The blocks of all nodes, including this one. Each block's addresses are routed to its node. */
  readonly addressBlocks: readonly AddressBlock[];
  /** Standalone containers, for DNS. */
  readonly containers: readonly NetworkContainer[];
  /** 0 means the underlay's MTU minus the tunnel overhead. */
  readonly mtuBytes: number;
  /** Traffic between nodes must go through WireGuard. */
  readonly encrypted?: boolean;
  /** The engine calls it "skep-ID" even if it is attachable. */
  readonly privateEngineName?: boolean;
}

/** A standalone container. */
export interface NetworkContainer {
  readonly nodeId: string;
  readonly address: string;
  /** Its own name first, then its aliases and its short ID. */
  readonly names: readonly string[];
  /** Unset unless the network has IPv6. */
  readonly ipv6Address?: string;
}

/** A task's endpoint on a network, listed from before it starts until it ends. */
export interface NetworkEndpoint {
  readonly taskId: string;
  readonly nodeId: string;
  readonly address: string;
  /** Unset unless the network has IPv6. */
  readonly ipv6Address?: string;
  readonly names?: EndpointNames;
}

/** The DNS names of one task. */
export interface EndpointNames {
  /** The task's service. */
  readonly serviceId: string;
  /**
   * First "web.1" for slot 1, or "web.NODEID" for a task of a global service. Then the host name from the spec, with
   * templates expanded, and from the container's start its short ID, which is the engine's default host name.
   */
  readonly names: readonly string[];
  /** The container is starting or running, healthy or not, on a node that is not down. Default: false. */
  readonly started?: boolean;
}

/** Load-balancing weights and session affinity. */
export interface Balancing {
  readonly sessionAffinity: SessionAffinity;
  /** One weight for each backend, in order, from 0 to 10,000 and not all 0. Empty means equal weights. */
  readonly weights: readonly number[];
}

/** A service's port, for SRV records. */
export interface ServicePort {
  /** Empty for an unnamed port. */
  readonly name: string;
  readonly protocol: PortProtocol;
  /** The port the container listens on. */
  readonly targetPort: number;
}

/** A service as seen on one network. */
export interface NetworkService {
  readonly serviceId: string;
  readonly name: string;
  /** Additional DNS names on this network. An alias that several services share resolves to all of them. */
  readonly aliases: readonly string[];
  readonly mode: EndpointMode;
  /** Empty in mode dnsrr. */
  readonly virtualIp: string;
  /** Addresses of the running replicas, ordered by task ID. */
  readonly backends: readonly string[];
  /** Default: equal weights. */
  readonly balancing?: Balancing;
  /** Further data for DNS names. Unset if the name and aliases are all. */
  readonly naming?: ServiceNaming;
  /** Unset unless the network has IPv6. */
  readonly ipv6?: ServiceIpv6;
}

/** A service's IPv6 addresses. */
export interface ServiceIpv6 {
  /** Empty in mode dnsrr. */
  readonly virtualIp: string;
  /** Addresses of the same replicas, in the same order. */
  readonly backends: readonly string[];
}

export interface ServiceNaming {
  /** The service's stack, if any. Within the stack, the name without "STACK_" also resolves. */
  readonly stack: string;
  readonly ports: readonly ServicePort[];
  /** In lower case. It resolves only if nothing else has that name, in the cluster or outside it. */
  readonly containerName?: string;
  /** As in Service. */
  readonly privateContainerName?: boolean;
}

export interface PublishedPort {
  readonly protocol: PortProtocol;
  /** The port on the nodes. */
  readonly publishedPort: number;
  /** The port the container listens on. */
  readonly targetPort: number;
  readonly serviceId: string;
  /** Running replicas, ordered by task ID. */
  readonly backends: readonly PublishedBackend[];
  /** Default: equal weights. */
  readonly balancing?: Balancing;
  /** If set, the port is open only on this address. */
  readonly hostAddress?: string;
  /** If set, the port is open only on this interface's addresses. */
  readonly hostInterface?: string;
  /** Default: none. */
  readonly proxyProtocol?: ProxyProtocol;
  /** Down nodes whose replicas have been told to stop. Connections to them are reset. */
  readonly lostNodes?: LostNodes;
  /**
   * The port of a standalone container, whose record ID stands for the service and the task. The container's own node
   * leaves the port to its engine.
   */
  readonly standalone?: boolean;
  /** While it has a backend, the port is open even on a node where another program listened on it first. */
  readonly takesOver?: boolean;
}

export interface LostNodes {
  readonly nodeIds: readonly string[];
}

export interface PublishedBackend {
  readonly taskId: string;
  readonly nodeId: string;
  /** Whether the task is on a dual-stack network, and so reachable over IPv6. */
  readonly hasIpv6?: boolean;
}

/**
 * A one-time request from the leader to a node. It is not an assignment: if the session ends, the request fails. At
 * most 16 are in flight for each node.
 */
export interface NodeQuestion {
  /** Echoed in the response. */
  readonly questionId: string;
  /** How long the leader waits for the response. */
  readonly deadlineMs: number;
  readonly inquiry: NodeInquiry;
}

/** The content of a node request. */
export type NodeInquiry =
  | ({ readonly kind: 'probe-network' } & ProbeNetwork)
  | ({ readonly kind: 'connect-container' } & ConnectContainer)
  | ({ readonly kind: 'disconnect-container' } & DisconnectContainer)
  | ({ readonly kind: 'rotate-keys' } & RotateKeys)
  | ({ readonly kind: 'find-image' } & FindImage)
  | ({ readonly kind: 'open-tunnel' } & OpenTunnel)
  | ({ readonly kind: 'volume-order' } & VolumeOrder)
  | ({ readonly kind: 'probe-routes' } & ProbeRoutes)
  | ({ readonly kind: 'link-helper' } & LinkHelper);

/**
 * Connects a helper container to one on another node, over TLS inside the routing mesh. One node listens and answers
 * at once. The other is asked next, and answers when it is connected. Only for nodes that report `links_helpers`.
 */
export interface LinkHelper {
  readonly containerId: string;
  /** The same for both nodes, as is the key. */
  readonly linkId: string;
  /** 32 random bytes in base64, for one connection. */
  readonly key: string;
  /** The node to connect to. Unset: this node listens. */
  readonly listenerNodeId?: string;
}

/**
 * Sends one GET for each route through the node's proxy, past its allowlist, password and maintenance. The proxy
 * counts none of them. Only for nodes that report `probes_routes`.
 */
export interface ProbeRoutes {
  readonly probes: readonly RouteProbe[];
}

export interface RouteProbe {
  /** The host and path, as in "example.com/api". */
  readonly route: string;
  readonly serviceName: string;
  readonly path: string;
}

export interface RouteStatuses {
  /** One HTTP status for each probe. 0 if the proxy does not have the route, or no answer came within 70 s. */
  readonly items: readonly number[];
}

/**
 * Starts a key rotation for encrypted networks. The node responds at once; the rotation finishes when its peers have
 * the new key.
 */
export type RotateKeys = Readonly<Record<never, never>>;

/** Resolves an image tag at its registry. Only for nodes that report `resolves_images`. */
export interface FindImage {
  readonly image: string;
  /** As in RegistryCredentials; empty for none. */
  readonly registryAuth: string;
  /** Compares `image`, which then has a digest, with another. */
  readonly comparison?: ImageComparison;
  /** As in ResolveImageRequest. */
  readonly onlyDigest?: boolean;
}

export interface ImageComparison {
  /** Of the other image, in the same repository. */
  readonly digest: string;
  /** Differences for other platforms do not count. */
  readonly platforms: readonly Platform[];
}

export interface NodeAnswer {
  readonly questionId: string;
  /** Why the request failed. Empty on success. */
  readonly error: string;
  /** The result of ProbeNetwork. */
  readonly networkProbe?: NetworkProbeReport;
  /** The result of FindImage. */
  readonly foundImage?: ResolveImageResponse;
  /** The result of a VolumeOrder. */
  readonly volumeOrder?: VolumeOrderResult;
  /** The result of ProbeRoutes. */
  readonly routeStatuses?: RouteStatuses;
}

/** Connects a standalone container to an attachable network. Idempotent. */
export interface ConnectContainer {
  readonly networkId: string;
  /** The container's ID or name on the node's engine. */
  readonly container: string;
  /** Additional DNS names on the network. */
  readonly aliases: readonly string[];
}

/** Disconnects a standalone container from a network. */
export interface DisconnectContainer {
  readonly networkId: string;
  /** As in ConnectContainer. */
  readonly container: string;
}

/**
 * Checks the node's networking and its paths to other nodes. All nodes in a diagnosis are asked at once, and answer
 * each other's probes until the deadline.
 */
export interface ProbeNetwork {
  /** Identifies the diagnosis. Probes with another ID are ignored. */
  readonly probeId: string;
  /** An unpublished UDP and TCP port to use on the mesh addresses. */
  readonly port: number;
  /** Nodes to send probes to, at most 64. */
  readonly targets: readonly NetworkPeer[];
  /** host:port of the managers. */
  readonly managerAddresses: readonly string[];
  /** How long probes are sent and answered. */
  readonly durationMs: number;
  /** Also check the node's engine, tools, kernel, disks and certificates. */
  readonly systemChecks?: boolean;
}

export interface NetworkProbeReport {
  /** When the node received the request and when it responded, by its own clock. */
  readonly heardAtMs: number;
  readonly answeredAtMs: number;
  /** One for each target; none while the node has no mesh index. */
  readonly paths: readonly PathProbe[];
  readonly managers: readonly ManagerProbe[];
  /** Problems on the node itself. */
  readonly findings: readonly NetworkFinding[];
  /** Digests of the actual and the desired kernel rules. They differ if there is drift. */
  readonly rulesDigest: string;
  readonly wantedRulesDigest: string;
  /** The MTU of the interface that has the node's address. */
  readonly underlayMtuBytes: number;
  /** Packets with a wrong checksum that the kernel counted during the probe. */
  readonly checksumErrors: number;
  /** Present when the system checks were made. */
  readonly system?: SystemSummary;
  /** Present when the system checks were made. */
  readonly optionalPrograms?: OptionalPrograms;
  /** Unset without ClusterEncryption. */
  readonly tunnels?: TunnelReport;
}

/** A node's WireGuard tunnels in a diagnosis. */
export interface TunnelReport {
  /** The port of the unused key slot, on which the node listened. Unset during a rotation, or if it could not listen. */
  readonly sparePort?: number;
  /** The nodes whose probes arrived on that port. */
  readonly heardNodeIds: readonly string[];
  /** One for each target with which the node has had a handshake. */
  readonly handshakes: readonly TunnelHandshake[];
}

/** The last WireGuard handshake with another node. */
export interface TunnelHandshake {
  readonly nodeId: string;
  readonly ageMs: number;
}

/** The tunnel path between this node and another. */
export interface PathProbe {
  /** The other node. */
  readonly nodeId: string;
  /** The number of small probes, and of MTU-sized probes, received from the other node. */
  readonly heardSmall: number;
  readonly heardLarge: number;
  /** The number of this node's probes that were answered. */
  readonly answeredSmall: number;
  readonly answeredLarge: number;
  /** The shortest round-trip time in microseconds, or 0 if there was no reply. */
  readonly roundTripUs: number;
  /** Whether a TCP connection transferred data in both directions, and the error if not. */
  readonly tcp: boolean;
  readonly tcpError: string;
  /**
   * The number of VXLAN probes received from the other node on the path that traffic does not use: the tunnel at stage
   * 1 of encryption, clear text at stage 2. Set only by a node that has sent such probes itself.
   */
  readonly heardOnAlternate?: number;
}

/** Whether the node can open a TCP connection to a manager. */
export interface ManagerProbe {
  /** host:port. */
  readonly address: string;
  /** Empty on success. */
  readonly error: string;
}
