import { networkInterfaces } from 'node:os';
import { HostNetworkError, type IprouteHost } from '@skep/adapter-iproute';
import type { NetworkState } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import { type ContainerEngine, EngineError, type EngineNetwork, type Logger, type PacketFilter } from '@skep/ports';
import { ipv6AddressBeside } from './advertise-address.ts';
import {
  BRIDGE_PREFIX,
  bridgeName,
  DUAL_GATEWAY_BRIDGE,
  engineNetworkOf,
  GATEWAY_BRIDGE,
  MESH_DEVICE,
  NETWORK_LABEL,
  TUNNEL_PREFIX,
  tunnelName,
  WIREGUARD_PREFIX,
} from '../model/data-plane-names.ts';
import { ipv4Family, IPV6 } from '../model/address-family.ts';
import { ContainerPorts } from './container-ports.ts';
import type { DriftKind } from '../model/drift.ts';
import { FirewallRules } from './firewall-rules.ts';
import { Firewalld } from './firewalld.ts';
import { entriesFor, planForwarding } from './forwarding-plan.ts';
import { GatewayIsolation } from './gateway-isolation.ts';
import { dualGateway, gatewaysFor } from '../model/gateways.ts';
import { type HostFacts, type HostPlan, planHost, withoutNetworks } from './host-plan.ts';
import { type DesiredLinks, type DevicePlan, ipv6Devices, type ObservedDevices, planLinks } from './link-plan.ts';
import { Ipv6Forwarding } from './ipv6-forwarding.ts';
import type { LocalContainers } from '../model/local-containers.ts';
import { LoopbackDetour } from './loopback-detour.ts';
import { planMeshRemoval, planMeshRoutes } from './mesh-route-plan.ts';
import { findUnderlay } from './underlay.ts';

export interface HostPlaneOptions {
  readonly nodeAddress: string;
  readonly translatedAddress?: string | undefined;
  readonly ranges: ReservedRanges;
  readonly nodeId: string;
  /** The directory that records the host's settings from before Skep changed them. */
  readonly directory: string;
}

/** Reconciles this node's devices, forwarding entries, routes and engine networks with a network state. */
export class HostPlane {
  private readonly engine: ContainerEngine;
  private readonly host: IprouteHost;
  private readonly options: HostPlaneOptions;
  private readonly logger: Logger;
  /** Engine networks that can't be created as desired, and why. */
  private readonly conflicts = new Map<string, string>();
  private failed: ReadonlyMap<string, string> = new Map();
  /** The MTU of the device that has the node's address. Known after the first reconciliation. */
  private underlayMtuBytes = 0;
  private nodeIpv6Address: string | undefined;
  private lacksBridgeNetfilter = false;
  private readonly isolation: GatewayIsolation;
  private readonly ports: ContainerPorts;
  private readonly containers: LocalContainers;
  /** The containers' registration count when their ports were last checked. Undefined forces a check. */
  private checkedCount: number | undefined;
  private readonly firewall: FirewallRules;
  private readonly firewalld: Firewalld;
  private readonly ipv6Forwarding: Ipv6Forwarding;
  private readonly detour: LoopbackDetour;
  private readonly onDrift: (what: DriftKind) => void;
  /** The latest plan, even if it was not applied completely. */
  private plan: HostPlan | undefined;
  /** The same plan without the networks whose devices could not be created. */
  private usable: HostPlan | undefined;
  /** The plan that the kernel has, unless it has drifted. Undefined while that is not known. */
  private applied: HostPlan | undefined;
  /** The IDs of the desired networks at the last complete cleanup. Undefined if a removal is still pending. */
  private keptNetworks: string | undefined;

