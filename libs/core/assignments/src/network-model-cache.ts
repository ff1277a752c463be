import { atOnce, compareText, inSteps, mustExist, raise, type Steps } from '@skep/base';
import type {
  Network,
  NetworkEndpoint,
  NetworkPeer,
  NetworkService,
  Node,
  NodeNetwork,
  PublishedPort,
  Service,
  Task,
} from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { type EventOf, followKinds, type StoreView } from '@skep/store';
import { forwardedPorts, withContainerPorts } from './container-ports.ts';
import type { Exposures, ExposureStage, ExposureStep } from './exposure.ts';
import { replaced } from './ordered-lists.ts';
import { isOnNode, isSameHost, isSamePeer, isEquivalentInModel } from './task-relevance.ts';
import {
  comparePorts,
  affectsNetworkModel,
  containersIn,
  isAllocated,
  kept,
  meshOf,
  type NetworkModel,
  nodesIn,
  setOf,
  vxlanPortOf,
} from './network-model.ts';
import {
  buildNetwork,
  isPlaced,
  ownNodes,
  placedIn,
  type PortReplica,
  portsOf,
  reachAt,
  reachOf,
} from './network-builders.ts';

/** The nodes whose network state may have changed with a model update. */
export interface AffectedNodes {
  readonly everyone: boolean;
  readonly nodeIds: ReadonlySet<string>;
}

/**
 * The network model, updated incrementally from store events. The cost of a change depends only on the networks that it
 * affects. The model is stale between `follow` and `update`.
 * Invariant: after `update` the model equals that of testing/reference-model.ts for the same view and exposures.
 */
export class NetworkModelCache {
  /** By network: how many tasks of each service are placed in it. Counts, so that events may overtake the survey. */
  private readonly taskCounts = new Map<string, Map<string, number>>();
  /** Services with a virtual address, by network. */
  private readonly servicesOf = new Map<string, Set<string>>();
  private readonly nodesOf = new Map<string, ReadonlySet<string>>();
  /** Nodes that have reported containers. */
  private readonly containerHosts = new Set<string>();
  /** The published ports of each service that has any. */
  private readonly portsOfService = new Map<string, readonly PublishedPort[]>();
  private readonly replicasOfService = new Map<string, readonly PortReplica[]>();
  /** Networks to look at, and in them the services; or everything. */
  private readonly dirtyNetworks = new Map<string, Set<string> | typeof EVERYTHING>();
  /** Services and standalone containers whose published ports may have changed. */
  private readonly dirtyServices = new Set<string>();
  /** Nodes whose networks have changed, and that no update has named yet. */
  private concerned = new Set<string>();
  private isMeshDirty = true;
  private isClusterDirty = true;
  private vxlanPort = 0;
  private encryptionStage: number | undefined;
  private peers: readonly NetworkPeer[] = [];
  private meshIndexes: ReadonlyMap<string, number> = new Map();
  private ports: readonly PublishedPort[] = [];
  private portsOfNode: ReadonlyMap<string, readonly PublishedPort[]> = new Map();
  private readonly networks = new Map<string, NodeNetwork>();
  private readonly networksOfNode = new Map<string, Set<string>>();
  private readonly ownPorts: readonly number[];

  /** `ownPorts` are the TCP ports in this manager's settings, which no service takes over. */
  constructor(ownPorts: readonly number[] = []) {
    this.ownPorts = ownPorts;
  }

  /**
   * Loads the whole view. Runs once, to completion, before the first `update`. The view and the exposures may change
   * between steps, provided that the cache follows them from the first step on.
   */
  *initialSync(view: StoreView, exposures: Exposures): Steps<void> {
    for (const node of view.list('node')) if (node.containerAttachments.length > 0) this.containerHosts.add(node.id);
    for (const service of view.list('service')) this.enterService(service);
    for (const { id } of view.list('container')) this.dirtyServices.add(id);
    yield* inSteps(view.capture('task'), (task) => this.countTask(task, 1));
    for (const { id } of view.list('network')) this.dirtyNetworks.set(id, EVERYTHING);
    yield* this.updateInSteps(view, exposures);
  }

  get isDirty(): boolean {
    return this.isMeshDirty || this.isClusterDirty || this.dirtyNetworks.size > 0 || this.dirtyServices.size > 0;
  }

  /** The model as of the last update. It changes with the next one. */
  get model(): NetworkModel {
    const { vxlanPort, encryptionStage, peers, meshIndexes, networks, networksOfNode, ports, portsOfNode } = this;
    return { vxlanPort, encryptionStage, peers, meshIndexes, networks, networksOfNode, ports, portsOfNode };
  }

