import type {
  ClusterSpec,
  Dependency,
  DependencyCondition,
  EndpointMode,
  FailureAction,
  ImageCollection,
  PortConfig,
  PortProtocol,
  PublishMode,
  RestartCondition,
  ServiceMode,
  ServiceSpec,
  TaskSpec,
  UpdateConfig,
  UpdateOrder,
} from '@skep/contracts';

// The defaults of omitted fields. They are Docker Swarm's, unless a comment says why not.

export const DEFAULT_REPLICAS = 1;
export const DEFAULT_TOTAL_COMPLETIONS = 1;

/** Swarm: 10 s. */
export const DEFAULT_STOP_GRACE_PERIOD_MS = 10_000;

const DEFAULT_RESTART_CONDITION: RestartCondition = 'any';
/** A job's task that has completed is done, so `any` has no meaning for it. Swarm takes `any` for this. */
export const DEFAULT_JOB_RESTART_CONDITION: RestartCondition = 'on-failure';
/** Swarm: 5 s. */
const DEFAULT_RESTART_DELAY_MS = 5_000;
/** 0: no limit. */
const DEFAULT_RESTART_MAX_ATTEMPTS = 0;
/** 0: since the service's last change. */
const DEFAULT_RESTART_WINDOW_MS = 0;

const DEFAULT_UPDATE_PARALLELISM = 1;
const DEFAULT_UPDATE_DELAY_MS = 0;
const DEFAULT_UPDATE_FAILURE_ACTION: FailureAction = 'pause';
/** Swarm: 5 s. */
const DEFAULT_UPDATE_MONITOR_MS = 5_000;
const DEFAULT_UPDATE_MAX_FAILURE_RATIO = 0;
const DEFAULT_UPDATE_ORDER: UpdateOrder = 'stop-first';
/**
 * Swarm waits for ever for a task that never runs. Ten minutes leave time to pull a large image; Kubernetes and Nomad
 * wait as long.
 */
const DEFAULT_UPDATE_PROGRESS_DEADLINE_MS = 10 * 60 * 1000;
/** 0: an update needs no promotion. */
const DEFAULT_UPDATE_CANARY = 0;

/** As in Compose files. */
const DEFAULT_DEPENDENCY_CONDITION: DependencyCondition = 'started';

const DEFAULT_ENDPOINT_MODE: EndpointMode = 'vip';
const DEFAULT_PORT_PROTOCOL: PortProtocol = 'tcp';
const DEFAULT_PUBLISH_MODE: PublishMode = 'ingress';

/** Swarm: 5 ended tasks for each slot. */
export const DEFAULT_TASK_HISTORY_LIMIT = 5;
/** Swarm beats every 5 s; a dead node must be noticed within 5 s here, so beats come faster and cost little. */
export const DEFAULT_HEARTBEAT_PERIOD_MS = 1_000;
/** Four missed beats. Swarm: 3 periods of 5 s. With the beat above a node is down in at most 5 s. */
export const DEFAULT_NODE_DOWN_GRACE_MS = 4_000;
/** Swarm takes /24 subnets from 10.0.0.0/8, which often overlaps the host's networks, and 254 addresses run out. */
const DEFAULT_ADDRESS_POOLS: readonly string[] = ['10.64.0.0/10'];
/** 4094 addresses for each network, 1024 networks in the default pool. */
const DEFAULT_SUBNET_PREFIX_LENGTH = 20;
/** 4789 would conflict with a Docker Swarm on the same host. */
export const DEFAULT_VXLAN_PORT = 7789;
/** Swarm: 90 days. */
const DEFAULT_NODE_CERTIFICATE_VALIDITY_MS = 90 * 24 * 60 * 60 * 1000;
/** How long after its certificate has expired a node can still renew it. */
export const DEFAULT_NODE_CERTIFICATE_GRACE_MS = 30 * 24 * 60 * 60 * 1000;
/** Kubernetes' kubelet begins and stops at 85 and 80 %; a wider gap collects less often. */
const DEFAULT_IMAGE_HIGH_PERCENT = 85;
const DEFAULT_IMAGE_LOW_PERCENT = 75;
/** An image that was just pulled may be for a task that is still on its way. */
const DEFAULT_IMAGE_MINIMUM_AGE_MS = 10 * 60 * 1000;
/** There is one cluster object; Swarm gives it this name too. */
export const DEFAULT_CLUSTER_NAME = 'default';