  constructor(
    dependencies: {
      readonly engine: ContainerEngine;
      readonly host: IprouteHost;
      readonly filter: PacketFilter;
      readonly containers: LocalContainers;
      readonly logger: Logger;
      readonly onDrift: (what: DriftKind) => void;
    },
    options: HostPlaneOptions,
  ) {
    this.engine = dependencies.engine;
    this.host = dependencies.host;
    this.logger = dependencies.logger;
    this.options = options;
    this.onDrift = dependencies.onDrift;
    this.containers = dependencies.containers;
    this.isolation = new GatewayIsolation(dependencies);
    this.ports = new ContainerPorts(dependencies);
    this.firewall = new FirewallRules(dependencies, options.directory);
    this.firewalld = new Firewalld(dependencies);
    this.ipv6Forwarding = new Ipv6Forwarding(dependencies.host, options.directory);
    this.detour = new LoopbackDetour(dependencies.host);
  }

  /** Engine networks that can't be created as desired, and why. */
  get engineConflicts(): ReadonlyMap<string, string> {
    return this.conflicts;
  }

  /** Network ID -> why the last reconciliation could not set it up. All other networks were set up. */
  get failedNetworks(): ReadonlyMap<string, string> {
    return this.failed;
  }

  /** Why this node cannot isolate networks, with the remedy; undefined when it can. */
  get isolationProblem(): string | undefined {
    return this.isolation.problem;
  }

  /** Whether the engine should have a network of this name. */
  needsEngineNetwork(name: string): boolean {
    return this.plan?.engineNetworks.some((network) => network.name === name) === true;
  }

  get facts(): HostFacts {
    const { underlayMtuBytes, nodeIpv6Address, lacksBridgeNetfilter } = this;
    return { ...this.options, underlayMtuBytes, nodeIpv6Address, lacksBridgeNetfilter };
  }

  /** Applies a state. If only remote endpoints have changed, it applies the difference without reading the kernel. */
  async follow(
    state: NetworkState | undefined,
    destinations: ReadonlyMap<string, string> | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { applied } = this;
    const plan = planHost(state, this.facts, destinations);
    if (applied === undefined || !hasSameDevices(plan, applied)) {
      return await this.reconcile(state, destinations, false, signal);
    }
    this.plan = plan;
    this.applied = undefined;
    await this.runForwarding(
      planForwarding(plan.remoteEndpoints, tunnelsOf(plan), entriesFor(applied.remoteEndpoints)),
      signal,
    );
    this.applied = plan;
  }

  /**
   * A full, idempotent reconciliation. The order matters: bridges before the engine networks on them, and devices
   * before their entries. With `isDriftCheck` the state was applied before, so every change is reported as drift.
   * `destinations` are the WireGuard addresses that encrypted networks need.
   */
  async reconcile(
    state: NetworkState | undefined,
    destinations: ReadonlyMap<string, string> | undefined,
    isDriftCheck: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    this.applied = undefined;
    this.checkedCount = undefined;
    const note = (what: DriftKind, isChanged: boolean): void => {
      if (isDriftCheck && isChanged) this.onDrift(what);
    };
    const links = await this.host.links(signal);
    const addresses = await this.host.addresses(signal);
    const { name: underlay, mtuBytes } = findUnderlay(links, addresses, this.options.nodeAddress);
    this.underlayMtuBytes = mtuBytes;
    this.nodeIpv6Address = ipv6AddressBeside(this.options.nodeAddress, networkInterfaces());
    this.lacksBridgeNetfilter = !(await this.host.filtersBridges());
    await this.isolation.reconcile(this.facts, isDriftCheck, signal);
    const plan = planHost(state, this.facts, destinations);
    this.plan = plan;
    const networkIds = (state?.networks ?? []).map(({ networkId }) => networkId);
    const failed = new Map<string, string>();
    try {
      note('device', await this.reconcileDevices(plan.links, { links, addresses }, signal));
    } catch (error) {
      if (!(error instanceof HostNetworkError)) throw error;
      await this.reconcileDevicesSingly(plan, networkIds, failed, signal);
    }
    await this.setKernelParameters(plan);
    note('device', await this.detour.reconcile(plan.hasIpv6Mesh ? mtuBytes : undefined, links, signal));
    const usable = withoutNetworks(plan, new Set(failed.keys()));
    this.usable = usable;
    await this.reconcileEngineNetworks(usable, networkIds, failed, signal);
    this.noteFailed(failed);
    note('forwarding', await this.reconcileForwarding(usable, signal));
    note('route', await this.reconcileRoutes(plan, signal));
    note('firewall-rule', await this.firewall.reconcile(plan, signal));
    note('firewall-rule', await this.firewalld.reconcile(plan, underlay, signal));
    if (failed.size === 0) this.applied = plan;
  }

