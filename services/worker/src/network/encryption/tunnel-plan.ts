import type { ObservedRoute, ObservedWireguard } from '@skep/adapter-iproute';
import { mustExist } from '@skep/base';
import type { NetworkState, TunnelKey } from '@skep/contracts';
import { DEFAULT_RESERVED_RANGES, type ReservedRanges } from '@skep/objects';
import { type KeySlot, tunnelAddress, WIREGUARD_PREFIX } from '../model/data-plane-names.ts';
import { reachablePeers } from '../host/host-plan.ts';

/** Another node with which this one shares an encrypted network. */
export interface EncryptedPeer {
  readonly nodeId: string;
  readonly meshIndex: number;
  /** Underlay address. */
  readonly address: string;
  /** The newest first; none while it has announced none. */
  readonly keys: readonly TunnelKey[];
}

/** One of this node's own WireGuard devices as it was last seen. */
export interface OwnTunnel {
  readonly slot: KeySlot;
  readonly device: string;
  /** Public key of a peer -> when a handshake was last completed with it, in seconds since 1970. */
  readonly handshakesAtS: ReadonlyMap<string, number>;
}

/** How this node sends to a peer. */
export interface Way {
  /** The peer's address inside the tunnels. */
  readonly destination: string;
  /** The slot of the own device that it leaves by. */
  readonly slot: KeySlot;
  readonly hasHandshake: boolean;
}

export interface TunnelRoute {
  readonly destination: string;
  readonly device: string;
  readonly source: string;
}

export interface TunnelWays {
  /** Node id -> the way there. */
  readonly ways: ReadonlyMap<string, Way>;
  readonly routes: readonly TunnelRoute[];
  /** Whether nothing is about to change by itself: every peer has one key, and has been heard with it. */
  readonly isSettled: boolean;
}

/** A tunnel whose last handshake is older than this has carried nothing since: WireGuard ends a session after 180 s. */
const ALIVE_S = 300;

/** Seconds between packets that keep a quiet tunnel known to be alive. */
const KEEPALIVE_S = '25';

export function encryptedNetworks(state: NetworkState | undefined): NetworkState['networks'] {
  return (state?.networks ?? []).filter((network) => network.encrypted === true);
}

/** The nodes with a task or an address block in an encrypted network of the state, in order of their ids. */
export function encryptedPeers(state: NetworkState): EncryptedPeer[] {
  const nodeIds = new Set(
    encryptedNetworks(state).flatMap(({ endpoints, addressBlocks }) =>
      [...endpoints, ...addressBlocks].map(({ nodeId }) => nodeId),
    ),
  );
  return reachablePeers(state)
    .filter(({ nodeId }) => nodeIds.has(nodeId))
    .map(({ nodeId, meshIndex, address, encryption }) => ({
      nodeId,
      meshIndex,
      address,
      keys: encryption?.keys ?? [],
    }));
}

/**
 * The peers, each with the key that it has withdrawn while this node still sends to it: the VXLAN devices follow the
 * tunnels, so a key that went at once would take with it what they send until they have. The peer takes packets for it
 * for a minute. `before` and `ways` are as they were last carried.
 */
export function withKeysInUse(
  peers: readonly EncryptedPeer[],
  before: readonly EncryptedPeer[],
  ways: ReadonlyMap<string, Way>,
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): EncryptedPeer[] {
  const known = new Map(before.map((peer) => [peer.nodeId, peer.keys]));
  return peers.map((peer) => {
    const { nodeId, meshIndex, keys } = peer;
    const destination = ways.get(nodeId)?.destination;
    const used = known.get(nodeId)?.find((key) => tunnelAddress(meshIndex, slotOf(key), ranges) === destination);
    // Another key in the same place has taken the address over.
    if (used === undefined || keys.length === 0 || keys.some(({ slot }) => slot === used.slot)) return peer;
    return { ...peer, keys: [...keys, used] };
  });
}

