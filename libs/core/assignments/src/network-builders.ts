import { compareText } from '@skep/base';
import type {
  Network,
  NetworkAttachment,
  NetworkContainer,
  NetworkEndpoint,
  NetworkService,
  NodeNetwork,
  PublishedPort,
  Service,
  Task,
} from '@skep/contracts';
import {
  compareTaskStates,
  isTerminal,
  resolveEndpointMode,
  resolvePort,
  resolveNetworkOptions,
  isShuttingDown,
  reachesStarting,
  reservedPorts,
  takesPorts,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeBalancing } from './balancing.ts';
import { type Exposures, type ExposureStage, isOrderedToStop } from './exposure.ts';
import { namesOfTask, namingOf } from './naming.ts';

/** Where a task gets connections from: its service's virtual addresses, and published ports of which nodes. */
export interface Reach {
  readonly virtualIps: boolean;
  /**
   * `lost`: from nowhere, and those it had are over. `last-resort`: its node may only be stalled, so it gets the
   * connections of virtual addresses, published ports and routes that no other task takes.
   */
  readonly ports: 'everywhere' | 'own-node' | 'last-resort' | 'nowhere' | 'lost';
}

/** A replica behind published ports. */
export interface PortReplica {
  readonly task: Task;
  readonly reach: Reach;
}

/** A replica behind a virtual address. */
interface DraftBackend {
  readonly task: Task;
  readonly address: string;
  readonly ipv6Address?: string;
}

/** Who is in a network. */
export interface NetworkMembers {
  /** Those placed on a node, ordered by id. */
  readonly tasks: readonly Task[];
  /** Those that may have an address or a name in it, ordered by id. */
  readonly services: readonly Service[];
  readonly containers: readonly NetworkContainer[];
}

interface NetworkDraft {
  readonly network: Network;
  /** By service, the tasks that its name reaches. */
  readonly backends: ReadonlyMap<string, readonly DraftBackend[]>;
  /** Services with a task in the network. */
  readonly members: ReadonlySet<string>;
}

/** One network as its nodes are told of it. */
export function buildNetwork(
  view: StoreView,
  network: Network,
  exposures: Exposures,
  { tasks, services, containers }: NetworkMembers,
): NodeNetwork {
  const endpoints: NetworkEndpoint[] = [];
  const backends = new Map<string, DraftBackend[]>();
  const lastResorts = new Map<string, DraftBackend[]>();
  const members = new Set<string>();
  for (const task of tasks) {
    const { virtualIps, ports } = reachOf(view, task, exposures);
    const isBackend = virtualIps || isReachedWhileStarting(view, task);
    // Without its address in the network, clients that are still connected to it are told that it is gone.
    if (ports === 'lost') continue;
    for (const attachment of task.networks) {
      if (attachment.networkId !== network.id) continue;
      endpoints.push(endpointOf(view, task, attachment));
      members.add(task.serviceId);
      if (!isBackend && ports !== 'last-resort') continue;
      const { address } = attachment;
      const ipv6 = present('ipv6Address', attachment.ipv6Address);
      const lists = isBackend ? backends : lastResorts;
      const list = lists.get(task.serviceId);
      if (list === undefined) lists.set(task.serviceId, [{ task, address, ...ipv6 }]);
      else list.push({ task, address, ...ipv6 });
    }
  }
  for (const [serviceId, list] of lastResorts) {
    const starting = backends.get(serviceId) ?? [];
    if (starting.every(({ task }) => task.status.state !== 'running')) backends.set(serviceId, [...starting, ...list]);
  }
  const draft = { network, backends, members };
  return {
    networkId: network.id,
    ...namesOfNetwork(network),
    vni: network.vni,
    subnet: network.subnet,
    gateway: network.gateway,
    internal: network.spec.internal,
    endpoints,
    services: services.flatMap((service) => serviceIn(view, draft, service) ?? []),
    attachable: network.spec.attachable,
    ...present('privateEngineName', network.privateEngineName),
    addressBlocks: network.addressBlocks,
    containers,
    mtuBytes: Number(network.spec.driverOptions['mtu'] ?? 0),
    ...(resolveNetworkOptions(network.spec).isEncrypted ? { encrypted: true } : {}),
    ...present('ipv6', network.ipv6),
  };
}