  /** Returns whether anything changed. */
  private async reconcileDevices(wanted: DesiredLinks, found: ObservedDevices, signal: AbortSignal): Promise<boolean> {
    const devices = planLinks(wanted, found);
    await this.host.runIpBatch(devices.ip, signal);
    await this.host.runBridgeBatch(devices.bridge, signal);
    await this.setIpv6Parameters(wanted, found);
    await this.host.runIpBatch(devices.ipv6, signal);
    return devices.ip.length + devices.bridge.length + devices.ipv6.length > 0;
  }

  /** After a batch failed, retries one network at a time to find which fail. Rejects if the shared devices do. */
  private async reconcileDevicesSingly(
    plan: HostPlan,
    networkIds: readonly string[],
    failed: Map<string, string>,
    signal: AbortSignal,
  ): Promise<void> {
    const found = { links: await this.host.links(signal), addresses: await this.host.addresses(signal) };
    await this.reconcileDevices(withoutNetworks(plan, new Set(networkIds)).links, found, signal);
    for (const id of networkIds) {
      const bridges = plan.links.bridges.filter(({ name }) => name === bridgeName(id));
      const tunnels = plan.links.tunnels.filter(({ name }) => name === tunnelName(id));
      try {
        await this.reconcileDevices({ bridges, tunnels }, found, signal);
      } catch (error) {
        if (!(error instanceof HostNetworkError)) throw error;
        failed.set(id, error.message);
      }
    }
  }

  /** Rejects if the engine is unavailable or refuses a gateway network. */
  private async reconcileEngineNetworks(
    plan: HostPlan,
    networkIds: readonly string[],
    failed: Map<string, string>,
    signal: AbortSignal,
  ): Promise<void> {
    for (const name of this.conflicts.keys()) if (!this.needsEngineNetwork(name)) this.conflicts.delete(name);
    for (const network of plan.engineNetworks) {
      const id = network.labels[NETWORK_LABEL] ?? '';
      try {
        await this.ensureEngineNetwork(network, signal);
      } catch (error) {
        if (!(error instanceof EngineError) || error.code === 'unavailable' || !networkIds.includes(id)) throw error;
        failed.set(id, error.message);
      }
    }
  }

  private noteFailed(failed: ReadonlyMap<string, string>): void {
    for (const [networkId, error] of failed) {
      if (this.failed.get(networkId) !== error) this.logger.warn('network.setup-failed', { networkId, error });
    }
    this.failed = failed;
  }

  /** Checks the containers' bridge ports if there are new containers or devices were reconciled. See ContainerPorts. */
  async reconcilePorts(signal: AbortSignal): Promise<void> {
    const { registeredCount } = this.containers;
    if (this.usable === undefined || this.checkedCount === registeredCount) return;
    if (await this.ports.reconcile(this.usable, this.lacksBridgeNetfilter, signal)) this.onDrift('port');
    this.checkedCount = registeredCount;
  }

  /** Follows `reconcilePorts`. It is a step of its own, because it may wait for the engine. */
  async detachOrphanedPorts(signal: AbortSignal): Promise<void> {
    if (this.usable !== undefined && (await this.ports.detachOrphans(this.usable, signal))) this.onDrift('port');
  }

