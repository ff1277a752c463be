import type { Network, Node, NodeNetwork } from '@skep/contracts';
import { deepEqual, mustParseSubnet, parseSubnet, subnetsOverlap } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';
import { NO_EXPOSURES } from './exposure.ts';
import { buildNetwork } from './network-builders.ts';
import { isAllocated } from './network-model.ts';

/** Selections are compared by identity, so each version of the network is built once. */
const built = new WeakMap<Network, NodeNetwork>();

/**
 * The `default` network without its members, for a node that has no task on it. The node sets it up in advance, so that
 * its first task there need not wait, and gets no updates about other nodes' tasks. Undefined if the subnet would hide
 * one of the node's own routes.
 */
export function standbyNetworkOf(view: StoreView, nodeId: string): NodeNetwork | undefined {
  const network = view.get('network', view.cluster()?.defaultNetworkId ?? '');
  if (network === undefined || !isAllocated(network) || !hasRoomFor(network, view.get('node', nodeId)))
    return undefined;
  const standby =
    built.get(network) ?? buildNetwork(view, network, NO_EXPOSURES, { tasks: [], services: [], containers: [] });
  built.set(network, standby);
  return standby;
}

/** The nodes whose standby network a change may affect. */
export function affectedByStandby(event: ChangeEvent, view: StoreView): 'everyone' | readonly string[] {
  if (event.action !== 'updated') return [];
  if (event.kind === 'network') return event.object.id === view.cluster()?.defaultNetworkId ? 'everyone' : [];
  if (event.kind !== 'node') return [];
  return deepEqual(event.previous.description?.routes, event.object.description?.routes) ? [] : [event.object.id];
}

function hasRoomFor(network: Network, node: Node | undefined): boolean {
  const subnet = mustParseSubnet(network.subnet);
  const overlaps = (text: string): boolean => {
    const other = parseSubnet(text);
    return other !== undefined && subnetsOverlap(subnet, other);
  };
  if (node?.description === undefined || overlaps(`${node.status.address}/32`)) return false;
  return !node.description.routes.some(({ destination }) => overlaps(destination));
}
