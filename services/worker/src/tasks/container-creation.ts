import type {
  ContainerSpec,
  DeviceMapping,
  GenericResource,
  LogDriver,
  Mount,
  ResourceRequirements,
  Task,
} from '@skep/contracts';
import { fullTaskName, NODE_ID_LABEL, TASK_ID_LABEL } from '@skep/objects';
import type { ContainerCreation, MountedFile } from '@skep/ports';
import type { TaskNetworking } from '../network/model/network-agent.ts';
import type { VolumeLocation } from '../volumes/cluster-volumes/volume-mounts.ts';
import { type ContainerNode, fillInTemplates } from './task-template.ts';

/** The node and the cluster, as written in the labels of their containers. */
export interface WorkerIdentity {
  readonly nodeId: string;
  readonly clusterId: string;
}

/** What a task's container depends on besides the task. */
export interface CreationSurroundings {
  readonly networking: TaskNetworking;
  /** The task's secrets and configs. */
  readonly files: readonly MountedFile[];
  /** Where the task's cluster volumes are on the node, by mount target. */
  readonly volumeLocations: ReadonlyMap<string, VolumeLocation>;
  /** Ports bound on the node itself. */
  readonly hostPorts: ContainerCreation['hostPorts'];
  readonly identity: WorkerIdentity;
  readonly node: ContainerNode;
  /** The cluster's, for tasks that name none. */
  readonly defaultLogDriver: LogDriver | undefined;
}

/** What the engine is asked for. The labels are what Docker Swarm's users filter by, and our own. */
export function toContainerCreation(task: Task, surroundings: CreationSurroundings): ContainerCreation {
  const { networking, files, volumeLocations, hostPorts, identity, node, defaultLogDriver } = surroundings;
  const resources = withinNode(task.spec.resources, node);
  const logDriver = task.spec.logDriver ?? defaultLogDriver;
  const spec = withVolumes(task, volumeLocations, fillInTemplates(task, fullTaskName(task), node));
  return {
    name: fullTaskName(task),
    spec: withNameserver(spec, networking.nameserver),
    files,
    ...(resources === undefined ? {} : { resources }),
    ...(logDriver === undefined ? {} : { logDriver }),
    labels: taskLabels(task, identity),
    env: resourceVariables(task.assignedResources?.items ?? []),
    networks: networking.networks,
    ...(networking.resolvConf === '' ? {} : { resolvConf: networking.resolvConf }),
    hostPorts,
  };
}

/**
 * The engine's resolver has 127.0.0.11 until the container's table is loaded, a moment after its start. This makes it
 * forward to the worker meanwhile, which applies the task's own DNS settings.
 */
function withNameserver(spec: ContainerSpec, nameserver: string | undefined): ContainerSpec {
  // Any option replaces those of the node's resolv.conf, with whose ndots the engine would forward no single label.
  return nameserver ? { ...spec, dns: { nameservers: [nameserver], search: [], options: ['attempts:2'] } } : spec;
}

/** An engine refuses a limit of more CPU than its node has, which no container could exceed anyway. */
function withinNode(
  resources: ResourceRequirements | undefined,
  { resources: { nanoCpus } }: ContainerNode,
): ResourceRequirements | undefined {
  const { limits } = resources ?? {};
  if (limits === undefined || nanoCpus === 0 || limits.nanoCpus <= nanoCpus) return resources;
  return { ...resources, limits: { ...limits, nanoCpus: 0 } };
}

/** The engine knows no cluster volumes: to it they are directories or devices of the node. */
function withVolumes(task: Task, places: ReadonlyMap<string, VolumeLocation>, spec: ContainerSpec): ContainerSpec {
  if (places.size === 0) return spec;
  const mounts: Mount[] = [];
  const mappings: DeviceMapping[] = [];
  spec.mounts.forEach((mount, index) => {
    // Locations are keyed by the target in the task's spec, before its templates were expanded.
    const target = task.spec.container.mounts[index]?.target ?? '';
    const place = mount.type === 'cluster' ? places.get(target) : undefined;
    if (place === undefined) mounts.push(mount);
    else if (!place.isDevice) mounts.push({ ...mount, type: 'bind', source: place.path });
    else mappings.push({ source: place.path, target: mount.target, permissions: mount.readOnly ? 'r' : 'rw' });
  });
  if (mappings.length === 0) return { ...spec, mounts };
  const devices = spec.devices ?? { mappings: [], requests: [], cgroupRules: [] };
  return { ...spec, mounts, devices: { ...devices, mappings: [...devices.mappings, ...mappings] } };
}

/** Swarm's variables for generic resources: DOCKER_RESOURCE_GPU=GPU-a,GPU-b, or a count if they have no names. */
function resourceVariables(items: readonly GenericResource[]): readonly string[] {
  return items.map(({ kind, count, values }) => {
    const given = values.length === 0 ? String(count) : values.join(',');
    return `DOCKER_RESOURCE_${kind.toUpperCase().replace(/-/g, '_')}=${given}`;
  });
}

function taskLabels(task: Task, identity: WorkerIdentity): Record<string, string> {
  return {
    'com.docker.swarm.task': '',
    [TASK_ID_LABEL]: task.id,
    'com.docker.swarm.task.name': fullTaskName(task),
    'com.docker.swarm.node.id': identity.nodeId,
    'com.docker.swarm.service.id': task.serviceId,
    'com.docker.swarm.service.name': task.serviceName,
    [NODE_ID_LABEL]: identity.nodeId,
    'com.skep.cluster.id': identity.clusterId,
  };
}