/** What `wg set` must be told. `given` has the endpoints it was told before: peers that roam are left alone. */
export function planDevice(
  want: { readonly publicKey: string; readonly keyFile: string; readonly listenPort: number },
  peers: readonly EncryptedPeer[],
  observed: ObservedWireguard,
  given: ReadonlyMap<string, string>,
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): { readonly settings: readonly string[]; readonly endpoints: ReadonlyMap<string, string> } {
  const settings: string[] = [];
  if (observed.publicKey !== want.publicKey) settings.push('private-key', want.keyFile);
  if (observed.listenPort !== want.listenPort) settings.push('listen-port', String(want.listenPort));
  const keys = peers.flatMap((peer) => peer.keys.map((key) => ({ peer, key })));
  const wanted = new Set(keys.map(({ key }) => key.publicKey));
  for (const { publicKey } of observed.peers) {
    if (!wanted.has(publicKey)) settings.push('peer', publicKey, 'remove');
  }
  const present = new Map(observed.peers.map((peer) => [peer.publicKey, peer]));
  const endpoints = new Map<string, string>();
  for (const { peer, key } of keys) {
    const endpoint = `${peer.address}:${key.listenPort}`;
    const allowed = `${tunnelAddress(peer.meshIndex, slotOf(key), ranges)}/32`;
    endpoints.set(key.publicKey, endpoint);
    const has = present.get(key.publicKey);
    const isSame = has?.allowedIps.length === 1 && has.allowedIps[0] === allowed;
    if (isSame && given.get(key.publicKey) === endpoint) continue;
    settings.push('peer', key.publicKey, 'endpoint', endpoint, 'persistent-keepalive', KEEPALIVE_S);
    // Said again, it would be taken away for a moment.
    if (!isSame) settings.push('allowed-ips', allowed);
  }
  return { settings, endpoints };
}

/**
 * How to send to each peer: to its newest key, from the newest of this node's, of those between which a handshake shows
 * that both ends know of each other. Until one does, from the oldest: that is the one others are most likely to know.
 */
export function chooseWays(
  tunnels: readonly OwnTunnel[],
  peers: readonly EncryptedPeer[],
  ownMeshIndex: number,
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): TunnelWays {
  const ways = new Map<string, Way>();
  const routes: TunnelRoute[] = [];
  for (const { nodeId, meshIndex, keys } of peers) {
    const candidates = keys.map((key) => {
      const heard = tunnels.find((tunnel) => (tunnel.handshakesAtS.get(key.publicKey) ?? 0) > 0);
      const tunnel = heard ?? mustExist(tunnels.at(-1), 'an own tunnel');
      const destination = tunnelAddress(meshIndex, slotOf(key), ranges);
      routes.push({ destination, device: tunnel.device, source: tunnelAddress(ownMeshIndex, tunnel.slot, ranges) });
      return { destination, slot: tunnel.slot, hasHandshake: heard !== undefined };
    });
    const way = candidates.find(({ hasHandshake }) => hasHandshake) ?? candidates[0];
    if (way !== undefined) ways.set(nodeId, way);
  }
  const isSettled =
    tunnels.length === 1 &&
    peers.every(({ nodeId, keys }) => keys.length === 1 && ways.get(nodeId)?.hasHandshake === true);
  return { ways, routes, isSettled };
}

/** Whether no peer that is heard needs the older of two tunnels any more. */
export function isNewestInUse(
  tunnels: readonly OwnTunnel[],
  peers: readonly EncryptedPeer[],
  ways: ReadonlyMap<string, Way>,
  nowS: number,
): boolean {
  const [newest, older] = tunnels;
  if (newest === undefined || older === undefined) return true;
  return peers.every(({ nodeId, keys }) => {
    const isHeard = keys.some(({ publicKey }) => nowS - (older.handshakesAtS.get(publicKey) ?? 0) < ALIVE_S);
    const way = ways.get(nodeId);
    return !isHeard || (way?.slot === newest.slot && way.hasHandshake);
  });
}

/** Lines for `ip -batch` that make these the routes through our devices. `observed` has the routes of those devices. */
export function planTunnelRoutes(wanted: readonly TunnelRoute[], observed: readonly ObservedRoute[]): string[] {
  const present = observed.filter(({ table, device }) => table === 'main' && device.startsWith(WIREGUARD_PREFIX));
  const puts = wanted
    .filter(
      ({ destination, device }) => !present.some((one) => one.destination === destination && one.device === device),
    )
    .map(({ destination, device, source }) => `route replace ${destination}/32 dev ${device} src ${source}`);
  const removals = present
    .filter((one) => !wanted.some(({ destination }) => destination === one.destination))
    .map(({ destination, device }) => `route del ${destination} dev ${device}`);
  return [...puts, ...removals];
}

function slotOf({ slot }: TunnelKey): KeySlot {
  return slot === 0 ? 0 : 1;
}
