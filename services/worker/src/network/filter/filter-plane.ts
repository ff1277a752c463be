import { createHash } from 'node:crypto';
import { type BpfHost, type IprouteHost, isProgramMissing } from '@skep/adapter-iproute';
import type { NetworkState, PublishedPort, PublishFinding } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import { type Clock, type FilterTable, type Logger, type PacketFilter, PacketFilterError } from '@skep/ports';
import type { HostListener } from '../mesh/mesh-port.ts';
import { Accelerator, type AcceleratorOptions } from './accelerator/accelerator.ts';
import { type AddressFamily, ipv4Family, IPV6 } from '../model/address-family.ts';
import { AttemptTimeout } from './attempt-timeout.ts';
import { ContainerContents } from './container-contents.ts';
import { ContainerTables } from './container-tables.ts';
import {
  bridgeName,
  DUAL_GATEWAY_IPV6_SUBNET,
  GUARD_TABLE,
  IPV6_GATEWAY_TABLE,
  KEY_SLOTS,
  MAC_TABLE,
  MESH_TABLE,
  tunnelAddress,
} from '../model/data-plane-names.ts';
import type { DriftKind } from '../model/drift.ts';
import { encryptedPeers } from '../encryption/tunnel-plan.ts';
import { gatewaysFor, needsIpv6Mesh } from '../model/gateways.ts';
import { clientAddressOf, type HostFacts, meshMtuOf, reachablePeers } from '../host/host-plan.ts';
import { HostTable } from '../host/host-table.ts';
import { inParallel } from '../model/in-parallel.ts';
import {
  gatewayAddressOf,
  gatewayIpv6AddressOf,
  type LocalContainer,
  type LocalContainers,
} from '../model/local-containers.ts';
import { LoopbackPorts, type OpenPorts } from '../mesh/loopback-ports.ts';
import { NetworkAgentError } from '../model/network-agent-error.ts';
import { PortPrecedence } from '../mesh/port-precedence.ts';
import type { RelaysByFamily } from '../mesh/relays-by-family.ts';
import { PUBLISH_FINDINGS_MAX, toPublishFinding } from '../mesh/publish-findings.ts';
import {
  conflictsAmong,
  mergeObstacles,
  meshPortsOf,
  type PortConflict,
  type PortObstacle,
  type PublishedPortsPlan,
  relayedPorts,
} from '../mesh/published-ports.ts';
import { renderIpv6GatewayTable } from './render-ipv6-gateway-table.ts';
import { renderMacTable } from './render-mac-table.ts';
import { renderGuardTable, renderMeshTable } from '../mesh/render-mesh-table.ts';
import { type StaleConnections, staleInContainer, staleInNetworks, stalePublished } from './stale-connections.ts';

/**
 * How many containers are programmed concurrently. A transaction mostly waits for the kernel (16 ms), so 50 containers
 * take 0.1 s this way instead of 0.8 s.
 */
const CONTAINERS_AT_ONCE = 16;

const HOST = { kind: 'host' } as const;

export interface FilterPass {
  readonly state: NetworkState;
  /** The previously applied state. Undefined if it is not known. */
  readonly before: NetworkState | undefined;
  readonly facts: HostFacts;
  /** Sockets of the agent itself. */
  readonly ownListeners: readonly HostListener[];
  /** Whether to inspect the kernel rather than trust what was last loaded. */
  readonly checksDrift: boolean;
}