  /** Notes what a change is about. To be called for every event of the store, in order; `view` is as of the event. */
  readonly follow = followKinds<void, [StoreView]>(
    {
      task: (event) => this.followTask(event),
      service: (event, view) => void (affectsNetworkModel(event) && this.followService(event, view)),
      node: (event, view) => this.followNode(event, view),
      network: ({ object }) => void this.dirtyNetworks.set(object.id, EVERYTHING),
      cluster: () => void (this.isClusterDirty = true),
      container: (event) => this.followStandalone(event),
    },
    undefined,
  );

  /** Notes where the ways in and out have gone on. */
  followExposures(steps: readonly ExposureStep[], view: StoreView): void {
    for (const { taskId, before, after } of steps) {
      if (before?.stage !== after?.stage) this.followStage(view.get('task', taskId), before?.stage, after?.stage);
    }
  }

  /** Brings the model up to the view, and says who may have to be told. */
  update(view: StoreView, exposures: Exposures): AffectedNodes {
    return atOnce(this.updateInSteps(view, exposures));
  }

  /**
   * The same, one network at a time: the loss of some nodes touches nearly all. At the end the model holds at least
   * what had been followed at the first step. An `update` in between names the nodes that were found so far, too.
   */
  *updateInSteps(view: StoreView, exposures: Exposures): Steps<AffectedNodes> {
    for (const networkId of [...this.dirtyNetworks.keys()]) {
      yield;
      const dirty = this.dirtyNetworks.get(networkId);
      if (dirty !== undefined) this.updateNetwork(networkId, dirty, { view, exposures, concerned: this.concerned });
      this.dirtyNetworks.delete(networkId);
    }
    const nodeIds = this.concerned;
    this.concerned = new Set();
    let everyone = false;
    if (this.dirtyServices.size > 0) everyone = this.rebuildPorts(view, exposures) || everyone;
    if (this.isMeshDirty) everyone = this.rebuildMesh(view) || everyone;
    if (this.isClusterDirty) {
      const encryptionStage = view.cluster()?.encryption?.stage;
      everyone ||= this.vxlanPort !== vxlanPortOf(view) || this.encryptionStage !== encryptionStage;
      this.encryptionStage = encryptionStage;
      this.vxlanPort = vxlanPortOf(view);
      this.isClusterDirty = false;
    }
    return { everyone, nodeIds };
  }

  private followStandalone(event: EventOf<'container'>): void {
    const before = event.action === 'updated' ? forwardedPorts(event.previous) : [];
    if (!deepEqual(before, forwardedPorts(event.object))) this.dirtyServices.add(event.object.id);
  }

  private followTask(event: EventOf<'task'>): void {
    const before = event.action === 'updated' ? event.previous : undefined;
    if (event.action === 'removed') this.countTask(event.object, -1);
    else if (before === undefined) this.countTask(event.object, 1);
    else if (!isEquivalentInModel(before, event.object)) {
      this.countTask(event.object, 1);
      this.countTask(before, -1);
    }
  }

  private countTask(task: Task, sign: 1 | -1): void {
    if (!isOnNode(task)) return;
    for (const { networkId } of task.networks) {
      const counts = this.taskCounts.get(networkId) ?? new Map<string, number>();
      raise(counts, task.serviceId, sign);
      if (counts.size === 0) this.taskCounts.delete(networkId);
      else this.taskCounts.set(networkId, counts);
      this.touch(networkId, task.serviceId);
    }
    this.touchPorts(task.serviceId);
  }

  private touchPorts(serviceId: string): void {
    if (this.portsOfService.has(serviceId)) this.dirtyServices.add(serviceId);
  }

  private followService(event: EventOf<'service'>, view: StoreView): void {
    if (event.action === 'updated') this.leaveService(event.previous);
    if (event.action === 'removed') this.leaveService(event.object);
    else this.enterService(event.object);
    // Also those that it is in by its tasks alone.
    for (const task of view.tasksOfService(event.object.id)) this.touchNetworksOf(task);
  }

  private enterService(service: Service): void {
    for (const { networkId } of service.endpoint.virtualIps) {
      setOf(this.servicesOf, networkId).add(service.id);
      this.touch(networkId, service.id);
    }
    if (service.endpoint.ports.length > 0) this.dirtyServices.add(service.id);
  }

  private leaveService(service: Service): void {
    for (const { networkId } of service.endpoint.virtualIps) {
      dropFrom(this.servicesOf, networkId, service.id);
      this.touch(networkId, service.id);
    }
    if (service.endpoint.ports.length > 0) this.dirtyServices.add(service.id);
  }

  private touchNetworksOf(task: Task): void {
    for (const { networkId } of task.networks) this.touch(networkId, task.serviceId);
  }

