import type { NetworkState } from '@skep/contracts';
import { firstAddress, mustParseSubnet, type ReservedRanges } from '@skep/objects';
import {
  DUAL_GATEWAY_BRIDGE,
  DUAL_GATEWAY_IPV6_ADDRESS,
  DUAL_GATEWAY_IPV6_SUBNET,
  DUAL_GATEWAY_NETWORK,
  GATEWAY_BRIDGE,
  GATEWAY_NETWORK,
} from './data-plane-names.ts';

/**
 * A bridge behind the default route of tasks, with the engine's network on it. There are two on nodes that have tasks
 * with IPv6: the engine gives an address of every kind that a network has to everybody on it, and who did not ask for
 * IPv6 is to see none.
 */
export interface Gateway {
  readonly bridge: string;
  /** The engine's network, and the value of its label. */
  readonly network: string;
  readonly label: string;
  readonly subnet: string;
  readonly address: string;
  readonly ipv6?: { readonly subnet: string; readonly gateway: string };
}

/** Mark the gateways' engine networks among those of the cluster's networks. */
const GATEWAY_LABEL_VALUE = 'gateway';
const DUAL_GATEWAY_LABEL_VALUE = 'gateway6';

/** Whether the node has a task with IPv6, or is about to get one. */
function wantsDualGateway(state: NetworkState | undefined): boolean {
  return state?.networks.some((network) => network.ipv6 !== undefined) === true;
}

/** Whether connections to published ports reach replicas over IPv6, on or through this node. */
export function needsIpv6Mesh(state: NetworkState): boolean {
  if (state.meshIndex === 0) return false;
  return wantsDualGateway(state) || state.ports.some((port) => port.backends.some((one) => one.hasIpv6 === true));
}

export function plainGateway({ gateway: subnet }: ReservedRanges): Gateway {
  return {
    bridge: GATEWAY_BRIDGE,
    network: GATEWAY_NETWORK,
    label: GATEWAY_LABEL_VALUE,
    subnet,
    address: firstAddress(mustParseSubnet(subnet)),
  };
}

export function dualGateway({ dualGateway: subnet }: ReservedRanges): Gateway {
  return {
    bridge: DUAL_GATEWAY_BRIDGE,
    network: DUAL_GATEWAY_NETWORK,
    label: DUAL_GATEWAY_LABEL_VALUE,
    subnet,
    address: firstAddress(mustParseSubnet(subnet)),
    ipv6: { subnet: DUAL_GATEWAY_IPV6_SUBNET, gateway: DUAL_GATEWAY_IPV6_ADDRESS },
  };
}

/** The gateways that a node has with this state. */
export function gatewaysFor(state: NetworkState | undefined, ranges: ReservedRanges): Gateway[] {
  return wantsDualGateway(state) ? [plainGateway(ranges), dualGateway(ranges)] : [plainGateway(ranges)];
}

/** Where containers ask for names. */
export function nameAddressesOf(state: NetworkState | undefined, ranges: ReservedRanges): string[] {
  const gateways = gatewaysFor(state, ranges).map((gateway) => gateway.address);
  return [...gateways, ...(state?.networks ?? []).map((network) => network.gateway)];
}

/**
 * Lines of `ip` that have the node ask again who has a new container's address on the gateway bridge. Needed where
 * there are internal networks: either this container or whoever had the address before may be one of theirs
 * (confinedMac).
 */
export function formerNeighbour(
  addresses: Readonly<Record<string, string>>,
  state: NetworkState | undefined,
): string[] {
  if (state?.networks.some((network) => network.internal) !== true) return [];
  const bridges = { [GATEWAY_NETWORK]: GATEWAY_BRIDGE, [DUAL_GATEWAY_NETWORK]: DUAL_GATEWAY_BRIDGE };
  return Object.entries(bridges).flatMap(([network, bridge]) => {
    const address = addresses[network] ?? '';
    return address === '' ? [] : [`neighbour flush to ${address} dev ${bridge}`];
  });
}

/** The state for a node whose kernel knows no IPv6: its other half works on. */
export function withoutIpv6(state: NetworkState): NetworkState {
  return {
    ...state,
    networks: state.networks.map(({ ipv6: _ipv6, ...network }) => network),
    ports: state.ports.map((port) => ({
      ...port,
      backends: port.backends.map(({ hasIpv6: _hasIpv6, ...backend }) => backend),
    })),
  };
}
