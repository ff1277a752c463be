import type { Listener } from '@skep/adapter-iproute';
import type { NetworkState, PublishedPort } from '@skep/contracts';
import { type AddressFamily, canonicalAddress, IPV4, IPV6 } from '../model/address-family.ts';
import type {
  HostListener,
  LocalBackend,
  MeshPort,
  PortBinding,
  RelayedPort,
  RemoteBackend,
  SpecificListener,
} from './mesh-port.ts';
import { weightAt } from '../model/spread.ts';

/**
 * Why a published port is not open here as its service asks. `port-held`: a process of the node serves it, on every
 * address ("0.0.0.0", "::") or on one. `address-absent`, `interface-absent`: the node does not have where it is to be
 * open. `sctp-unsupported`: the kernel cannot translate SCTP. With `late-listener` it is open: a process began to
 * listen there afterwards, and gets none of its connections.
 */
export interface PortObstacle {
  readonly code: 'port-held' | 'late-listener' | 'address-absent' | 'interface-absent' | 'sctp-unsupported';
  readonly port: PublishedPort;
  /** Who listens there. */
  readonly listener?: Listener;
}

/** A published port that a process of the node already serves, so that the agent leaves it to that process. */
export interface PortConflict {
  readonly protocol: 'tcp' | 'udp';
  readonly publishedPort: number;
  readonly serviceId: string;
  /**
   * "0.0.0.0" or "::" when the port is not published on this node at all; else the one address it is not published on.
   */
  readonly address: string;
}

export interface PublishedPortsInput {
  readonly ports: readonly PublishedPort[];
  /** Node id -> mesh index, of every peer. */
  readonly peerIndexes: ReadonlyMap<string, number>;
  /** Task id -> address of the family on the gateway bridge, of this node's running containers. */
  readonly localAddresses: ReadonlyMap<string, string>;
  readonly listeners: readonly Listener[];
  /** Sockets of the agent itself, which are not in anybody's way but must stay reachable. */
  readonly ownListeners: readonly HostListener[];
  /** Those of the ports that were open here before anybody else listened on them. */
  readonly openBefore: ReadonlySet<PublishedPort>;
  /** Device -> its addresses of the family on this node. */
  readonly addressesOfDevice: ReadonlyMap<string, readonly string[]>;
  readonly hasSctp: boolean;
  /** Published TCP port -> the agent's socket that relays it, for ports with the PROXY protocol. */
  readonly relays: ReadonlyMap<number, { readonly address: string; readonly port: number }>;
  /** Default IPv4. */
  readonly family?: AddressFamily;
}

export interface PublishedPortsPlan {
  readonly ports: readonly MeshPort[];
  readonly specificListeners: readonly SpecificListener[];
  readonly obstacles: readonly PortObstacle[];
}

/**
 * Decides which published ports this node takes, and where their connections go. A port that a process of the node
 * served first on every address stays that process's; one served on a single address is published on the others. A port
 * that is to be open on one address or device is open there or nowhere. What other nodes send here finds the replicas
 * all the same: they know nothing of this node's processes and addresses.
 */
export function planPublishedPorts(input: PublishedPortsInput): PublishedPortsPlan {
  const ports: MeshPort[] = [];
  const specific = new Map<string, SpecificListener>();
  const obstacles: PortObstacle[] = [];
  const { family = IPV4 } = input;
  for (const listener of input.ownListeners) specific.set(listenerKey(listener), listener);
  for (const port of input.ports.filter((one) => isFor(family, one))) {
    const binding = bindingOf(port, input);
    const code = obstacleTo(port, binding, input);
    if (code !== undefined) obstacles.push({ code, port });
    if (code === 'sctp-unsupported') continue;
    const busy = input.listeners.filter((one) => one.protocol === port.protocol && one.port === port.publishedPort);
    const foreign = busy.filter(
      (listener) => !specific.has(listenerKey(listener)) && isInTheWay(listener, binding, family),
    );
    const isLate = input.openBefore.has(port);
    const holders: Listener[] = [];
    for (const listener of foreign) {
      // On a loopback address it takes no connection of another machine, and is for the node's own programs.
      const isRival = !family.isLoopback(listener.address) || binding !== undefined;
      if (isRival) obstacles.push({ code: isLate ? 'late-listener' : 'port-held', port, listener });
      if (!isRival || !isLate) holders.push(listener);
    }
    const isHeld = holders.some((listener) => listener.address === family.anyAddress);
    if (!isHeld) for (const listener of holders) specific.set(listenerKey(listener), listener);
    ports.push(toMeshPort(port, isHeld ? { addresses: [] } : binding, input));
  }
  return { ports, specificListeners: [...specific.values()], obstacles };
}

/**
 * The ports that this node's tables translate. That of a standalone container on this node is left to the engine, whose
 * rules also take the connections that other nodes forward to the mesh address.
 */
export function meshPortsOf({ ports, peers }: Pick<NetworkState, 'ports' | 'peers'>): PublishedPort[] {
  const others = new Set(peers.map(({ nodeId }) => nodeId));
  return ports.filter(
    ({ standalone, backends }) => standalone !== true || backends.some(({ nodeId }) => others.has(nodeId)),
  );
}

