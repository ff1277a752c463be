import type { Node, PortConfig, Service, Task, VolumePin } from '@skep/contracts';
import {
  describeHostPaths,
  findUnmetConstraint,
  hasDriverSettings,
  HOST_DATA_REMEDY,
  hostDataOn,
  hostnameOf,
  isOneOff,
  isTerminal,
  localVolumesOf,
  pinningOf,
  resolvePort,
  resolveReplicas,
  volumeRemedy,
  volumeScopeOf,
} from '@skep/objects';
import { hasAnyPlatform, hostDataFor, placeOfPin, servicesMounting, volumesBoundTogether } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { busyRefusal } from '../operations/operation-records.ts';

/** Why a pinned volume cannot leave its node now; undefined if it can. */
export function sourceRefusal(view: StoreView, pin: VolumePin): string | undefined {
  const { id: name, nodeId } = pin;
  if (nodeId === '') {
    const remedy = `To use an existing copy, run "swarmctl volume adopt ${name} NODE".`;
    return `The volume "${name}" was released, so it has no data to move. ${remedy}`;
  }
  const node = view.get('node', nodeId);
  const subject = `The volume "${name}" is on node ${placeOfPin(view, pin)}`;
  if (node === undefined) return `${subject}, which has left the cluster. ${volumeRemedy(name, 'removed')}`;
  if (isAway(node)) return `${subject}, which is ${node.status.state}. ${volumeRemedy(name, 'unreachable')}`;
  if (pin.missing === true) {
    return (
      `The volume "${name}" has vanished from node ${placeOfPin(view, pin)}. Restore a backup ` +
      `("swarmctl volume restore ${name}"), or start empty ("swarmctl volume release ${name}").`
    );
  }
  const isConfigured = hasDriverSettings(pin.definition) || node.description?.configuredVolumes?.names.includes(name);
  return isConfigured === true ? configuredRefusal(name) : busyRefusal(pin);
}

export function configuredRefusal(name: string): string {
  return (
    `The volume "${name}" is a host path, or has a driver or driver options, so the engine does not hold its data. ` +
    'Stop its services, put the path or the volume on the other node yourself, and run ' +
    `"swarmctl volume adopt ${name} NODE".`
  );
}

/** A standalone container cannot follow its volume, and would later start with the stale copy. */
export function standaloneRefusal(view: StoreView, volumes: readonly string[]): string | undefined {
  for (const { name, containerId, spec, state } of view.list('container')) {
    const volume = spec.volumes.find((one) => volumes.includes(one));
    if (volume === undefined || state === 'abandoned') continue;
    return (
      `The standalone container ${name || containerId} uses the volume "${volume}", and cannot change its node. ` +
      'Remove the container, move the volume, and create the container again.'
    );
  }
  return undefined;
}

/** Why the volumes' services could not run on a node, however much room it has; undefined if they could. */
export function targetRefusal(view: StoreView, volumes: readonly string[], node: Node): string | undefined {
  const name = hostnameOf(node);
  if (isAway(node)) return `Node ${name} is ${node.status.state}. Wait for it, or choose another node.`;
  if (node.spec.availability !== 'active') {
    const remedy = `Run "swarmctl node update --availability active ${name}", or choose another node.`;
    return `Node ${name} takes no tasks, because its availability is ${node.spec.availability}. ${remedy}`;
  }
  return (
    suitabilityRefusal(view, volumes, node) ??
    companionRefusal(view, volumes, node) ??
    hostDataRefusal(view, volumes, node)
  );
}

/**
 * Why a service cannot follow the volumes because of its bind mount. One on a lost node does not count, since it must
 * not block the restore for other services.
 */
export function hostDataRefusal(view: StoreView, volumes: readonly string[], target?: Node): string | undefined {
  const holders = view.list('node').filter((node) => node.hostData && node.id !== target?.id && !isAway(node));
  for (const { spec } of followersOf(view, volumes)) {
    const { name } = spec.annotations;
    for (const node of holders) {
      const record = hostDataOn(node, name);
      const data = record && hostDataFor(spec, { ...record, nodeId: node.id, hostname: hostnameOf(node) });
      if (data?.isLocal !== true) continue;
      return `The service ${name} cannot follow its volume: ${describeHostPaths(data)}. ${HOST_DATA_REMEDY}.`;
    }
  }
  return undefined;
}

