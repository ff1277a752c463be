import type { Listener } from '@skep/adapter-iproute';
import type { NetworkState, PublishedPort } from '@skep/contracts';
import { type AddressFamily, canonicalAddress, IPV4, IPV6 } from '../model/address-family.ts';
import {
  hasAnyBackend,
  type HostListener,
  type LocalBackend,
  type MeshPort,
  type PortBinding,
  type RelayedPort,
  type RemoteBackend,
  type SpecificListener,
} from './mesh-port.ts';
import { weightAt } from '../model/spread.ts';

/**
 * Why a published port does not work on this node as its service specifies.
 * - `port-held`: a local process listens on it, on all addresses ("0.0.0.0", "::") or on one.
 * - `address-absent`, `interface-absent`: the node lacks the address or interface that it is bound to.
 * - `sctp-unsupported`: the kernel cannot translate SCTP.
 * - `late-listener`: the port is open, but a process started listening on it later and gets no connections.
 */
export interface PortObstacle {
  readonly code: 'port-held' | 'late-listener' | 'address-absent' | 'interface-absent' | 'sctp-unsupported';
  readonly port: PublishedPort;
  /** The conflicting socket. */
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
  /** The agent's own sockets. They are not conflicts, but must stay reachable. */
  readonly ownListeners: readonly HostListener[];
  /** Those of `ports` that were open here before any process listened on them. */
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
  /** The ports that are open only because their service takes them from a process that listened first. */
  readonly takenOver: readonly PublishedPort[];
}

/**
 * Decides which published ports this node opens, and their backends. A port on which a local process listened first is
 * left to it: entirely if it listens on all addresses, and otherwise only on its address. A port bound to an address or
 * device is open only there. Connections forwarded by other nodes always reach the local replicas, because those nodes
 * know nothing about this node's processes and addresses.
 *
 * A port that takes over is open despite such a process, but only while it has a backend: until then it could only
 * refuse the connections that the process still serves.
 */
export function planPublishedPorts(input: PublishedPortsInput): PublishedPortsPlan {
  const ports: MeshPort[] = [];
  const specific = new Map<string, SpecificListener>();
  const obstacles: PortObstacle[] = [];
  const takenOver: PublishedPort[] = [];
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
    const open = toMeshPort(port, binding, input);
    const takesOver = port.takesOver === true && hasAnyBackend(open);
    const holders: Listener[] = [];
    for (const listener of foreign) {
      // A loopback listener serves only local programs, so it does not compete with a port open on all addresses.
      const isRival = !family.isLoopback(listener.address) || binding !== undefined;
      if (isRival && takesOver) {
        if (!isLate) takenOver.push(port);
        continue;
      }
      if (isRival) obstacles.push({ code: isLate ? 'late-listener' : 'port-held', port, listener });
      if (!isRival || !isLate) holders.push(listener);
    }
    const isHeld = holders.some((listener) => listener.address === family.anyAddress);
    if (!isHeld) for (const listener of holders) specific.set(listenerKey(listener), listener);
    ports.push(isHeld ? { ...open, binding: { addresses: [] } } : open);
  }
  return { ports, specificListeners: [...specific.values()], obstacles, takenOver };
}

/**
 * The ports that this node's tables translate. The port of a standalone container on this node is left to the engine,
 * whose rules also handle the connections that other nodes forward to the mesh address.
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

/** Merges the IPv4 and IPv6 obstacles, so that one that affects both families is reported once. */
export function mergeObstacles(obstacles: readonly PortObstacle[], ipv6: readonly PortObstacle[]): PortObstacle[] {
  const isNew = (one: PortObstacle): boolean =>
    !obstacles.some((other) => other.code === one.code && other.port === one.port);
  return [...obstacles, ...ipv6.filter(isNew)];
}

/** The part of the plan that says which ports are left to processes of the node. */
export function conflictsAmong(obstacles: readonly PortObstacle[]): PortConflict[] {
  return obstacles.flatMap(({ code, port: { publishedPort, serviceId }, listener }): PortConflict[] => {
    if (listener === undefined || code === 'late-listener') return [];
    return [{ protocol: listener.protocol, publishedPort, serviceId, address: listener.address }];
  });
}

/** Whether a port applies to a family. One bound to an address has that family, and one bound to a device is IPv4. */
function isFor(family: AddressFamily, { hostAddress, hostInterface }: PublishedPort): boolean {
  if (hostAddress !== undefined) return hostAddress.includes(':') === (family === IPV6);
  return family !== IPV6 || hostInterface === undefined;
}

/** The addresses that a port is bound to. Undefined means all, and an empty list that this node lacks them. */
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
    // Otherwise it is a local replica that is not running, or is on a node that is not reachable yet.
  });
  const { protocol, publishedPort, targetPort, proxyProtocol } = port;
  const relay = proxyProtocol === undefined ? undefined : input.relays.get(publishedPort);
  // Without a relay there is no header, and the replica would misread the client's first bytes as one.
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
