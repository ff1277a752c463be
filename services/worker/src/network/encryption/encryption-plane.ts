import type {
  IprouteHost,
  ObservedRoute,
  ObservedWireguard,
  WireguardHost,
  WireguardSupport,
} from '@skep/adapter-iproute';
import { mustExist } from '@skep/base';
import type { NetworkState, NodeEncryption, TunnelHandshake } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import type { Clock, FilterTable, Logger, PacketFilter } from '@skep/ports';
import { WakeSignal } from '../../base/wake-signal.ts';
import {
  ENCRYPTION_TABLE,
  KEY_SLOTS,
  type KeySlot,
  TUNNEL_PREFIX,
  tunnelAddress,
  WIREGUARD_OVERHEAD_BYTES,
  wireguardDevice,
  wireguardPort,
} from '../model/data-plane-names.ts';
import type { DriftKind } from '../model/drift.ts';
import { hasReached, needsTunnels } from '../model/encryption-stage.ts';
import { findUnderlay } from '../host/underlay.ts';
import { planKeys } from './key-plan.ts';
import { KeyStore, type OwnKey } from './key-store.ts';
import { renderEncryptionTable } from './render-encryption-table.ts';
import {
  choosePaths,
  type EncryptedPeer,
  encryptedNetworks,
  encryptedPeers,
  isNewestInUse,
  type OwnTunnel,
  planDevice,
  planTunnelRoutes,
  type TunnelPath,
  withKeysInUse,
} from './tunnel-plan.ts';

/** How often the devices are checked for existence. It roughly bounds the outage when userspace WireGuard crashes. */
const WATCH_PERIOD_MS = 500;

/** How long after a change peers are polled for handshakes. Those that stay silent longer wait for the drift check. */
const SETTLING_MS_MAX = 120_000;

const HOST = { kind: 'host' } as const;

export interface EncryptionPlaneDependencies {
  readonly host: IprouteHost;
  readonly wireguard: WireguardHost;
  readonly filter: PacketFilter;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onDrift: (what: DriftKind) => void;
}

export interface EncryptionPlaneOptions {
  readonly nodeId: string;
  readonly nodeAddress: string;
  readonly ranges: ReservedRanges;
  /** The directory under which the keys are stored. */
  readonly directory: string;
}

interface Tunnel {
  readonly key: OwnKey;
  readonly device: string;
  readonly observed: ObservedWireguard;
}

/**
 * Manages the WireGuard devices that carry encrypted networks, or all traffic, between nodes, their keys, and the table
 * that keeps that traffic inside the tunnels. It provides each peer's tunnel address. The VXLAN devices on top are
 * created like those of other networks.
 */
export class EncryptionPlane {
  private readonly dependencies: EncryptionPlaneDependencies;
  private readonly options: EncryptionPlaneOptions;
  private readonly store: KeyStore;
  /** Raised when tunnels have been set up. */
  private readonly tunnelled: WakeSignal;
  private support: WireguardSupport | undefined;
  /** The newest first. */
  private keys: readonly OwnKey[] = [];
  private withdrawnAtMs: number | undefined;
  private isRotationRequested = false;
  private isNewestInUse = false;
  /** Device -> peer's public key -> the endpoint that was last configured. */
  private readonly endpoints = new Map<string, ReadonlyMap<string, string>>();
  private currentPaths: ReadonlyMap<string, TunnelPath> | undefined;
  /** The peers, with the keys from which the current paths were chosen. */
  private currentPeers: readonly EncryptedPeer[] = [];
  private table: FilterTable | undefined;
  /** Whether the kernel is known to have neither the table nor a device. An earlier process may have left them. */
  private isClean = false;
  /** The serialised inputs that the devices were last configured from. Undefined forces a reconcile. */
  private appliedInputs: string | undefined;
  private isSettled = true;
  private settlingSinceMs = 0;
  private announced: NodeEncryption | undefined;
  private onAnnounce: () => void = () => {};

  constructor(dependencies: EncryptionPlaneDependencies, options: EncryptionPlaneOptions) {
    this.dependencies = dependencies;
    this.options = options;
    this.store = new KeyStore(`${options.directory}/wireguard`);
    this.tunnelled = new WakeSignal(dependencies.clock);
  }

  /** Node id -> address inside the tunnels, of every peer that can be reached; undefined when there is no tunnel. */
  get destinations(): ReadonlyMap<string, string> | undefined {
    if (this.currentPaths === undefined) return undefined;
    return new Map([...this.currentPaths].map(([nodeId, { destination }]) => [nodeId, destination]));
  }