/** Reconciles the nftables tables in the containers and on the host with a network state. */
export class FilterPlane {
  private readonly filter: PacketFilter;
  private readonly host: IprouteHost;
  private readonly containers: LocalContainers;
  private readonly logger: Logger;
  private readonly onDrift: (what: DriftKind) => void;
  private hostText: string | undefined;
  private loadedTables: readonly FilterTable[] = [];
  private readonly tables = new ContainerTables();
  private readonly contents: ContainerContents;
  private readonly attempts: AttemptTimeout;
  private readonly macs: HostTable;
  readonly accelerator: Accelerator;
  readonly precedence: PortPrecedence;
  /** Whether the host may have tables for IPv6. */
  private mayHaveIpv6 = true;
  private isConntrackMissed = false;
  private readonly relays: RelaysByFamily;
  private readonly loopback: LoopbackPorts;
  /** The ports that the host's tables currently open. */
  private openPorts: OpenPorts = { ipv4: [], ipv6: [] };
  private obstacles: readonly PortObstacle[] = [];
  private findings: readonly PublishFinding[] = [];

  constructor(
    dependencies: {
      readonly filter: PacketFilter;
      readonly host: IprouteHost;
      readonly bpf?: BpfHost;
      readonly containers: LocalContainers;
      readonly relays: RelaysByFamily;
      readonly clock: Clock;
      readonly logger: Logger;
      readonly onDrift: (what: DriftKind) => void;
    },
    options: AcceleratorOptions,
  ) {
    this.filter = dependencies.filter;
    this.host = dependencies.host;
    this.containers = dependencies.containers;
    this.relays = dependencies.relays;
    this.loopback = new LoopbackPorts(dependencies);
    this.contents = new ContainerContents(dependencies.filter);
    this.attempts = new AttemptTimeout(dependencies);
    this.macs = new HostTable(dependencies, { family: 'bridge', name: MAC_TABLE });
    this.accelerator = new Accelerator(dependencies, options);
    this.precedence = new PortPrecedence(dependencies.clock);
    this.onDrift = dependencies.onDrift;
    this.logger = dependencies.logger;
  }

  /** Published ports that are not open because a process on this node listens on them. */
  get portConflicts(): readonly PortConflict[] {
    return conflictsAmong(this.obstacles);
  }

  /** Why containers with a MAC address of their own cannot be reached from other nodes; undefined when they can. */
  get macProblem(): string | undefined {
    return this.macs.refusal;
  }

  /** What keeps published ports from being open here as their services ask. */
  get publishFindings(): readonly PublishFinding[] {
    return this.findings;
  }

  /**
   * Digests of the loaded and the desired rules, which are equal if no table has drifted. Otherwise `found` names
   * drifted tables.
   */
  async digests(signal: AbortSignal): Promise<{ readonly found: string; readonly wanted: string }> {
    const wanted = digestOf(this.hostText ?? '');
    const drifted: string[] = [];
    for (const table of this.loadedTables) {
      if ((await this.filter.tableRevision(HOST, table, signal)) === 'drifted') drifted.push(table.name);
    }
    for (const container of this.containers.running()) {
      try {
        if (await this.contents.haveChanged(container, signal)) drifted.push(container.taskId);
      } catch (error) {
        if (!(error instanceof PacketFilterError) || error.code !== 'namespace-gone') throw error;
      }
    }
    return { found: drifted.length === 0 ? wanted : `without ${drifted.slice(0, 3).join(', ')}`, wanted };
  }

  async reconcile(pass: FilterPass, signal: AbortSignal): Promise<void> {
    await this.reconcileContainers(pass, signal);
    await this.reconcileHost(pass, signal);
    await this.accelerator.reconcile(pass, signal);
  }

  /** Programs every running container. A failure in one does not block the others. */
  async reconcileContainers(pass: FilterPass, signal: AbortSignal): Promise<void> {
    const running = this.containers.running();
    this.filter.keepNamespaces(new Set(running.map((container) => container.namespace)));
    await this.attempts.reconcileHost(gatewaysFor(pass.state, pass.facts.ranges), pass.checksDrift, signal);
    await this.macs.reconcile(renderMacTable(running, pass.state.networks), pass.checksDrift, signal);
    const stale = staleInNetworks(pass.before, pass.state);
    const failures = await inParallel(running, CONTAINERS_AT_ONCE, (container) =>
      this.programContainer(container, pass, stale, signal),
    );
    if (failures.length === 0) return;
    const message =
      `${failures.length} of ${running.length} containers cannot be programmed, ` + `first: ${String(failures[0])}`;
    throw new NetworkAgentError('incomplete', message, { cause: failures[0] });
  }