  private touch(networkId: string, serviceId: string): void {
    const dirty = this.dirtyNetworks.get(networkId);
    if (dirty === undefined) this.dirtyNetworks.set(networkId, new Set([serviceId]));
    else if (dirty !== EVERYTHING) dirty.add(serviceId);
  }

  private followNode(event: EventOf<'node'>, view: StoreView): void {
    const { object: after } = event;
    const before = event.action === 'updated' ? event.previous : undefined;
    if (before === undefined || !isSamePeer(before, after)) this.isMeshDirty = true;
    const attached = event.action === 'removed' ? [] : after.containerAttachments;
    const attachedBefore =
      event.action === 'removed' ? after.containerAttachments : (before?.containerAttachments ?? []);
    this.followContainers(after.id, attachedBefore, attached);
    if (before !== undefined && isSameHost(before, after)) return;
    for (const task of view.tasksOnNode(after.id)) {
      this.touchNetworksOf(task);
      this.touchPorts(task.serviceId);
    }
  }

  private followContainers(
    nodeId: string,
    before: Node['containerAttachments'],
    after: Node['containerAttachments'],
  ): void {
    if (after.length > 0) this.containerHosts.add(nodeId);
    else this.containerHosts.delete(nodeId);
    if (deepEqual(before, after)) return;
    for (const { networkId } of [...before, ...after]) this.dirtyNetworks.set(networkId, EVERYTHING);
  }

  private followStage(
    task: Task | undefined,
    before: ExposureStage | undefined,
    after: ExposureStage | undefined,
  ): void {
    if (task === undefined) return;
    const isWanted = task.desiredState === 'running';
    const [was, is] = [reachAt(before, isWanted), reachAt(after, isWanted)];
    if (was.virtualIps !== is.virtualIps) this.touchNetworksOf(task);
    if (was.ports !== is.ports) this.touchPorts(task.serviceId);
  }

  private updateNetwork(
    networkId: string,
    dirty: ReadonlySet<string> | typeof EVERYTHING,
    { view, exposures, concerned }: NetworkUpdate,
  ): void {
    const network = view.get('network', networkId);
    const before = this.networks.get(networkId);
    const nodesBefore = this.nodesOf.get(networkId) ?? NOBODY;
    if (network === undefined || !isAllocated(network)) {
      this.networks.delete(networkId);
      this.moveNodes(networkId, nodesBefore, NOBODY, concerned);
      return;
    }
    const after =
      before === undefined || dirty === EVERYTHING
        ? reuseUnchanged(before, this.buildWhole(network, view, exposures))
        : patchedNetwork(before, network, { dirty, view, exposures });
    this.networks.set(networkId, after);
    if (after === before && dirty !== EVERYTHING) return;
    // Mostly its tasks have started or ended where they are.
    const isSamePlaces = dirty !== EVERYTHING && after.endpoints === before?.endpoints;
    const nodes = isSamePlaces ? nodesBefore : nodesIn(network, after.endpoints);
    if (!isSamePlaces) this.moveNodes(networkId, nodesBefore, nodes, concerned);
    if (after !== before) for (const nodeId of nodes) concerned.add(nodeId);
  }

  private buildWhole(network: Network, view: StoreView, exposures: Exposures): NodeNetwork {
    const tasks = placedIn(view, network.id, this.taskCounts.get(network.id)?.keys() ?? []);
    const services = this.servicesIn(network.id, tasks, view);
    const containers = containersIn(this.hostsOfContainers(view), network);
    return buildNetwork(view, network, exposures, { tasks, services, containers });
  }

  private servicesIn(networkId: string, tasks: readonly Task[], view: StoreView): readonly Service[] {
    const ids = new Set([...(this.servicesOf.get(networkId) ?? NOBODY), ...tasks.map(({ serviceId }) => serviceId)]);
    return [...ids].sort(compareText).flatMap((serviceId) => view.get('service', serviceId) ?? []);
  }

  private hostsOfContainers(view: StoreView): readonly Node[] {
    return [...this.containerHosts].sort(compareText).flatMap((nodeId) => view.get('node', nodeId) ?? []);
  }

  private moveNodes(
    networkId: string,
    before: ReadonlySet<string>,
    after: ReadonlySet<string>,
    concerned: Set<string>,
  ): void {
    for (const nodeId of before) {
      if (after.has(nodeId)) continue;
      dropFrom(this.networksOfNode, nodeId, networkId);
      concerned.add(nodeId);
    }
    for (const nodeId of after) {
      if (before.has(nodeId)) continue;
      setOf(this.networksOfNode, nodeId).add(networkId);
      concerned.add(nodeId);
    }
    if (after.size === 0) this.nodesOf.delete(networkId);
    else this.nodesOf.set(networkId, after);
  }

