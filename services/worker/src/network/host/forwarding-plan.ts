import type { ForwardingEntry, Neighbour } from '@skep/adapter-iproute';
import type { DevicePlan } from './link-plan.ts';

/** A remote endpoint behind a tunnel: a task on another node, or that node itself. */
export interface RemoteEndpoint {
  /** The tunnel's device on this node. */
  readonly device: string;
  /** Address inside the network. */
  readonly address: string;
  readonly mac: string;
  /** Underlay address of its node. */
  readonly node: string;
  /** Whether the tunnel is a bridge port, so that the bridge's forwarding table needs an entry too. */
  readonly isBridged: boolean;
}

export interface ObservedForwarding {
  readonly forwarding: readonly ForwardingEntry[];
  readonly neighbours: readonly Neighbour[];
}

/**
 * The commands that leave the given devices with entries for exactly these remote endpoints. Deletions come first,
 * because a task that has moved to this node must lose its remote entry before anything is sent to it.
 */
export function planForwarding(
  remoteEndpoints: readonly RemoteEndpoint[],
  devices: ReadonlySet<string>,
  observed: ObservedForwarding,
): DevicePlan {
  const bridge = planEntries(
    remoteEndpoints.flatMap(entriesOf),
    observed.forwarding.filter((entry) => devices.has(entry.device)),
    { keyOf: forwardingKey, isEqual: (a, b) => a.destination === b.destination, remove: forgetEntry, put: putEntry },
  );
  const ip = planEntries(
    remoteEndpoints.map(neighbourOf),
    observed.neighbours.filter((neighbour) => devices.has(neighbour.device)),
    { keyOf: neighbourKey, isEqual: (a, b) => a.mac === b.mac, remove: forgetNeighbour, put: putNeighbour },
  );
  return { ip, bridge };
}

/** The entries that the kernel has once these remote endpoints are applied. */
export function entriesFor(remoteEndpoints: readonly RemoteEndpoint[]): ObservedForwarding {
  return { forwarding: remoteEndpoints.flatMap(entriesOf), neighbours: remoteEndpoints.map(neighbourOf) };
}

interface EntryKind<T> {
  readonly keyOf: (entry: T) => string;
  readonly isEqual: (a: T, b: T) => boolean;
  readonly remove: (entry: T) => string;
  readonly put: (entry: T) => string;
}

function planEntries<T>(desired: readonly T[], observed: readonly T[], kind: EntryKind<T>): string[] {
  const wanted = new Map(desired.map((entry) => [kind.keyOf(entry), entry]));
  const present = new Map(observed.map((entry) => [kind.keyOf(entry), entry]));
  const removals = observed.filter((entry) => !wanted.has(kind.keyOf(entry))).map(kind.remove);
  const additions = [...wanted].filter(([key, entry]) => {
    const have = present.get(key);
    return have === undefined || !kind.isEqual(have, entry);
  });
  return [...removals, ...additions.map(([, entry]) => kind.put(entry))];
}

function entriesOf(remote: RemoteEndpoint): ForwardingEntry[] {
  const { device, mac, node, isBridged } = remote;
  const tunnel: ForwardingEntry = { device, mac, table: 'tunnel', destination: node };
  return isBridged ? [tunnel, { device, mac, table: 'bridge', destination: '' }] : [tunnel];
}

function neighbourOf({ device, address, mac }: RemoteEndpoint): Neighbour {
  return { device, address, mac };
}

function forwardingKey(entry: ForwardingEntry): string {
  return `${entry.device} ${entry.table} ${entry.mac}`;
}

function forgetEntry(entry: ForwardingEntry): string {
  if (entry.table === 'bridge') return `fdb del ${entry.mac} dev ${entry.device} master`;
  return `fdb del ${entry.mac} dev ${entry.device} dst ${entry.destination} self`;
}

function putEntry(entry: ForwardingEntry): string {
  if (entry.table === 'bridge') return `fdb replace ${entry.mac} dev ${entry.device} master static`;
  return `fdb replace ${entry.mac} dev ${entry.device} dst ${entry.destination} self static`;
}

function neighbourKey(neighbour: Neighbour): string {
  return `${neighbour.device} ${neighbour.address}`;
}

function forgetNeighbour(neighbour: Neighbour): string {
  return `neighbour del ${neighbour.address} dev ${neighbour.device}`;
}

function putNeighbour(neighbour: Neighbour): string {
  return `neighbour replace ${neighbour.address} lladdr ${neighbour.mac} dev ${neighbour.device} nud permanent`;
}
