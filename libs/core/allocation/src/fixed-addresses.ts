import type { Network } from '@skep/contracts';
import { containsAddress, hostnameIn, parseIpv4, parseSubnet } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { NetworkUsers } from './network-users.ts';

export type AddressRoute =
  | { readonly kind: 'routed'; readonly network: Network }
  | { readonly kind: 'problem'; readonly problem: string };

/** The node that an address of an attachable network is routed to; undefined when it is in no block. */
export function nodeOfAddress(network: Network, address: string): string | undefined {
  return network.addressBlocks.find(({ subnet }) => isIn(subnet, address))?.nodeId;
}

/**
 * The network with a standalone container's fixed address routed to its node. An address outside of all blocks becomes
 * a block of its own, which the allocator then avoids. The same object when nothing has to change.
 */
export function routeFixedAddress(view: StoreView, network: Network, address: string, nodeId: string): AddressRoute {
  const refuse = (why: string): AddressRoute => {
    return { kind: 'problem', problem: `Address ${address} of network "${network.spec.annotations.name}" ${why}.` };
  };
  if (!isIn(network.subnet, address)) return refuse(`is outside its subnet ${network.subnet}`);
  if (address === network.gateway) return refuse('is its gateway. Choose another address');
  const owner = nodeOfAddress(network, address);
  if (owner === nodeId) return { kind: 'routed', network };
  if (owner !== undefined) {
    const name = hostnameIn(view, owner);
    return refuse(`belongs to node ${name}. Choose another address`);
  }
  if (!network.addressBlocks.some((block) => block.nodeId === nodeId)) return refuse('cannot be routed to this node');
  const users = NetworkUsers.fromView(view);
  const held = [
    ...[...users.tasksIn(network.id)].flatMap(({ networks }) => networks),
    ...[...users.servicesIn(network.id)].flatMap(({ endpoint }) => endpoint.virtualIps),
  ];
  if (held.some((one) => one.networkId === network.id && one.address === address)) {
    return refuse('is used by a service. Choose another address');
  }
  const addressBlocks = [...network.addressBlocks, { nodeId, subnet: `${address}/32` }];
  return { kind: 'routed', network: { ...network, addressBlocks } };
}

function isIn(subnet: string, address: string): boolean {
  const [range, parsed] = [parseSubnet(subnet), parseIpv4(address)];
  return range !== undefined && parsed !== undefined && containsAddress(range, parsed);
}