/** The ports that the agent must relay: those with the PROXY protocol and a replica on this node. */
export function relayedPorts(
  ports: readonly PublishedPort[],
  localAddresses: ReadonlyMap<string, string>,
): RelayedPort[] {
  return ports.flatMap((port): RelayedPort[] => {
    const { publishedPort, targetPort, proxyProtocol, balancing } = port;
    if (proxyProtocol === undefined || port.protocol !== 'tcp') return [];
    const backends = port.backends.flatMap(({ taskId }, index): LocalBackend[] => {
      const address = localAddresses.get(taskId);
      return address === undefined ? [] : [{ taskId, weight: weightAt(balancing, index), address }];
    });
    if (backends.length === 0) return [];
    const staysWithClient = balancing?.sessionAffinity === 'client-address';
    return [{ publishedPort, targetPort, version: proxyProtocol, backends, staysWithClient }];
  });
}

/** Those by IPv4 and by IPv6: a socket on every address of both is in the way once, a missing device missing once. */
export function mergeObstacles(obstacles: readonly PortObstacle[], ipv6: readonly PortObstacle[]): PortObstacle[] {
  const isNews = (one: PortObstacle): boolean =>
    !obstacles.some((other) => other.code === one.code && other.port === one.port);
  return [...obstacles, ...ipv6.filter(isNews)];
}

/** The part of the plan that says which ports are left to processes of the node. */
export function conflictsAmong(obstacles: readonly PortObstacle[]): PortConflict[] {
  return obstacles.flatMap(({ code, port: { publishedPort, serviceId }, listener }): PortConflict[] => {
    if (listener === undefined || code === 'late-listener') return [];
    return [{ protocol: listener.protocol, publishedPort, serviceId, address: listener.address }];
  });
}

/** A port on one address is open there and nowhere else, one on a device by IPv4. */
function isFor(family: AddressFamily, { hostAddress, hostInterface }: PublishedPort): boolean {
  if (hostAddress !== undefined) return hostAddress.includes(':') === (family === IPV6);
  return family !== IPV6 || hostInterface === undefined;
}

/** The addresses that a port is to be open on; undefined for all, none when this node has not got them. */
function bindingOf(port: PublishedPort, input: PublishedPortsInput): PortBinding | undefined {
  const { hostAddress, hostInterface } = port;
  if (hostInterface !== undefined) {
    return { addresses: input.addressesOfDevice.get(hostInterface) ?? [], device: hostInterface };
  }
  if (hostAddress === undefined) return undefined;
  const address = canonicalAddress(hostAddress);
  const isHere = address.startsWith('127.') || [...input.addressesOfDevice.values()].flat().includes(address);
  return { addresses: isHere ? [address] : [] };
}

function obstacleTo(
  port: PublishedPort,
  binding: PortBinding | undefined,
  input: PublishedPortsInput,
): PortObstacle['code'] | undefined {
  if (port.protocol === 'sctp' && !input.hasSctp) return 'sctp-unsupported';
  if (binding === undefined || binding.addresses.length > 0) return undefined;
  return binding.device === undefined ? 'address-absent' : 'interface-absent';
}

function isInTheWay(listener: HostListener, binding: PortBinding | undefined, { anyAddress }: AddressFamily): boolean {
  return binding === undefined || listener.address === anyAddress || binding.addresses.includes(listener.address);
}

function toMeshPort(port: PublishedPort, binding: PortBinding | undefined, input: PublishedPortsInput): MeshPort {
  const localBackends: LocalBackend[] = [];
  const remoteBackends: RemoteBackend[] = [];
  port.backends.forEach(({ taskId, nodeId, hasIpv6 }, index) => {
    if (input.family === IPV6 && hasIpv6 !== true) return;
    const weight = weightAt(port.balancing, index);
    const meshIndex = input.peerIndexes.get(nodeId);
    const address = input.localAddresses.get(taskId);
    if (address !== undefined) localBackends.push({ taskId, weight, address });
    else if (meshIndex !== undefined) remoteBackends.push({ taskId, weight, meshIndex });
    // Else it is said to be here and is not (any more), or on a node that nobody can reach yet.
  });
  const { protocol, publishedPort, targetPort, proxyProtocol } = port;
  const relay = proxyProtocol === undefined ? undefined : input.relays.get(publishedPort);
  // Without the header the replica would take the client's first bytes for one.
  const isRelayMissed = proxyProtocol !== undefined && relay === undefined;
  return {
    protocol,
    publishedPort,
    targetPort,
    localBackends: isRelayMissed ? [] : localBackends,
    remoteBackends,
    staysWithClient: port.balancing?.sessionAffinity === 'client-address',
    ...(binding === undefined ? {} : { binding }),
    ...(relay === undefined ? {} : { relay }),
  };
}

function listenerKey(listener: HostListener): string {
  return `${listener.protocol} ${listener.address} ${listener.port}`;
}