  /**
   * Removes the networks that the state no longer has, once no container runs on them. It checks only if the set of
   * networks has changed, a removal is pending, or `isDriftCheck` is set.
   */
  async removeObsolete(state: NetworkState | undefined, isDriftCheck: boolean, signal: AbortSignal): Promise<void> {
    const gateways = gatewaysFor(state, this.options.ranges);
    const networkIds = (state?.networks ?? []).map((network) => network.networkId);
    const wantedIds = new Set([...gateways.map((gateway) => gateway.label), ...networkIds]);
    const networks = [...wantedIds].join();
    if (networks === this.keptNetworks && !isDriftCheck) return;
    this.keptNetworks = undefined;
    const keptIds = new Set(wantedIds);
    const names = new Map((state?.networks ?? []).map((network) => [network.networkId, engineNetworkOf(network)]));
    for (const network of await this.engine.listNetworks(NETWORK_LABEL, signal)) {
      const networkId = network.labels[NETWORK_LABEL] ?? '';
      if (wantedIds.has(networkId) && (names.get(networkId) ?? network.name) === network.name) continue;
      try {
        await this.engine.removeNetwork(network.name, signal);
        this.logger.info('network.removed', { networkId });
      } catch (error) {
        // Containers that are being removed still use it; the next pass tries again.
        keptIds.add(networkId);
        this.logger.debug('network.removal-postponed', { networkId, error: String(error) });
      }
    }
    const keptDevices = new Set([...keptIds].flatMap((id) => [bridgeName(id), tunnelName(id)]));
    if (keptIds.has(dualGateway(this.options.ranges).label)) keptDevices.add(DUAL_GATEWAY_BRIDGE);
    const links = await this.host.links(signal);
    const isOurs = (name: string): boolean => isOverlayDevice(name) || name === DUAL_GATEWAY_BRIDGE;
    const obsolete = links.filter((link) => isOurs(link.name) && !keptDevices.has(link.name));
    await this.host.runIpBatch(
      obsolete.map((link) => `link del ${link.name}`),
      signal,
    );
    if (keptIds.size === wantedIds.size) this.keptNetworks = networks;
  }

  /** Removes everything that `reconcile` has created. All tasks' containers must be gone. */
  async removeAll(signal: AbortSignal): Promise<void> {
    await this.host.runIpBatch(planMeshRemoval(await this.host.rules(signal)), signal);
    if (this.host.hasIpv6) await this.host.runIpBatch(planMeshRemoval(await this.host.rules(signal, 6)), signal, 6);
    await this.firewall.removeAll(signal);
    for (const network of await this.engine.listNetworks(NETWORK_LABEL, signal)) {
      // Only attached containers remain. They keep running without the cluster's networks.
      for (const id of await this.engine.networkContainers(network.name, signal)) {
        await this.engine.disconnectContainer(network.name, id, signal);
      }
      await this.engine.removeNetwork(network.name, signal);
    }
    const links = await this.host.links(signal);
    await this.detour.reconcile(undefined, links, signal);
    const single = new Set<string>([MESH_DEVICE, GATEWAY_BRIDGE, DUAL_GATEWAY_BRIDGE]);
    const isOurs = (name: string): boolean => isOverlayDevice(name) || name.startsWith(WIREGUARD_PREFIX);
    const ours = links.filter(({ name }) => isOurs(name) || single.has(name));
    await this.firewalld.removeAll(
      ours.map(({ name }) => name),
      signal,
    );
    await this.host.runIpBatch(
      ours.map((link) => `link del ${link.name}`),
      signal,
    );
    await this.isolation.removeAll(signal);
    await this.ipv6Forwarding.restore();
  }

  /**
   * A network that differs but is in use is kept until its containers are gone, and tasks continue to use it. Rejects
   * if the name belongs to a user's network or a removed one, which tasks must not join.
   */
  private async ensureEngineNetwork(network: EngineNetwork, signal: AbortSignal): Promise<void> {
    try {
      await this.engine.ensureNetwork(network, signal);
      this.conflicts.delete(network.name);
    } catch (error) {
      if (!(error instanceof EngineError) || error.code !== 'conflict') throw error;
      const ours = await this.engine.listNetworks(NETWORK_LABEL, signal);
      const found = ours.find(({ name }) => name === network.name);
      const isSameNetwork = found?.labels[NETWORK_LABEL] === network.labels[NETWORK_LABEL];
      if (this.conflicts.get(network.name) !== error.message) {
        this.logger.warn('network.engine-network-differs', { network: network.name, error: error.message });
      }
      this.conflicts.set(network.name, error.message);
      if (!isSameNetwork) throw error;
    }
  }