  /** Programs the host's tables: published ports, and who may send into the tunnels. */
  private async reconcileHost(pass: FilterPass, signal: AbortSignal): Promise<void> {
    const tables = await this.hostTables(pass, signal);
    const text = textOf(tables);
    const hasDrifted = pass.checksDrift && (await this.hostHasDrifted(signal));
    // Datagrams that arrived while the tables were missing are tracked as local traffic, as if the port were new.
    const before = hasDrifted || (await this.isMeshMissing(signal)) ? undefined : pass.before;
    if (hasDrifted || text !== this.hostText) {
      const loaded = new Set(hasDrifted ? [] : this.loadedTables.map((table) => textOf([table])));
      const changed = tables.filter((table) => !loaded.has(textOf([table])));
      await this.filter.replaceTables(HOST, changed, signal);
      await this.removeIpv6Tables(tables, signal);
      this.mayHaveIpv6 = tables.some((table) => table.family === 'ip6');
      this.hostText = text;
      this.loadedTables = tables;
    }
    await this.forget(stalePublished(before, pass.state, pass.facts.ranges), signal);
    await this.loopback.reconcile(this.openPorts, pass.checksDrift, signal);
  }

  /** Deletes conntrack entries that lead to backends that are gone. */
  async forget(stale: readonly StaleConnections[], signal: AbortSignal): Promise<void> {
    for (const { where, matches } of stale) {
      try {
        await this.host.forgetConnections(where, matches, signal);
      } catch (error) {
        if (!isProgramMissing(error)) throw error;
        if (!this.isConntrackMissed) this.logger.warn('network.conntrack-missing', { error: String(error) });
        this.isConntrackMissed = true;
      }
    }
  }

  /** Ends the helper processes in the containers' namespaces. The loaded rules stay. */
  close(): void {
    this.loopback.close();
    this.filter.keepNamespaces(new Set());
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    await this.accelerator.removeAll(signal);
    await this.filter.removeTable(HOST, 'ip', MESH_TABLE, signal);
    await this.filter.removeTable(HOST, 'ip', GUARD_TABLE, signal);
    await this.removeIpv6Tables([], signal);
    await this.attempts.removeAll(signal);
    await this.macs.reconcile('', false, signal);
    await this.loopback.removeAll(signal);
    this.hostText = undefined;
    this.loadedTables = [];
  }

  /** Removes the host's IPv6 tables that are not in `kept`. */
  private async removeIpv6Tables(kept: readonly FilterTable[], signal: AbortSignal): Promise<void> {
    const wanted = kept.filter((table) => table.family === 'ip6').map((table) => table.name);
    if (!this.host.hasIpv6 || !this.mayHaveIpv6) return;
    for (const name of [MESH_TABLE, IPV6_GATEWAY_TABLE]) {
      if (!wanted.includes(name)) await this.filter.removeTable(HOST, 'ip6', name, signal);
    }
  }

  /**
   * Records baselines of newly loaded tables for later drift checks. Call it when idle. `signal` interrupts it, and the
   * rest is done on the next call.
   */
  async noteContents(signal: AbortSignal): Promise<void> {
    const notes = [
      () => this.filter.noteHostContents(signal),
      ...this.containers.running().map((container) => () => this.contents.note(container, signal)),
    ];
    await inParallel(notes, CONTAINERS_AT_ONCE, (note) => (signal.aborted ? Promise.resolve() : note()));
  }

