import type { ForwardingEntry, Neighbour } from '@skep/adapter-iproute';
import type { DevicePlan } from './link-plan.ts';

/** Somebody behind a tunnel: a task on another node, or another node itself. */
export interface FarEnd {
  /** The tunnel's device on this node. */
  readonly device: string;
  /** Address inside the network. */
  readonly address: string;
  readonly mac: string;
  /** Underlay address of its node. */
  readonly node: string;
  /** Whether the tunnel is a bridge's port, whose table must then name it too. */
  readonly isBridged: boolean;
}

export interface ObservedForwarding {
  readonly forwarding: readonly ForwardingEntry[];
  readonly neighbours: readonly Neighbour[];
}

/**
 * What makes the tunnels know exactly these far ends. Touches entries of the given devices only. Deletions come first:
 * a task that has moved here must lose its remote entry before anything is sent to it.
 */
export function planForwarding(
  farEnds: readonly FarEnd[],
  devices: ReadonlySet<string>,
  observed: ObservedForwarding,
): DevicePlan {
  const bridge = planEntries(
    farEnds.flatMap(entriesOf),
    observed.forwarding.filter((entry) => devices.has(entry.device)),
    { keyOf: forwardingKey, isEqual: (a, b) => a.destination === b.destination, remove: forgetEntry, put: putEntry },
  );
  const ip = planEntries(
    farEnds.map(neighbourOf),
    observed.neighbours.filter((neighbour) => devices.has(neighbour.device)),
    { keyOf: neighbourKey, isEqual: (a, b) => a.mac === b.mac, remove: forgetNeighbour, put: putNeighbour },
  );
  return { ip, bridge };
}

/** The entries of a kernel that knows exactly these far ends. */
export function entriesFor(farEnds: readonly FarEnd[]): ObservedForwarding {
  return { forwarding: farEnds.flatMap(entriesOf), neighbours: farEnds.map(neighbourOf) };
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

function entriesOf(farEnd: FarEnd): ForwardingEntry[] {
  const { device, mac, node, isBridged } = farEnd;
  const tunnel: ForwardingEntry = { device, mac, table: 'tunnel', destination: node };
  return isBridged ? [tunnel, { device, mac, table: 'bridge', destination: '' }] : [tunnel];
}

function neighbourOf({ device, address, mac }: FarEnd): Neighbour {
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