  /** The peers with which there has been no handshake yet. */
  get unreachedNodeIds(): readonly string[] {
    if (this.currentPaths === undefined) return [];
    return this.currentPeers.map(({ nodeId }) => nodeId).filter((id) => !this.currentPaths?.get(id)?.hasHandshake);
  }

  /** The key slots that are in use. */
  get slots(): readonly KeySlot[] {
    return this.keys.map(({ slot }) => slot);
  }

  /** Reads from the devices when the last handshake with each peer was, for those that have had one. */
  async handshakes(signal: AbortSignal): Promise<TunnelHandshake[]> {
    const { wireguard, clock } = this.dependencies;
    const devices = await Promise.all(this.keys.map((key) => wireguard.show(this.deviceOf(key), signal)));
    const seen = devices.flatMap((device) => device?.peers ?? []);
    return this.currentPeers.flatMap(({ nodeId, keys }) => {
      const own = seen.filter((peer) => keys.some(({ publicKey }) => publicKey === peer.publicKey));
      const atS = Math.max(0, ...own.map(({ handshakeAtS }) => handshakeAtS));
      return atS === 0 ? [] : [{ nodeId, ageMs: Math.max(0, Math.round(clock.wallTimeMs() - atS * 1_000)) }];
    });
  }

  /** The node's public keys and ports, for other nodes. Undefined until they are known. */
  get description(): NodeEncryption | undefined {
    return this.announced;
  }

  /** Called whenever the description has changed. There is one listener. */
  onDescription(listener: () => void): void {
    this.onAnnounce = listener;
  }

  /** Why tasks of encrypted networks cannot run here. Undefined if they can, or if that is not known yet. */
  get problem(): string | undefined {
    return this.support?.kind === 'none' ? this.support.problem : undefined;
  }

  /** Requests a new key in the next pass. Throws if the key cannot be rotated now. */
  askForRotation(): void {
    if (this.problem !== undefined) throw new Error(this.problem);
    if (this.keys.length !== 1) throw new Error('a key rotation is in progress; try again when it has finished');
    this.isRotationRequested = true;
    this.appliedInputs = undefined;
  }

  /** Idempotent. Cheap while nothing has changed. */
  async reconcile(state: NetworkState | undefined, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    if (this.support === undefined || (checksDrift && this.support.kind === 'none')) await this.begin(signal);
    if (state === undefined || state.meshIndex === 0) return;
    const isWanted = needsTunnels(state);
    if (this.support?.kind === 'none') {
      this.currentPaths = undefined;
      this.announce(state);
      // A node that cannot encrypt must not accept clear text either.
      if (hasReached(state, 'tunnels')) await this.guard(state, vnisOf(state), checksDrift, signal);
      return;
    }
    const peers = isWanted ? encryptedPeers(state) : [];
    const text = JSON.stringify([isWanted, state.vxlanPort, state.meshIndex, peers, vnisOf(state)]);
    if (text === this.appliedInputs && this.isSettled && !checksDrift) return;
    if (text !== this.appliedInputs) this.settlingSinceMs = this.dependencies.clock.monotonicMs();
    this.appliedInputs = undefined;
    await this.stepKeys(signal);
    if (isWanted) await this.applyTunnels(state, peers, checksDrift, signal);
    else this.forgetTunnels();
    this.announce(state);
    this.appliedInputs = text;
  }

  /** Removes the devices and the table once nothing is encrypted, and no encrypted VXLAN device is left. */
  async removeObsolete(state: NetworkState | undefined, signal: AbortSignal): Promise<void> {
    if (state === undefined || needsTunnels(state) || this.isClean) return;
    const links = await this.dependencies.host.links(signal);
    const left = links.flatMap(({ name, vxlan }) =>
      name.startsWith(TUNNEL_PREFIX) && vxlan?.local === '' ? [vxlan.vni] : [],
    );
    // The table may still refuse the clear text of all other networks.
    if (left.length > 0) return await this.guard(state, left, false, signal);
    await this.removeDevices(signal);
    await this.dependencies.filter.removeTable(HOST, 'ip', ENCRYPTION_TABLE, signal);
    if (this.table !== undefined) this.dependencies.logger.info('network.encryption-removed');
    this.table = undefined;
    this.isClean = true;
  }

  /** Removes the devices, the table and the keys. */
  async removeAll(signal: AbortSignal): Promise<void> {
    await this.removeDevices(signal);
    await this.dependencies.filter.removeTable(HOST, 'ip', ENCRYPTION_TABLE, signal);
    await this.store.removeAll();
  }

