import type { ConnectionMatch } from '@skep/adapter-iproute';
import type { NetworkState, NodeNetwork, PublishedPort } from '@skep/contracts';
import { DEFAULT_RESERVED_RANGES, type ReservedRanges } from '@skep/objects';
import { type AddressFamily, ipv4Family, IPV6 } from '../model/address-family.ts';
import { needsIpv6Mesh } from '../model/gateways.ts';
import { reachablePeers } from '../host/host-plan.ts';
import type { LocalContainer } from '../model/local-containers.ts';
import { gatewayAddressOf, gatewayIpv6AddressOf, networksOf } from '../model/local-containers.ts';

/** Conntrack entries to delete, and the namespace that has them. */
export interface StaleConnections {
  readonly where: { readonly kind: 'host' } | { readonly kind: 'process'; readonly pid: number };
  readonly matches: readonly ConnectionMatch[];
}

/**
 * By network ID, the conntrack entries that lead to backends that are gone. A replica that was removed from a virtual
 * IP keeps its TCP connections until it ends, but UDP flows never close, so their entries are deleted at once. An
 * address that has left the network loses all its entries, so that clients get a reset instead of a timeout.
 */
export function staleInNetworks(
  before: NetworkState | undefined,
  after: NetworkState,
): ReadonlyMap<string, readonly ConnectionMatch[]> {
  const now = new Map(after.networks.map((network) => [network.networkId, network]));
  return new Map(
    (before?.networks ?? []).map((network) => [network.networkId, staleIn(network, now.get(network.networkId))]),
  );
}

/** Those entries from `staleInNetworks` that belong to the container's networks in the previous state. */
export function staleInContainer(
  container: LocalContainer,
  before: NetworkState | undefined,
  stale: ReadonlyMap<string, readonly ConnectionMatch[]>,
): StaleConnections[] {
  const networks = networksOf(container, before?.networks ?? []);
  const matches = networks.flatMap(({ networkId }) => stale.get(networkId) ?? []);
  return matches.length === 0 ? [] : [{ where: { kind: 'process', pid: container.pid }, matches }];
}

function staleIn(before: NodeNetwork, after: NodeNetwork | undefined): ConnectionMatch[] {
  const present = endpointAddresses(after);
  const ended = [...endpointAddresses(before)].filter((address) => !present.has(address));
  const stale = ended.map((address): ConnectionMatch => ({ family: familyOf(address), replySource: address }));
  const now = backendsByAddress(after);
  for (const [virtualIp, backends] of backendsByAddress(before)) {
    for (const backend of backends) {
      if (now.get(virtualIp)?.has(backend) === true || !present.has(backend)) continue;
      const family = familyOf(virtualIp);
      stale.push({ family, protocol: 'udp', originalDestination: virtualIp, replySource: backend });
    }
  }
  return stale;
}

/** The addresses that have left the container's networks. */
export function endedAddresses(container: LocalContainer, before: NetworkState, after: NetworkState): string[] {
  const addressesIn = ({ networks }: NetworkState): string[] =>
    networksOf(container, networks).flatMap((network) => [...endpointAddresses(network)]);
  const present = new Set(addressesIn(after));
  return addressesIn(before).filter((address) => !present.has(address));
}

function familyOf(address: string): ConnectionMatch['family'] {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}

function endpointAddresses(network: NodeNetwork | undefined): Set<string> {
  const { endpoints = [], ipv6 } = network ?? {};
  return new Set(
    endpoints.flatMap(({ address, ipv6Address }) =>
      ipv6 === undefined || ipv6Address === undefined ? [address] : [address, ipv6Address],
    ),
  );
}

function backendsByAddress(network: NodeNetwork | undefined): Map<string, Set<string>> {
  const spreads = (network?.services ?? []).flatMap((one) => (one.ipv6 === undefined ? [one] : [one, one.ipv6]));
  return new Map(spreads.filter((one) => one.virtualIp !== '').map((one) => [one.virtualIp, new Set(one.backends)]));
}

/** The conntrack entries of published ports that lead to backends that are gone. */
export function stalePublished(
  before: NetworkState | undefined,
  after: NetworkState,
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): StaleConnections[] {
  const matches = [...staleDatagrams(before, after), ...lostStreams(before, after, ipv4Family(ranges))];
  return matches.length === 0 ? [] : [{ where: { kind: 'host' }, matches }];
}

/**
 * UDP flows never close, so they would stay bound to a removed replica, or to the node itself if they began before the
 * port had one. All of the port's entries are deleted. Flows that were still valid are simply balanced again.
 */
function staleDatagrams(before: NetworkState | undefined, after: NetworkState): ConnectionMatch[] {
  const had = portsOf(before, 'udp');
  const has = portsOf(after, 'udp');
  return [...new Set([...had.keys(), ...has.keys()])].flatMap((originalPort): ConnectionMatch[] => {
    const former = had.get(originalPort)?.backends ?? [];
    const present = has.get(originalPort)?.backends ?? [];
    const staying = new Set(present.map(({ taskId }) => taskId));
    const hasOpened = former.length === 0 && present.length > 0;
    if (!hasOpened && former.every(({ taskId }) => staying.has(taskId))) return [];
    const match = { protocol: 'udp', originalPort } as const;
    const hasIpv6 = [...former, ...present].some((backend) => backend.hasIpv6 === true);
    return [{ family: 'ipv4', ...match }, ...(hasIpv6 ? [{ family: 'ipv6', ...match } as const] : [])];
  });
}

/** The TCP connections that were forwarded to a node that has since been lost with its replicas. */
function lostStreams(before: NetworkState | undefined, after: NetworkState, ipv4: AddressFamily): ConnectionMatch[] {
  const had = portsOf(before, 'tcp');
  const meshIndexes = new Map(reachablePeers(after).map((peer) => [peer.nodeId, peer.meshIndex]));
  const families = needsIpv6Mesh(after) ? [ipv4, IPV6] : [ipv4];
  return [...portsOf(after, 'tcp')].flatMap(([originalPort, { lostNodes }]) => {
    const known = had.get(originalPort)?.lostNodes?.nodeIds ?? [];
    const lost = (lostNodes?.nodeIds ?? []).filter((nodeId) => !known.includes(nodeId));
    const addresses = lost
      .flatMap((nodeId) => meshIndexes.get(nodeId) ?? [])
      .flatMap((meshIndex) => families.map((family) => family.meshAddress(meshIndex)));
    return addresses.map((replySource): ConnectionMatch => {
      return { family: familyOf(replySource), protocol: 'tcp', originalPort, replySource };
    });
  });
}

/** The ports of one protocol, by published port number. */
function portsOf(
  state: NetworkState | undefined,
  protocol: PublishedPort['protocol'],
): ReadonlyMap<number, PublishedPort> {
  const ports = (state?.ports ?? []).filter((port) => port.protocol === protocol);
  return new Map(ports.map((port) => [port.publishedPort, port]));
}

/** The conntrack entries that lead to a local container that has ended. */
export function staleOfEnded(container: LocalContainer): StaleConnections[] {
  const addresses = [gatewayAddressOf(container), gatewayIpv6AddressOf(container)];
  const matches = addresses.flatMap((address): ConnectionMatch[] =>
    address === undefined ? [] : [{ family: familyOf(address), replySource: address }],
  );
  return matches.length === 0 ? [] : [{ where: { kind: 'host' }, matches }];
}