/** This is no part of `reachOf`, because routes and published ports always wait for a task to be healthy. */
function isReachedWhileStarting(view: StoreView, task: Task): boolean {
  if (task.status.state !== 'starting' || task.desiredState !== 'running') return false;
  const [service, node] = [view.get('service', task.serviceId), view.get('node', task.nodeId)];
  if (service === undefined || node === undefined) return false;
  return reachesStarting(service.spec) && node.status.state !== 'down' && !isShuttingDown(node);
}

function namesOfNetwork({ id, spec }: Network): Pick<NodeNetwork, 'name' | 'dottedName'> {
  const { name } = spec.annotations;
  return spec.attachable && name.includes('.') ? { name: `skep-${id.slice(0, 12)}`, dottedName: name } : { name };
}

function endpointOf(view: StoreView, task: Task, { address, ipv6Address }: NetworkAttachment): NetworkEndpoint {
  const ipv6 = present('ipv6Address', ipv6Address);
  const names = namesOfTask(task, view.get('node', task.nodeId));
  return { taskId: task.id, nodeId: task.nodeId, address, ...ipv6, names };
}

/** The tasks of these services that are placed in the network, ordered by id. */
export function placedIn(view: StoreView, networkId: string, serviceIds: Iterable<string>): readonly Task[] {
  const tasks: Task[] = [];
  for (const serviceId of serviceIds) {
    for (const task of view.tasksOfService(serviceId)) {
      if (task.networks.some((one) => one.networkId === networkId) && isPlaced(view, task)) tasks.push(task);
    }
  }
  return tasks.sort((a, b) => compareText(a.id, b.id));
}

/** Whether the task is on a node that there is, and has not ended. */
export function isPlaced(view: StoreView, task: Task): boolean {
  const { state } = task.status;
  if (task.nodeId === '' || compareTaskStates(state, 'assigned') < 0 || isTerminal(state)) return false;
  return view.get('node', task.nodeId) !== undefined;
}

/**
 * A task on a node that is down is lost once it has been told to stop, as when it was replaced. Before that the node
 * may come back with it, and its connections go on.
 */
export function reachOf(view: StoreView, task: Task, exposures: Exposures): Reach {
  if (task.status.state !== 'running') return { virtualIps: false, ports: 'nowhere' };
  const node = view.get('node', task.nodeId);
  if (node?.status.state === 'down') {
    const untilReplaced = node.status.mayBeStalled === true ? 'last-resort' : 'nowhere';
    return { virtualIps: false, ports: isOrderedToStop(task) ? 'lost' : untilReplaced };
  }
  if (isPrematureStandIn(view, task)) return { virtualIps: false, ports: 'nowhere' };
  // The node is not down, so its worker is stopped.
  if (node?.status.mayBeStalled === true && !isOrderedToStop(task)) return { virtualIps: false, ports: 'last-resort' };
  // One that was told to stop leaves by stages, as on any node.
  if (node !== undefined && isShuttingDown(node) && !isOrderedToStop(task)) return reachAt(undefined, false);
  return reachAt(exposures.byTask.get(task.id)?.stage, task.desiredState === 'running');
}

/** Whether the task is known not to listen yet, while the one that it stands in for may still answer. */
function isPrematureStandIn(view: StoreView, { standsInFor, status }: Task): boolean {
  if (standsInFor === undefined || status.routePorts?.open.length !== 0) return false;
  const original = view.get('task', standsInFor);
  if (original?.desiredState !== 'running' || original.status.state !== 'running') return false;
  const node = view.get('node', original.nodeId)?.status;
  return node !== undefined && (node.state !== 'down' || node.mayBeStalled === true);
}

/** The reach of a running task at a stage; undefined: it is not on its way. */
export function reachAt(stage: ExposureStage | undefined, isWanted: boolean): Reach {
  switch (stage) {
    case undefined:
      return { virtualIps: isWanted, ports: isWanted ? 'everywhere' : 'nowhere' };
    case 'held':
      return { virtualIps: true, ports: 'everywhere' };
    case 'entering':
      return { virtualIps: true, ports: 'own-node' };
    case 'leaving':
      return { virtualIps: false, ports: 'own-node' };
    case 'closing':
    case 'draining':
    case 'settling':
    case 'closed':
      return { virtualIps: false, ports: 'nowhere' };
  }
}