  private async programContainer(
    container: LocalContainer,
    pass: FilterPass,
    stale: ReturnType<typeof staleInNetworks>,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      // The PID may have been reused, and another process's namespace must never be programmed.
      if ((await this.host.networkNamespace(container.pid)) !== container.namespace) {
        this.containers.noteEnded(container);
        return;
      }
      // In a user namespace, newer kernels refuse a table that rewrites addresses without NAT.
      const redirects = !(await this.host.isInUserNamespace(container.pid));
      const tables = this.tables.tablesFor(container, pass.state, { ranges: pass.facts.ranges, redirects });
      const hasDrifted = pass.checksDrift && (await this.contents.haveDrifted(container, signal));
      const change = hasDrifted ? 'drifted' : await this.contents.change(container, tables, signal);
      if (change === 'drifted') this.onDrift('container-table');
      if (change !== 'done') await this.contents.replace(container, tables, this.attempts.containerTables, signal);
      await this.forget(staleInContainer(container, pass.before, stale), signal);
      this.containers.noteProgrammed(container);
    } catch (error) {
      if (!(error instanceof PacketFilterError) || error.code !== 'namespace-gone') throw error;
      this.containers.noteEnded(container);
    }
  }

  private async hostTables(pass: FilterPass, signal: AbortSignal): Promise<FilterTable[]> {
    const { state, facts } = pass;
    const peers = reachablePeers(state);
    const gateways = gatewaysFor(state, facts.ranges);
    const guard = renderGuardTable({
      nodeAddress: facts.nodeAddress,
      vxlanPort: state.vxlanPort,
      peerAddresses: [...peers.map((peer) => peer.address), ...tunnelAddressesOf(state, facts.ranges)],
      nameAddresses: [...gateways.map(({ address }) => address), ...state.networks.map(({ gateway }) => gateway)],
    });
    // Without a mesh index the node opens no published ports, because it can neither forward nor receive them.
    if (state.meshIndex === 0) return [guard];
    const shared = { seesBridgedFrames: facts.lacksBridgeNetfilter !== true, meshMtuBytes: meshMtuOf(state, facts) };
    const addresses = this.localAddresses(gatewayAddressOf);
    const ipv6Addresses = this.localAddresses(gatewayIpv6AddressOf);
    await this.relays.ip.reconcile(relayedPorts(state.ports, addresses));
    await this.relays.ip6.reconcile(relayedPorts(state.ports, ipv6Addresses));
    const ports = meshPortsOf(state);
    const family = ipv4Family(facts.ranges);
    const plan = await this.planPorts(pass, ports, { addresses, family }, signal);
    const mesh = renderMeshTable(
      {
        ...shared,
        ...plan,
        nodeAddress: clientAddressOf(facts),
        peers,
        gatewaySubnets: gateways.map((gateway) => gateway.subnet),
      },
      family,
    );
    if (!needsIpv6Mesh(state)) {
      this.openPorts = { ipv4: plan.ports, ipv6: [] };
      await this.noteObstacles(plan.obstacles);
      return [guard, mesh];
    }
    const ipv6 = { addresses: ipv6Addresses, family: IPV6 };
    const ipv6Plan = await this.planPorts(pass, ports, ipv6, signal);
    this.openPorts = { ipv4: plan.ports, ipv6: ipv6Plan.ports };
    await this.noteObstacles(mergeObstacles(plan.obstacles, ipv6Plan.obstacles));
    const sources = {
      nodeAddress: facts.nodeIpv6Address,
      peers: peers.map(({ meshIndex, ipv6Address }) => ({ meshIndex, address: ipv6Address })),
      gatewaySubnets: [DUAL_GATEWAY_IPV6_SUBNET],
    };
    const ipv6Mesh = renderMeshTable({ ...shared, ...ipv6Plan, ...sources }, IPV6);
    const overlays = state.networks.filter((network) => network.ipv6 !== undefined);
    const gateway = renderIpv6GatewayTable(overlays.map((network) => bridgeName(network.networkId)));
    return [guard, mesh, ipv6Mesh, gateway];
  }

  private async planPorts(
    pass: FilterPass,
    ports: readonly PublishedPort[],
    own: { readonly addresses: ReadonlyMap<string, string>; readonly family: AddressFamily },
    signal: AbortSignal,
  ): Promise<PublishedPortsPlan> {
    const { family, addresses: localAddresses } = own;
    const relays = this.relays[family.name];
    return this.precedence.plan({
      ports,
      peerIndexes: new Map(reachablePeers(pass.state).map((peer) => [peer.nodeId, peer.meshIndex])),
      localAddresses,
      listeners: ports.length === 0 ? [] : await this.host.listeners([family === IPV6 ? 'ipv6' : 'ipv4']),
      ownListeners: [...pass.ownListeners.filter((one) => isOf(family, one.address)), ...relays.listeners],
      addressesOfDevice: await this.addressesOfDevice(ports, family, signal),
      hasSctp: await this.host.tracksSctp(),
      relays: relays.sockets,
      family,
    });
  }

  private localAddresses(addressOf: (container: LocalContainer) => string | undefined): Map<string, string> {
    const addresses = new Map<string, string>();
    for (const container of this.containers.running()) {
      const address = addressOf(container);
      if (address !== undefined) addresses.set(container.taskId, address);
    }
    return addresses;
  }

  /** The addresses of the node's devices. They are read only if a port is bound to an address or interface. */
  private async addressesOfDevice(
    ports: readonly PublishedPort[],
    family: AddressFamily,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, string[]>> {
    const isAsked = ports.some((port) => port.hostAddress !== undefined || port.hostInterface !== undefined);
    return isAsked ? await this.host.addressesOfDevices(signal, family === IPV6 ? 6 : 4) : new Map();
  }

  private async noteObstacles(obstacles: readonly PortObstacle[]): Promise<void> {
    const isChanged = JSON.stringify(obstacles) !== JSON.stringify(this.obstacles);
    this.obstacles = obstacles;
    if (!isChanged) return;
    const findings: PublishFinding[] = [];
    for (const obstacle of obstacles.slice(0, PUBLISH_FINDINGS_MAX)) {
      const { listener } = obstacle;
      const owner = listener === undefined ? undefined : await this.host.ownerOf(listener);
      const finding = toPublishFinding(obstacle, owner);
      findings.push(finding);
      const event = finding.code === 'late-listener' ? 'network.late-listener' : 'network.port-not-open';
      this.logger.warn(event, { ...finding });
    }
    this.findings = findings;
  }

  /** Whether the kernel has no mesh table, as after a boot, so that no published port has been open. */
  private async isMeshMissing(signal: AbortSignal): Promise<boolean> {
    if (this.loadedTables.some(({ name }) => name === MESH_TABLE)) return false;
    return (await this.filter.hostRules(signal, { family: 'ip', name: MESH_TABLE })) === undefined;
  }

  private async hostHasDrifted(signal: AbortSignal): Promise<boolean> {
    for (const table of this.loadedTables) {
      if ((await this.filter.tableRevision(HOST, table, signal)) === 'current') continue;
      this.onDrift('host-table');
      return true;
    }
    return false;
  }
}

/**
 * The peers' tunnel addresses, from which encrypted networks' frames come. The encryption table ensures that they
 * arrive only through WireGuard.
 */
function tunnelAddressesOf(state: NetworkState, ranges: ReservedRanges): string[] {
  return encryptedPeers(state).flatMap(({ meshIndex }) =>
    KEY_SLOTS.map((slot) => tunnelAddress(meshIndex, slot, ranges)),
  );
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

function isOf(family: AddressFamily, address: string): boolean {
  return (family === IPV6) === address.includes(':');
}

function textOf(tables: readonly FilterTable[]): string {
  return tables.map((table) => `${table.family} ${table.name}\n${table.body}`).join('\n');
}