  /** Calls `onChange` when a device disappears, and periodically while handshakes are pending, until aborted. */
  async watch(signal: AbortSignal, onChange: () => void): Promise<void> {
    const { clock, host, logger } = this.dependencies;
    while (!signal.aborted) {
      if (this.currentPaths === undefined) await this.tunnelled.wait(Number.POSITIVE_INFINITY, signal);
      await clock.sleep(WATCH_PERIOD_MS, signal);
      if (this.currentPaths === undefined || this.appliedInputs === undefined || signal.aborted) continue;
      const present = await Promise.all(this.keys.map((key) => host.hasDevice(this.deviceOf(key))));
      if (present.includes(false)) {
        logger.warn('network.wireguard-gone', { devices: this.keys.map((key) => this.deviceOf(key)) });
        this.appliedInputs = undefined;
        onChange();
      } else if (!this.isSettled && clock.monotonicMs() - this.settlingSinceMs < SETTLING_MS_MAX) {
        onChange();
      }
    }
  }

  private async begin(signal: AbortSignal): Promise<void> {
    const support = await this.dependencies.wireguard.support(signal);
    if (support.kind !== this.support?.kind) this.dependencies.logger.info('network.wireguard', { ...support });
    this.keys = await this.store.load();
    this.support = support;
  }

  private async stepKeys(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.dependencies;
    const step = planKeys({
      keys: this.keys,
      isAsked: this.isRotationRequested,
      isNewestInUse: this.isNewestInUse,
      withdrawnAtMs: this.withdrawnAtMs,
      nowMs: clock.wallTimeMs(),
    });
    switch (step.kind) {
      case 'stay':
        return;
      case 'add': {
        const key = await this.store.generate(step.slot, clock.wallTimeMs());
        this.keys = [key, ...this.keys];
        this.isRotationRequested = false;
        this.isNewestInUse = false;
        this.settlingSinceMs = clock.monotonicMs();
        break;
      }
      case 'withdraw':
        this.withdrawnAtMs = clock.wallTimeMs();
        break;
      case 'remove': {
        const older = mustExist(this.keys.at(-1), 'the older key');
        await this.removeDevice(this.deviceOf(older), signal);
        await this.store.remove(older);
        this.keys = this.keys.slice(0, -1);
        this.withdrawnAtMs = undefined;
        break;
      }
    }
    logger.info('network.wireguard-key', { step: step.kind, keys: this.keys.map((key) => key.publicKey) });
  }

  private async applyTunnels(
    state: NetworkState,
    announced: readonly EncryptedPeer[],
    checksDrift: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { host, clock } = this.dependencies;
    const peers = withKeysInUse(announced, this.currentPeers, this.currentPaths ?? new Map(), this.options.ranges);
    // Load the guard table before any device can send. It is replaced atomically, so it is never absent.
    await this.guard(state, vnisOf(state), checksDrift, signal);
    const tunnels: Tunnel[] = [];
    const routes: ObservedRoute[] = [];
    for (const key of this.keys) {
      const device = this.deviceOf(key);
      await this.ensureDevice(device, tunnelAddress(state.meshIndex, key.slot, this.options.ranges), signal);
      tunnels.push({ key, device, observed: mustShow(device, await this.dependencies.wireguard.show(device, signal)) });
      routes.push(...(await host.routes(device, signal)));
    }
    const own = tunnels.map(toOwnTunnel);
    const chosen = choosePaths(own, peers, state.meshIndex, this.options.ranges);
    // Add routes before peers. A configured peer may send at once, and packets without a return route are dropped.
    await host.runIpBatch(planTunnelRoutes(chosen.routes, routes), signal);
    for (const tunnel of tunnels) await this.setUp(tunnel, state, peers, signal);
    this.currentPaths = chosen.paths;
    this.tunnelled.raise();
    this.currentPeers = peers;
    this.isSettled = chosen.isSettled;
    this.isNewestInUse = isNewestInUse(own, peers, chosen.paths, clock.wallTimeMs() / 1_000);
  }

  private async setUp(
    { key, device, observed }: Tunnel,
    state: NetworkState,
    peers: readonly EncryptedPeer[],
    signal: AbortSignal,
  ): Promise<void> {
    const listenPort = wireguardPort(state.vxlanPort, key.slot);
    const want = { publicKey: key.publicKey, keyFile: key.file, listenPort };
    const { settings, endpoints } = planDevice(
      want,
      peers,
      observed,
      this.endpoints.get(device) ?? new Map(),
      this.options.ranges,
    );
    await this.dependencies.wireguard.set(device, settings, signal);
    this.endpoints.set(device, endpoints);
  }