  private async reconcileForwarding(plan: HostPlan, signal: AbortSignal): Promise<boolean> {
    const devices = tunnelsOf(plan);
    if (devices.size === 0) return false;
    const forwarding = await this.host.forwarding(signal);
    const neighbours = await this.host.neighbours(signal);
    return await this.runForwarding(planForwarding(plan.remoteEndpoints, devices, { forwarding, neighbours }), signal);
  }

  private async runForwarding({ bridge, ip }: DevicePlan, signal: AbortSignal): Promise<boolean> {
    await this.host.runBridgeBatch(bridge, signal);
    await this.host.runIpBatch(ip, signal);
    return bridge.length + ip.length > 0;
  }

  private async reconcileRoutes(plan: HostPlan, signal: AbortSignal): Promise<boolean> {
    const lines: string[] = [];
    if (plan.hasMesh) {
      const routes = await this.host.routes(MESH_DEVICE, signal);
      const rules = await this.host.rules(signal);
      lines.push(...planMeshRoutes(plan.meshPeers, { routes, rules }, ipv4Family(this.options.ranges)));
    }
    await this.host.runIpBatch(lines, signal);
    const ipv6 = this.host.hasIpv6 ? await this.planIpv6Routes(plan, signal) : [];
    await this.host.runIpBatch(ipv6, signal, 6);
    return lines.length + ipv6.length > 0;
  }

  private async planIpv6Routes(plan: HostPlan, signal: AbortSignal): Promise<string[]> {
    const rules = await this.host.rules(signal, 6);
    if (!plan.hasIpv6Mesh) return planMeshRemoval(rules);
    const routes = await this.host.routes(MESH_DEVICE, signal, 6);
    return planMeshRoutes(plan.meshPeers, { routes, rules }, IPV6);
  }

  private async setKernelParameters(plan: HostPlan): Promise<void> {
    await this.host.ensureSysctl('net/ipv4/ip_forward', '1');
    // Needed for 127.0.0.1:<published port>. The mesh table drops all other loopback addresses on these devices.
    for (const { bridge } of plan.gateways) await this.host.ensureSysctl(`net/ipv4/conf/${bridge}/route_localnet`, '1');
    if (!plan.hasMesh) return;
    await this.host.ensureSysctl(`net/ipv4/conf/${MESH_DEVICE}/route_localnet`, '1');
    // Clients' packets arrive on the mesh device with no route back through it, so strict filtering would drop them.
    await this.host.ensureSysctl(`net/ipv4/conf/${MESH_DEVICE}/rp_filter`, '2');
    await this.host.ensureSysctl(`net/ipv4/conf/${MESH_DEVICE}/send_redirects`, '0');
  }

  private async setIpv6Parameters(wanted: DesiredLinks, { links }: ObservedDevices): Promise<void> {
    const devices = ipv6Devices(wanted);
    if (devices.length === 0) return;
    await this.ipv6Forwarding.ensure(links.map(({ name }) => name));
    for (const device of devices) await this.host.ensureSysctl(`net/ipv6/conf/${device}/disable_ipv6`, '0');
  }
}

function tunnelsOf(plan: HostPlan): ReadonlySet<string> {
  return new Set(plan.links.tunnels.map((tunnel) => tunnel.name));
}

/** Whether two plans differ only in their remote endpoints. */
function hasSameDevices(one: HostPlan, other: HostPlan): boolean {
  const [a, b] = [one, other].map((plan) => JSON.stringify({ ...plan, remoteEndpoints: [] }));
  return a === b;
}

function isOverlayDevice(name: string): boolean {
  return name.startsWith(BRIDGE_PREFIX) || name.startsWith(TUNNEL_PREFIX);
}