/** A restart policy with all defaults filled in. */
export interface ResolvedRestartPolicy {
  readonly condition: RestartCondition;
  readonly delayMs: number;
  /** 0: no limit. */
  readonly maxAttempts: number;
  /** 0: since the service's last change. */
  readonly windowMs: number;
}

export function resolveRestartPolicy(spec: TaskSpec): ResolvedRestartPolicy {
  const policy = spec.restart;
  return {
    condition: policy?.condition ?? DEFAULT_RESTART_CONDITION,
    delayMs: policy?.delayMs ?? DEFAULT_RESTART_DELAY_MS,
    maxAttempts: policy?.maxAttempts ?? DEFAULT_RESTART_MAX_ATTEMPTS,
    windowMs: policy?.windowMs ?? DEFAULT_RESTART_WINDOW_MS,
  };
}

/** An update or rollback configuration with all defaults filled in. */
export interface ResolvedUpdateConfig {
  /** 0: all slots at once. */
  readonly parallelism: number;
  readonly delayMs: number;
  readonly failureAction: FailureAction;
  readonly monitorMs: number;
  readonly maxFailureRatio: number;
  readonly order: UpdateOrder;
  /** 0: no limit. */
  readonly progressDeadlineMs: number;
  /** 0: none. */
  readonly canary: number;
  /** Its default is not written out. */
  readonly maxErrorRatio?: number;
}

/** For `spec.update` and for `spec.rollback`: their defaults are the same. */
export function resolveUpdateConfig(config: UpdateConfig | undefined): ResolvedUpdateConfig {
  return {
    parallelism: config?.parallelism ?? DEFAULT_UPDATE_PARALLELISM,
    delayMs: config?.delayMs ?? DEFAULT_UPDATE_DELAY_MS,
    failureAction: config?.failureAction ?? DEFAULT_UPDATE_FAILURE_ACTION,
    monitorMs: config?.monitorMs ?? DEFAULT_UPDATE_MONITOR_MS,
    maxFailureRatio: config?.maxFailureRatio ?? DEFAULT_UPDATE_MAX_FAILURE_RATIO,
    order: config?.order ?? DEFAULT_UPDATE_ORDER,
    progressDeadlineMs: config?.progressDeadlineMs ?? DEFAULT_UPDATE_PROGRESS_DEADLINE_MS,
    canary: config?.canary ?? DEFAULT_UPDATE_CANARY,
    ...(config?.maxErrorRatio !== undefined && { maxErrorRatio: config.maxErrorRatio }),
  };
}

export function resolveStopGracePeriodMs(spec: TaskSpec): number {
  return spec.container.stopGracePeriodMs ?? DEFAULT_STOP_GRACE_PERIOD_MS;
}

/** How many tasks a replicated service keeps running; undefined for every other mode. */
export function resolveReplicas(mode: ServiceMode): number | undefined {
  return mode.kind === 'replicated' ? (mode.replicas ?? DEFAULT_REPLICAS) : undefined;
}

/** A replicated job with all defaults filled in. */
export interface ResolvedReplicatedJob {
  readonly totalCompletions: number;
  /** At least 1, unless there is nothing to complete. */
  readonly maxConcurrent: number;
}

/** Undefined for every other mode. */
export function resolveReplicatedJob(mode: ServiceMode): ResolvedReplicatedJob | undefined {
  if (mode.kind !== 'replicated-job') return undefined;
  const totalCompletions = mode.totalCompletions ?? DEFAULT_TOTAL_COMPLETIONS;
  const isOpen = mode.maxConcurrent === undefined || mode.maxConcurrent === 0;
  return { totalCompletions, maxConcurrent: isOpen ? totalCompletions : mode.maxConcurrent };
}