/** Nodes whose published ports are not those of all others. */
export function ownNodes(replicas: readonly PortReplica[]): string[] {
  return nodesWith(replicas, 'own-node');
}

function nodesWith(replicas: readonly PortReplica[], ports: Reach['ports']): string[] {
  return [...new Set(replicas.flatMap(({ task, reach }) => (reach.ports === ports ? [task.nodeId] : [])))];
}

/** How a service looks from inside a network; undefined when it is not in it. */
function serviceIn(view: StoreView, draft: NetworkDraft, service: Service): NetworkService | undefined {
  const networkId = draft.network.id;
  const given = service.endpoint.virtualIps.find((candidate) => candidate.networkId === networkId);
  const virtualIp = given?.address ?? '';
  const mode = resolveEndpointMode(service.spec);
  // Without a virtual address, and in mode vip, it has just joined and waits for the allocator.
  if (virtualIp === '' && (mode === 'vip' || !draft.members.has(service.id))) return undefined;
  const config = service.spec.task.networks.find(({ target }) => target === networkId);
  const backends = draft.backends.get(service.id) ?? [];
  const tasks = backends.map(({ task }) => task);
  const balancing = mode === 'vip' ? computeBalancing(view, service, tasks) : undefined;
  return {
    serviceId: service.id,
    name: service.spec.annotations.name,
    aliases: config?.aliases ?? [],
    mode,
    virtualIp,
    backends: backends.map(({ address }) => address),
    ...present('balancing', balancing),
    ...present('naming', namingOf(service)),
    ...present('ipv6', draft.network.ipv6 && { virtualIp: given?.ipv6Address ?? '', backends: ipv6Of(backends) }),
  };
}

function ipv6Of(backends: readonly DraftBackend[]): string[] {
  return backends.flatMap(({ ipv6Address }) => ipv6Address ?? []);
}

/**
 * A service's published ports as a node is told of them; '' stands for a node without replicas of its own. `ownPorts`
 * are the TCP ports in this manager's settings.
 */
export function portsOf(
  view: StoreView,
  service: Service,
  replicas: readonly PortReplica[],
  toldNodeId: string,
  ownPorts: readonly number[] = [],
): PublishedPort[] {
  const published = service.endpoint.ports
    .map(resolvePort)
    .filter((port) => port.publishMode === 'ingress' && port.publishedPort !== 0);
  if (published.length === 0) return [];
  const open = replicas.filter(({ task, reach }) => reach.ports === 'everywhere' || task.nodeId === toldNodeId);
  const tasks = (open.length > 0 ? open : replicas.filter(({ reach }) => reach.ports === 'last-resort')).map(
    ({ task }) => task,
  );
  const backends = tasks.map((task) => {
    const hasIpv6 = task.networks.some(({ ipv6Address }) => ipv6Address !== undefined);
    return { taskId: task.id, nodeId: task.nodeId, ...(hasIpv6 ? { hasIpv6 } : {}) };
  });
  const balancing = computeBalancing(view, service, tasks);
  const lost = nodesWith(replicas, 'lost');
  const lostNodes = lost.length === 0 ? undefined : { nodeIds: lost };
  const reserved = takesPorts(service.spec) ? reservedPorts(view.cluster(), view.list('node'), ownPorts) : undefined;
  return published.map(({ protocol, publishedPort, targetPort, hostAddress, hostInterface, proxyProtocol }) => ({
    protocol,
    publishedPort,
    targetPort,
    serviceId: service.id,
    backends,
    ...present('balancing', balancing),
    ...present('hostAddress', hostAddress),
    ...present('hostInterface', hostInterface),
    ...present('proxyProtocol', proxyProtocol),
    ...present('lostNodes', lostNodes),
    ...(reserved !== undefined && !reserved[protocol]?.includes(publishedPort) && { takesOver: true }),
  }));
}

/** A property that is left out when it has no value. */
export function present<K extends string, V>(key: K, value: V | undefined): { readonly [key in K]?: V } {
  return value === undefined ? {} : ({ [key]: value } as { readonly [key in K]: V });
}
