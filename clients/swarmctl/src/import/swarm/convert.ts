import type { Mount, NetworkSpec, PortConfig, ServiceSpec } from '@skep/contracts';
import { DockerError, parseNetworkSpec, parseServiceSpec } from '@skep/docker-api';
import { hostnameOf, isAnonymousName, SAVED_VOLUME_LABEL, STACK_LABEL, withSavedMounts } from '@skep/objects';
import {
  constraintsOf,
  type Footprint,
  type SwarmNetwork,
  type SwarmService,
  type SwarmState,
  withConstraints,
  withoutRecord,
  withUndoConstraints,
} from './swarm-state.ts';

/** Swarm adds it to every overlay network. */
const VXLAN_OPTION = 'com.docker.network.driver.overlay.vxlanid_list';

interface Converted<T> {
  readonly value: T;
  readonly warnings: readonly string[];
}

/** The network without its subnets, which Swarm's network still has on the same engines. Throws DockerError. */
export function convertNetwork(network: SwarmNetwork): Converted<NetworkSpec> {
  const { Name, Driver, Internal, Attachable, EnableIPv6, Labels } = network;
  if (Driver !== 'overlay') throw new DockerError(400, `only overlay networks can move, and this is ${Driver}`);
  const { [VXLAN_OPTION]: _, ...Options } = network.Options ?? {};
  return parseNetworkSpec({ Name, Driver, Internal, Attachable, EnableIPv6, Labels, Options });
}

/** The service as it was before the import, with names in place of Swarm's IDs. Throws DockerError. */
export function convertService(service: SwarmService, footprint: Footprint, swarm: SwarmState): Converted<ServiceSpec> {
  const original = withUndoConstraints(withoutRecord(service.Spec, footprint), []);
  const given = constraintsOf(original);
  const constraints = given.map((constraint) => convertConstraint(constraint, swarm));
  const changed = given.flatMap((constraint, index) =>
    constraint === constraints[index] ? [] : [`Replace "${constraint}" with "${constraints[index]}" in its file.`],
  );
  const source = changed.length === 0 ? original : withConstraints(original, constraints);
  const { value, warnings } = parseServiceSpec({ ...source, TaskTemplate: { ...source.TaskTemplate, ForceUpdate: 0 } });
  const { task, endpoint } = value;
  const { files } = task.container;
  const byName = <T extends { readonly name: string }>(file: T): T => ({ ...file, source: file.name });
  const container = {
    ...task.container,
    ...(files && { files: { secrets: files.secrets.map(byName), configs: files.configs.map(byName) } }),
  };
  const networks = task.networks.map((attachment) => {
    const name = swarm.networks.find(({ Id }) => Id === attachment.target)?.Name ?? attachment.target;
    return name === 'host' ? { target: name, aliases: [] } : { ...attachment, target: name };
  });
  const spec = {
    ...value,
    task: { ...task, container, networks },
    ...(endpoint && { endpoint: { ...endpoint, ports: withAssignedPorts(endpoint.ports, service) } }),
  };
  return { value: withSavedMounts(spec, savedMountsOf(service, footprint)), warnings: [...warnings, ...changed] };
}

/** Where the service's tasks are, and the volumes that they have there. */
export function footprintOf({ ID, Spec }: SwarmService, swarm: SwarmState): Footprint {
  const tasks = swarm.tasks.filter((task) => task.ServiceID === ID && task.DesiredState === 'running');
  const named = new Set(
    Spec.TaskTemplate.ContainerSpec?.Mounts?.flatMap((mount) => (mount.Source ? mount.Target : [])),
  );
  const placed = tasks.flatMap(({ NodeID, Status }) => {
    const machine = swarm.machines.find(({ swarmNodeId }) => swarmNodeId === NodeID);
    const container = machine?.containers.find(({ Id }) => Id === Status.ContainerStatus?.ContainerID);
    return machine && container ? [{ nodeId: machine.node.id, container }] : [];
  });
  const mounts = placed.flatMap(({ nodeId, container }) =>
    (container.Mounts ?? []).flatMap(({ Type, Name: name, Destination: target }) => {
      if (Type !== 'volume' || name === undefined) return [];
      const isAnonymous = isAnonymousName(name) && !named.has(target);
      return [{ name, target, nodeId, imageId: container.ImageID, isAnonymous }];
    }),
  );
  return {
    ...(Spec.Mode.Replicated && { replicas: Spec.Mode.Replicated.Replicas ?? 1 }),
    isServing: tasks.length > 0 && tasks.every(({ Status }) => Status.State === 'running'),
    nodeIds: [...new Set(placed.map(({ nodeId }) => nodeId))],
    volumes: mounts.flatMap(({ name, target, nodeId, isAnonymous }) => (isAnonymous ? [] : [{ name, target, nodeId }])),
    saved: mounts.flatMap(({ isAnonymous, name, ...rest }) =>
      isAnonymous ? [{ ...rest, source: name, name: `${Spec.Name}_${name.slice(0, 12)}` }] : [],
    ),
  };
}

/** One mount cannot give each of several tasks its own copy, so only a single replica keeps its anonymous volumes. */
export function savedMountsOf({ Spec }: SwarmService, { replicas, saved }: Footprint): readonly Mount[] {
  const stack = Spec.Labels?.[STACK_LABEL];
  const labels = { [SAVED_VOLUME_LABEL]: 'true', ...(stack !== undefined && { [STACK_LABEL]: stack }) };
  return (replicas === 1 ? saved : []).map(({ name, target }) => ({
    type: 'volume',
    source: name,
    target,
    readOnly: false,
    tmpfsSizeBytes: 0,
    volume: { noCopy: false, labels, driver: '', driverOptions: {}, subpath: '' },
  }));
}

function convertConstraint(constraint: string, { nodes, machines }: SwarmState): string {
  const [, key = '', operator = '', value] = /^\s*node\.(id|hostname)\s*([=!]=)\s*(.*?)\s*$/i.exec(constraint) ?? [];
  const isId = key.toLowerCase() === 'id';
  const named = nodes.filter(({ ID, Description }) => value === (isId ? ID : Description.Hostname));
  const node = machines.find(({ swarmNodeId }) => named.length === 1 && swarmNodeId === named[0]?.ID)?.node;
  const wanted = node && (isId ? node.id : hostnameOf(node));
  return wanted === undefined || wanted === value ? constraint : `node.${key}${operator}${wanted}`;
}

/** Keeps the ingress ports that Swarm chose, because clients already use them. */
function withAssignedPorts(ports: readonly PortConfig[], { Endpoint }: SwarmService): readonly PortConfig[] {
  const free = (Endpoint?.Ports ?? []).filter((one) => !ports.some((port) => port.publishedPort === one.PublishedPort));
  return ports.map((port) => {
    if (port.publishedPort !== 0 || port.publishMode === 'host') return port;
    const at = free.findIndex((one) => one.TargetPort === port.targetPort && one.Protocol === (port.protocol ?? 'tcp'));
    return at === -1 ? port : { ...port, publishedPort: free.splice(at, 1)[0]?.PublishedPort ?? 0 };
  });
}