  /** True when anybody's ports look different. */
  private rebuildPorts(view: StoreView, exposures: Exposures): boolean {
    for (const serviceId of this.dirtyServices)
      this.rebuildPortsOf(view.get('service', serviceId), serviceId, view, exposures);
    this.dirtyServices.clear();
    const ports = kept(
      this.ports,
      withContainerPorts(view, [...this.portsOfService.values()].flat()).sort(comparePorts),
    );
    const replicas = [...this.replicasOfService.values()].flat();
    const portsOfNode = new Map(ownNodes(replicas).map((nodeId) => [nodeId, this.portsFor(nodeId, view)]));
    const isSame = ports === this.ports && deepEqual([...portsOfNode], [...this.portsOfNode]);
    this.ports = ports;
    this.portsOfNode = portsOfNode;
    return !isSame;
  }

  private rebuildPortsOf(service: Service | undefined, serviceId: string, view: StoreView, exposures: Exposures): void {
    if (service === undefined || service.endpoint.ports.length === 0) {
      this.portsOfService.delete(serviceId);
      this.replicasOfService.delete(serviceId);
      return;
    }
    const replicas = view
      .tasksOfService(serviceId)
      .filter((task) => isPlaced(view, task))
      .map((task) => ({ task, reach: reachOf(view, task, exposures) }))
      .filter(({ reach }) => reach.ports !== 'nowhere');
    this.replicasOfService.set(serviceId, replicas);
    this.portsOfService.set(serviceId, portsOf(view, service, replicas, '', this.ownPorts));
  }

  private portsFor(nodeId: string, view: StoreView): readonly PublishedPort[] {
    const lists = [...this.portsOfService].map(([serviceId, ports]) => {
      const replicas = this.replicasOfService.get(serviceId) ?? [];
      const isOwn = replicas.some(({ task, reach }) => reach.ports === 'own-node' && task.nodeId === nodeId);
      return isOwn
        ? portsOf(view, mustExist(view.get('service', serviceId), 'the service'), replicas, nodeId, this.ownPorts)
        : ports;
    });
    return withContainerPorts(view, lists.flat()).sort(comparePorts);
  }

  private rebuildMesh(view: StoreView): boolean {
    const { peers, meshIndexes } = meshOf(view);
    const isSame = deepEqual(peers, this.peers) && deepEqual([...meshIndexes], [...this.meshIndexes]);
    this.peers = kept(this.peers, peers);
    this.meshIndexes = meshIndexes;
    this.isMeshDirty = false;
    return !isSame;
  }
}

const NOBODY: ReadonlySet<string> = new Set();
const EVERYTHING = 'everything';

interface NetworkUpdate {
  readonly view: StoreView;
  readonly exposures: Exposures;
  /** Takes up the nodes that may have to be told. */
  readonly concerned: Set<string>;
}

function dropFrom(sets: Map<string, Set<string>>, key: string, value: string): void {
  const present = sets.get(key);
  if (present?.delete(value) === true && present.size === 0) sets.delete(key);
}

const endpointKey = (endpoint: NetworkEndpoint): string => endpoint.taskId;
const serviceKey = (service: NetworkService): string => service.serviceId;

/**
 * The network after changes of some services and their tasks: made anew for these alone, since a network may have
 * thousands. The same object when nothing looks different.
 */
function patchedNetwork(
  before: NodeNetwork,
  network: Network,
  changed: { readonly dirty: ReadonlySet<string>; readonly view: StoreView; readonly exposures: Exposures },
): NodeNetwork {
  const { dirty, view, exposures } = changed;
  const tasks = placedIn(view, network.id, dirty);
  const services = [...dirty].sort(compareText).flatMap((serviceId) => view.get('service', serviceId) ?? []);
  const part = buildNetwork(view, network, exposures, { tasks, services, containers: before.containers });
  const isDirty = ({ names }: NetworkEndpoint): boolean => dirty.has(names?.serviceId ?? '');
  const endpoints = replaced(before.endpoints, part.endpoints, { isOld: isDirty, keyOf: endpointKey });
  const isOld = ({ serviceId }: NetworkService): boolean => dirty.has(serviceId);
  const patched = replaced(before.services, part.services, { isOld, keyOf: serviceKey });
  const isSame = endpoints === before.endpoints && patched === before.services;
  return isSame ? before : { ...before, endpoints, services: patched };
}

/** A rebuilt network that shares every unchanged member with the previous one. */
function reuseUnchanged(before: NodeNetwork | undefined, built: NodeNetwork): NodeNetwork {
  if (before === undefined) return built;
  const isOld = (): boolean => true;
  const endpoints = replaced(before.endpoints, built.endpoints, { isOld, keyOf: endpointKey });
  const services = replaced(before.services, built.services, { isOld, keyOf: serviceKey });
  const after = { ...built, endpoints, services };
  return deepEqual(before, after) ? before : after;
}
