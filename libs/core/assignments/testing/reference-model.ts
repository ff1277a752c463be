import { mustExist } from '@skep/base';
import type { NodeNetwork, PublishedPort, Task } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { withContainerPorts } from '../src/container-ports.ts';
import { type Exposures, NO_EXPOSURES } from '../src/exposure.ts';
import { buildNetwork, isPlaced, ownNodes, type PortReplica, portsOf, reachOf } from '../src/network-builders.ts';
import {
  comparePorts,
  containersIn,
  isAllocated,
  kept,
  meshOf,
  type NetworkModel,
  nodesIn,
  setOf,
  vxlanPortOf,
} from '../src/network-model.ts';
import { selectForNode, toNetworkState, type UnversionedNetworkState } from '../src/network-state.ts';

/** Builds the whole model in one pass, to check NetworkModelCache against. Unchanged parts of `previous` are kept. */
export function computeNetworkModel(
  view: StoreView,
  previous?: NetworkModel,
  exposures: Exposures = NO_EXPOSURES,
): NetworkModel {
  const tasksOf = new Map<string, Task[]>();
  const replicasOf = new Map<string, PortReplica[]>();
  for (const task of view.list('task')) {
    if (!isPlaced(view, task)) continue;
    for (const networkId of new Set(task.networks.map((one) => one.networkId))) listOf(tasksOf, networkId).push(task);
    const reach = reachOf(view, task, exposures);
    if (reach.ports !== 'nowhere') listOf(replicasOf, task.serviceId).push({ task, reach });
  }
  const services = view.list('service');
  const networks = new Map<string, NodeNetwork>();
  const networksOfNode = new Map<string, Set<string>>();
  for (const network of view.list('network')) {
    if (!isAllocated(network)) continue;
    const tasks = tasksOf.get(network.id) ?? [];
    const members = { tasks, services, containers: containersIn(view.list('node'), network) };
    const built = kept(previous?.networks.get(network.id), buildNetwork(view, network, exposures, members));
    networks.set(network.id, built);
    for (const nodeId of nodesIn(network, built.endpoints)) setOf(networksOfNode, nodeId).add(network.id);
  }
  const { peers, meshIndexes } = meshOf(view);
  const portsFor = (nodeId: string): PublishedPort[] => {
    const ports = services.flatMap((service) => portsOf(view, service, replicasOf.get(service.id) ?? [], nodeId));
    return withContainerPorts(view, ports).sort(comparePorts);
  };
  return {
    vxlanPort: vxlanPortOf(view),
    encryptionStage: view.cluster()?.encryption?.stage,
    peers: kept(previous?.peers, peers),
    meshIndexes,
    networks,
    networksOfNode,
    ports: kept(previous?.ports, portsFor('')),
    portsOfNode: new Map(ownNodes([...replicasOf.values()].flat()).map((nodeId) => [nodeId, portsFor(nodeId)])),
  };
}

export function computeNetworkState(model: NetworkModel, nodeId: string): UnversionedNetworkState {
  return toNetworkState(selectForNode(model, nodeId));
}

function listOf<T>(lists: Map<string, T[]>, key: string): T[] {
  if (!lists.has(key)) lists.set(key, []);
  return mustExist(lists.get(key), `the list of ${key}`);
}