/** The reasons of `targetRefusal` that remain when the node is ready and active. */
export function suitabilityRefusal(view: StoreView, volumes: readonly string[], node: Node): string | undefined {
  const name = hostnameOf(node);
  for (const { spec } of followersOf(view, volumes)) {
    const unmet = findUnmetConstraint(spec.task, node);
    if (unmet === undefined && hasAnyPlatform(node, spec.task.placement?.platforms ?? [])) continue;
    const demand = unmet === undefined ? 'have the platform' : `meet the constraint "${unmet}"`;
    const remedy = 'Update the service, or choose another node.';
    return `Node ${name} does not ${demand} of service ${spec.annotations.name}. ${remedy}`;
  }
  return portRefusal(view, volumes, node);
}

/** Refuses a node if another volume of the same task is on its way elsewhere, as in concurrent restores. */
function companionRefusal(view: StoreView, volumes: readonly string[], node: Node): string | undefined {
  for (const name of volumesBoundTogether(view, ...volumes)) {
    const operation = view.get('pin', name)?.operation;
    const target = operation?.verifies === true ? undefined : view.get('node', operation?.targetNodeId ?? '');
    if (volumes.includes(name) || target === undefined || target.id === node.id) continue;
    return (
      `The volume "${name}" is mounted together with this one, and is on its way to node ${hostnameOf(target)}. ` +
      `Choose that node, or run "swarmctl volume cancel ${name}".`
    );
  }
  return undefined;
}

function portRefusal(view: StoreView, volumes: readonly string[], node: Node): string | undefined {
  const wanted = followersOf(view, volumes).flatMap((service) => portsOf(service).map((port) => ({ service, port })));
  if (wanted.length === 0) return undefined;
  const holders = portHolders(view, volumes, node);
  const taken = wanted.find(({ port }) => holders.has(port));
  if (taken === undefined) return undefined;
  return (
    `The service ${taken.service.spec.annotations.name} publishes the host port ${taken.port}, which ` +
    `${holders.get(taken.port)} has on node ${hostnameOf(node)}. Change one of the ports, or choose another node.`
  );
}

/** Who has each host port of a node, apart from the volumes' own tasks. */
function portHolders(view: StoreView, volumes: readonly string[], node: Node): ReadonlyMap<string, string> {
  const own = volumesBoundTogether(view, ...volumes);
  const wholeServiceIds = volumes
    .flatMap((name) => servicesMounting(view, name))
    .flatMap(({ service, mount }) => (volumeScopeOf(mount) === 'service' ? [service.id] : []));
  const isOwn = (task: Task): boolean =>
    wholeServiceIds.includes(task.serviceId) || localVolumesOf(task).some(({ name }) => volumes.includes(name));
  const ofTasks = view
    .tasksOnNode(node.id)
    .filter((task) => !isTerminal(task.desiredState) && !isTerminal(task.status.state) && !isOwn(task))
    .flatMap(({ ports, serviceName }) => hostPortsIn(ports).map((port) => [port, `service ${serviceName}`] as const));
  // An operation's services may have no task now, but need their ports when it ends.
  const arriving = view
    .list('pin')
    .filter(
      ({ id, nodeId, operation }) => operation && (operation.targetNodeId || nodeId) === node.id && !own.includes(id),
    )
    .map(({ id }) => id);
  const ofOperations = followersOf(view, arriving).flatMap((service) =>
    portsOf(service).map((port) => [port, `service ${service.spec.annotations.name}`] as const),
  );
  const ofContainers = view
    .list('container')
    .filter(({ nodeId, state }) => nodeId === node.id && state !== 'abandoned')
    .flatMap(({ name, containerId, spec }) =>
      spec.ports.map((port) => [`${port.publishedPort}/${port.protocol}`, `container ${name || containerId}`] as const),
    );
  return new Map<string, string>([...ofOperations, ...ofContainers, ...ofTasks]);
}

function portsOf({ spec }: Service): readonly string[] {
  return resolveReplicas(spec.mode) === 0 ? [] : hostPortsIn(spec.endpoint?.ports ?? []);
}

/** Each as "5432/tcp". Ports that the engine chooses cannot collide. */
function hostPortsIn(ports: readonly PortConfig[]): readonly string[] {
  return ports
    .map(resolvePort)
    .filter(({ publishMode, publishedPort }) => publishMode === 'host' && publishedPort !== 0)
    .map(({ publishedPort, protocol }) => `${publishedPort}/${protocol}`);
}

/** The services whose tasks go where the volumes go. A one-off run never starts again. */
export function followersOf(view: StoreView, volumes: readonly string[]): readonly Service[] {
  const uses = volumes.flatMap((name) => servicesMounting(view, name));
  const following = uses.filter(
    ({ service, mount }) => pinningOf(service.spec, mount) !== 'ignores' && !isOneOff(service),
  );
  return [...new Set(following.map(({ service }) => service))];
}

/** After a change of leader every node is `unknown` for a moment. */
export function isAway({ status }: Node): boolean {
  return status.state === 'down' || status.state === 'disconnected';
}