  private async ensureDevice(device: string, address: string, signal: AbortSignal): Promise<void> {
    const { host, wireguard, logger } = this.dependencies;
    const links = await host.links(signal);
    const addresses = await host.addresses(signal);
    const mtuBytes = findUnderlay(links, addresses, this.options.nodeAddress).mtuBytes - WIREGUARD_OVERHEAD_BYTES;
    let link = links.find(({ name }) => name === device);
    if (link === undefined || (await wireguard.show(device, signal)) === undefined) {
      // The device exists, but its userspace WireGuard process does not respond.
      if (link !== undefined) await this.removeDevice(device, signal);
      const kind = this.support?.kind === 'kernel' ? 'kernel' : 'userspace';
      await wireguard.create(device, kind, signal);
      this.endpoints.delete(device);
      logger.info('network.wireguard-made', { device, kind });
      link = undefined;
    }
    const own = addresses.filter((one) => one.device === device && !one.address.includes(':'));
    const lines = [
      ...own.filter((one) => one.address !== address).map((one) => `address del ${one.address}/32 dev ${device}`),
      ...(link !== undefined && own.some((one) => one.address === address)
        ? []
        : [`address replace ${address}/32 dev ${device}`]),
      ...(link?.mtuBytes === mtuBytes ? [] : [`link set ${device} mtu ${mtuBytes}`]),
      ...(link?.isUp === true ? [] : [`link set ${device} up`]),
    ];
    await host.runIpBatch(lines, signal);
    // Use loose reverse path filtering, because a packet may arrive on one device while replies use the other.
    await host.ensureSysctl(`net/ipv4/conf/${device}/rp_filter`, '2');
  }

  private async guard(
    state: NetworkState,
    vnis: readonly number[] | 'all',
    checksDrift: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    this.isClean = false;
    const { filter, onDrift } = this.dependencies;
    const table = renderEncryptionTable(this.options.nodeId, state.vxlanPort, vnis, this.options.ranges);
    if (table.body === this.table?.body) {
      if (!checksDrift || (await filter.tableRevision(HOST, table, signal)) === 'current') return;
      onDrift('host-table');
    }
    await filter.replaceTables(HOST, [table], signal);
    this.table = table;
  }

  private forgetTunnels(): void {
    this.currentPaths = undefined;
    this.isSettled = true;
    this.isNewestInUse = true;
  }

  private announce(state: NetworkState): void {
    const keys = this.withdrawnAtMs === undefined ? this.keys : this.keys.slice(0, 1);
    const description: NodeEncryption = {
      keys:
        this.problem === undefined
          ? keys.map(({ slot, publicKey }) => ({ slot, publicKey, listenPort: wireguardPort(state.vxlanPort, slot) }))
          : [],
      problem: this.problem ?? '',
    };
    if (JSON.stringify(description) === JSON.stringify(this.announced)) return;
    this.announced = description;
    this.onAnnounce();
  }

  private async removeDevices(signal: AbortSignal): Promise<void> {
    const ours = KEY_SLOTS.map((slot) => wireguardDevice(this.options.nodeId, slot));
    const links = await this.dependencies.host.links(signal);
    for (const { name } of links) if (ours.includes(name)) await this.removeDevice(name, signal);
  }

  /** A userspace WireGuard process exits when its device is deleted. */
  private async removeDevice(device: string, signal: AbortSignal): Promise<void> {
    this.endpoints.delete(device);
    if (await this.dependencies.host.hasDevice(device))
      await this.dependencies.host.runIpBatch([`link del ${device}`], signal);
  }

  private deviceOf(key: OwnKey): string {
    return wireguardDevice(this.options.nodeId, key.slot);
  }
}

function vnisOf(state: NetworkState): number[] | 'all' {
  return hasReached(state, 'enforced') ? 'all' : encryptedNetworks(state).map(({ vni }) => vni);
}

function toOwnTunnel({ key, device, observed }: Tunnel): OwnTunnel {
  const handshakes = observed.peers.map(({ publicKey, handshakeAtS }) => [publicKey, handshakeAtS] as const);
  return { slot: key.slot, device, handshakesAtS: new Map(handshakes) };
}

function mustShow(device: string, observed: ObservedWireguard | undefined): ObservedWireguard {
  if (observed === undefined) throw new Error(`Device ${device} disappeared while it was being set up.`);
  return observed;
}