/** Whether the service's tasks are to run to their end rather than to keep running. */
export function isJob(mode: ServiceMode): boolean {
  return mode.kind === 'replicated-job' || mode.kind === 'global-job';
}

export function resolveEndpointMode(spec: ServiceSpec): EndpointMode {
  return spec.endpoint?.mode ?? DEFAULT_ENDPOINT_MODE;
}

/** When a node collects images, with all defaults filled in. */
export interface ResolvedImageCollection extends ImageCollection {
  readonly highPercent: number;
  readonly lowPercent: number;
  readonly minimumAgeMs: number;
}

/** The node's settings override the cluster's. The low mark is capped at the high one. */
export function resolveImageCollection(
  cluster: ImageCollection | undefined,
  node: ImageCollection | undefined,
): ResolvedImageCollection {
  const highPercent = node?.highPercent ?? cluster?.highPercent ?? DEFAULT_IMAGE_HIGH_PERCENT;
  const lowPercent = node?.lowPercent ?? cluster?.lowPercent ?? DEFAULT_IMAGE_LOW_PERCENT;
  return {
    highPercent,
    lowPercent: Math.min(lowPercent, highPercent),
    minimumAgeMs: node?.minimumAgeMs ?? cluster?.minimumAgeMs ?? DEFAULT_IMAGE_MINIMUM_AGE_MS,
  };
}

/** A port with all defaults filled in. A published port of 0 stays 0 until the allocator has assigned one. */
export interface ResolvedPort extends PortConfig {
  readonly protocol: PortProtocol;
  readonly publishMode: PublishMode;
}

export function resolvePort(port: PortConfig): ResolvedPort {
  return {
    name: port.name,
    protocol: port.protocol ?? DEFAULT_PORT_PROTOCOL,
    targetPort: port.targetPort,
    publishedPort: port.publishedPort,
    publishMode: port.publishMode ?? DEFAULT_PUBLISH_MODE,
    ...(port.hostAddress === undefined ? {} : { hostAddress: port.hostAddress }),
    ...(port.hostInterface === undefined ? {} : { hostInterface: port.hostInterface }),
    ...(port.proxyProtocol === undefined ? {} : { proxyProtocol: port.proxyProtocol }),
  };
}

/** A dependency with all defaults filled in. */
export interface ResolvedDependency {
  readonly service: string;
  readonly condition: DependencyCondition;
  readonly restart?: true;
}

function resolveDependency({
  service,
  condition = DEFAULT_DEPENDENCY_CONDITION,
  restart,
}: Dependency): ResolvedDependency {
  return { service, condition, ...(restart && { restart }) };
}

/** A service's dependencies, with all defaults filled in. */
export function resolveDependencies(spec: ServiceSpec): readonly ResolvedDependency[] {
  return (spec.dependsOn?.services ?? []).map(resolveDependency);
}

/** The settings a cluster starts with. */
export function defaultClusterSpec(name: string = DEFAULT_CLUSTER_NAME): ClusterSpec {
  return {
    annotations: { name, labels: {} },
    taskHistoryLimit: DEFAULT_TASK_HISTORY_LIMIT,
    heartbeatPeriodMs: DEFAULT_HEARTBEAT_PERIOD_MS,
    nodeDownGraceMs: DEFAULT_NODE_DOWN_GRACE_MS,
    addressPools: DEFAULT_ADDRESS_POOLS,
    // Each cluster draws its own when it is made.
    ipv6AddressPools: [],
    subnetPrefixLength: DEFAULT_SUBNET_PREFIX_LENGTH,
    vxlanPort: DEFAULT_VXLAN_PORT,
    nodeCertificateValidityMs: DEFAULT_NODE_CERTIFICATE_VALIDITY_MS,
  };
}
