import type { ObservedRoute, ObservedWireguard } from '@skep/adapter-iproute';
import { mustExist } from '@skep/base';
import type { NetworkState, TunnelKey } from '@skep/contracts';
import { DEFAULT_RESERVED_RANGES, type ReservedRanges } from '@skep/objects';
import { type KeySlot, tunnelAddress, WIREGUARD_PREFIX } from '../model/data-plane-names.ts';
import { hasReached } from '../model/encryption-stage.ts';
import { reachablePeers } from '../host/host-plan.ts';

/** Another node to which this one has a tunnel. */
export interface EncryptedPeer {
  readonly nodeId: string;
  readonly meshIndex: number;
  /** Underlay address. */
  readonly address: string;
  /** Newest first. Empty until the peer announces a key. */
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
export interface TunnelPath {
  /** The peer's address inside the tunnels. */
  readonly destination: string;
  /** The key slot of the local device that sends to it. */
  readonly slot: KeySlot;
  readonly hasHandshake: boolean;
}

export interface TunnelRoute {
  readonly destination: string;
  readonly device: string;
  readonly source: string;
}

export interface TunnelPaths {
  /** Node ID -> the path to that node. */
  readonly paths: ReadonlyMap<string, TunnelPath>;
  readonly routes: readonly TunnelRoute[];
  /** Whether the paths are stable: this node and every peer have one key, and all handshakes have completed. */
  readonly isSettled: boolean;
}

/** A tunnel whose last handshake is older than this is dead, because WireGuard ends a session after 180 s. */
const ALIVE_S = 300;

/** The keepalive interval in seconds, which keeps handshakes recent on an idle tunnel. */
const KEEPALIVE_S = '25';

export function encryptedNetworks(state: NetworkState | undefined): NetworkState['networks'] {
  return (state?.networks ?? []).filter((network) => network.encrypted === true);
}

/**
 * All other nodes if the cluster is encrypted, and otherwise those with a task or an address block in an encrypted
 * network of the state. In order of their ids.
 */
export function encryptedPeers(state: NetworkState): EncryptedPeer[] {
  const nodeIds = new Set(
    encryptedNetworks(state).flatMap(({ endpoints, addressBlocks }) =>
      [...endpoints, ...addressBlocks].map(({ nodeId }) => nodeId),
    ),
  );
  return reachablePeers(state)
    .filter(({ nodeId }) => hasReached(state, 'tunnels') || nodeIds.has(nodeId))
    .map(({ nodeId, meshIndex, address, encryption }) => ({
      nodeId,
      meshIndex,
      address,
      keys: encryption?.keys ?? [],
    }));
}

/**
 * Adds back to each peer a key that it has withdrawn but that this node still sends to. VXLAN devices are updated after
 * the tunnels, so removing the key at once would drop their packets in between. The peer still accepts the key for a
 * minute. `before` and `paths` are those that were last applied.
 */
export function withKeysInUse(
  peers: readonly EncryptedPeer[],
  before: readonly EncryptedPeer[],
  paths: ReadonlyMap<string, TunnelPath>,
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): EncryptedPeer[] {
  const known = new Map(before.map((peer) => [peer.nodeId, peer.keys]));
  return peers.map((peer) => {
    const { nodeId, meshIndex, keys } = peer;
    const destination = paths.get(nodeId)?.destination;
    const used = known.get(nodeId)?.find((key) => tunnelAddress(meshIndex, slotOf(key), ranges) === destination);
    // A new key in the same key slot has taken over the tunnel address.
    if (used === undefined || keys.length === 0 || keys.some(({ slot }) => slot === used.slot)) return peer;
    return { ...peer, keys: [...keys, used] };
  });
}

/** The arguments for `wg set`. `given` has the endpoints last configured, so that a peer that roams is not reset. */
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
    // Setting allowed-ips again would briefly remove them.
    if (!isSame) settings.push('allowed-ips', allowed);
  }
  return { settings, endpoints };
}

/**
 * Chooses the path to each peer: its newest key and this node's newest key among those with a completed handshake.
 * Until there is one, this node's oldest key is used, because peers are most likely to know it.
 */
export function choosePaths(
  tunnels: readonly OwnTunnel[],
  peers: readonly EncryptedPeer[],
  ownMeshIndex: number,
  ranges: ReservedRanges = DEFAULT_RESERVED_RANGES,
): TunnelPaths {
  const paths = new Map<string, TunnelPath>();
  const routes: TunnelRoute[] = [];
  for (const { nodeId, meshIndex, keys } of peers) {
    const candidates = keys.map((key) => {
      const heard = tunnels.find((tunnel) => (tunnel.handshakesAtS.get(key.publicKey) ?? 0) > 0);
      const tunnel = heard ?? mustExist(tunnels.at(-1), 'an own tunnel');
      const destination = tunnelAddress(meshIndex, slotOf(key), ranges);
      routes.push({ destination, device: tunnel.device, source: tunnelAddress(ownMeshIndex, tunnel.slot, ranges) });
      return { destination, slot: tunnel.slot, hasHandshake: heard !== undefined };
    });
    const path = candidates.find(({ hasHandshake }) => hasHandshake) ?? candidates[0];
    if (path !== undefined) paths.set(nodeId, path);
  }
  const isSettled =
    tunnels.length === 1 &&
    peers.every(({ nodeId, keys }) => keys.length === 1 && paths.get(nodeId)?.hasHandshake === true);
  return { paths, routes, isSettled };
}

/**
 * Whether no live peer still needs the older of this node's two tunnels. At least one must have answered the newest.
 * After a boot all peers look dead, and while the managers are down none of them can learn a new key.
 */
export function isNewestInUse(
  tunnels: readonly OwnTunnel[],
  peers: readonly EncryptedPeer[],
  paths: ReadonlyMap<string, TunnelPath>,
  nowS: number,
): boolean {
  const [newest, older] = tunnels;
  if (newest === undefined || older === undefined) return true;
  const usesNewest = (path: TunnelPath | undefined): boolean => path?.slot === newest.slot && path.hasHandshake;
  if (paths.size > 0 && ![...paths.values()].some(usesNewest)) return false;
  return peers.every(({ nodeId, keys }) => {
    const isHeard = keys.some(({ publicKey }) => nowS - (older.handshakesAtS.get(publicKey) ?? 0) < ALIVE_S);
    return !isHeard || usesNewest(paths.get(nodeId));
  });
}

/** The `ip -batch` lines that turn the `observed` routes of the WireGuard devices into the desired ones. */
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
