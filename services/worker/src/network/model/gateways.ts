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
 * The bridge behind tasks' default route, with the engine's network on it. Nodes with IPv6 tasks have two, because the
 * engine gives every container an address of each family that its network has, and other tasks must not get IPv6.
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

/** The values of NETWORK_LABEL that identify the gateways' engine networks. */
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

/** The addresses on which the containers' DNS server listens. */
export function nameAddressesOf(state: NetworkState | undefined, ranges: ReservedRanges): string[] {
  const gateways = gatewaysFor(state, ranges).map((gateway) => gateway.address);
  return [...gateways, ...(state?.networks ?? []).map((network) => network.gateway)];
}

/**
 * The `ip` lines that flush the neighbour entry for a new container's gateway address. This is needed only with
 * internal networks, where this container or the address's previous owner may have a `confinedMac`.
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

/** The state without IPv6, for a node whose kernel does not support it. IPv4 keeps working. */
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
