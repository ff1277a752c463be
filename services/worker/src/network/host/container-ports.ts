import type { ContainerDevice, ObservedLink } from '@skep/adapter-iproute';
import { DUAL_GATEWAY_BRIDGE, GATEWAY_BRIDGE } from '../model/data-plane-names.ts';
import type { HostPlan } from './host-plan.ts';
import { inParallel } from '../model/in-parallel.ts';
import type { DesiredBridge } from './link-plan.ts';
import { isOnNetwork, type LocalContainer } from '../model/local-containers.ts';
import { containerPortsOf, findOrphanedPorts, type PortDependencies } from './orphaned-ports.ts';

/** How many namespaces are inspected concurrently. See FilterPlane. */
const CONTAINERS_AT_ONCE = 16;

/** Lines for `ip -batch` on the host and in a container's namespace. */
export interface PortPlan {
  readonly host: readonly string[];
  readonly inside: readonly string[];
}

/** The bridges that containers are on, by the engine's name of the network. */
export type BridgesByNetwork = ReadonlyMap<string, DesiredBridge>;

function bridgesByNetwork({ links, engineNetworks }: Pick<HostPlan, 'links' | 'engineNetworks'>): BridgesByNetwork {
  const bridges = new Map(links.bridges.map((bridge) => [bridge.name, bridge]));
  return new Map(
    engineNetworks.flatMap(({ name, bridge }) => {
      const found = bridges.get(bridge);
      return found === undefined ? [] : [[name, found] as const];
    }),
  );
}

/**
 * Whether the containers need a resync, judging by the host's devices alone: a bridge has fewer ports than its network
 * has containers, or a port's MTU differs from its bridge's.
 */
export function needsResync(
  bridges: BridgesByNetwork,
  links: readonly ObservedLink[],
  containers: readonly LocalContainer[],
): boolean {
  return [...bridges].some(([network, { name, mtuBytes }]) => {
    const ports = links.filter((link) => link.master === name && link.kind === 'veth');
    const expected = containers.filter((container) => isOnNetwork(container, network)).length;
    return ports.length < expected || ports.some((port) => port.mtuBytes !== mtuBytes);
  });
}

/** The commands that attach a container's veth devices to their bridges and set their MTU. Empty if all is correct. */
export function planPorts(
  bridges: BridgesByNetwork,
  links: readonly ObservedLink[],
  { addresses }: Pick<LocalContainer, 'addresses'>,
  devices: readonly ContainerDevice[],
): PortPlan {
  const host: string[] = [];
  const inside: string[] = [];
  for (const [network, bridge] of bridges) {
    const device = devices.find((one) => one.addresses.includes(addresses[network] ?? ''));
    const port = links.find((link) => link.index === device?.peerIndex && link.kind === 'veth');
    if (device === undefined || port === undefined) continue;
    const mtu = `mtu ${bridge.mtuBytes}`;
    if (port.mtuBytes !== bridge.mtuBytes) host.push(`link set ${port.name} ${mtu}`);
    if (device.mtuBytes !== bridge.mtuBytes) inside.push(`link set ${device.name} ${mtu}`);
    if (port.master !== bridge.name) host.push(`link set ${port.name} master ${bridge.name}`);
    if (!port.isUp) host.push(`link set ${port.name} up`);
  }
  return { host, inside };
}

/**
 * Lines for `bridge -batch` that set the flags of the gateway bridges' ports. Hairpin: a container that calls a port
 * published by its own service may be its own replica. Isolated: without br_netfilter no frame has reason to cross the
 * bridge, and the flag also stops those that GatewayIsolation cannot tell by their addresses, such as link-local ones.
 */
export function planGatewayPorts(links: readonly ObservedLink[], isIsolated: boolean): string[] {
  return links
    .filter(({ master, port }) => isGateway(master) && (port?.hairpin !== true || port.isolated !== isIsolated))
    .map(({ name }) => `link set dev ${name} hairpin on isolated ${isIsolated ? 'on' : 'off'}`);
}

/** Repairs the bridge ports of containers. The engine creates them once, and never checks them again. */
export class ContainerPorts {
  private readonly parts: PortDependencies;
  /** The devices that `reconcile` last read, until `detachOrphans` has checked them. */
  private unchecked: readonly ObservedLink[] = [];

  constructor(parts: PortDependencies) {
    this.parts = parts;
  }

  /**
   * Reattaches running containers that have lost their bridge, as when it was deleted, and sets the flags of the
   * gateway ports. Returns whether a port had drifted. An MTU change does not count as drift.
   */
  async reconcile(plan: HostPlan, lacksBridgeNetfilter: boolean, signal: AbortSignal): Promise<boolean> {
    const bridges = bridgesByNetwork(plan);
    const running = this.parts.containers.running();
    let links = await this.parts.host.links(signal);
    const lines: string[] = [];
    if (needsResync(bridges, links, running)) {
      const failures = await inParallel(running, CONTAINERS_AT_ONCE, async (container) => {
        const devices = await this.parts.host.containerDevices(container.pid, signal);
        const { host, inside } = planPorts(bridges, links, container, devices);
        await this.parts.host.runIpBatchIn(container.pid, inside, signal);
        lines.push(...host);
      });
      await this.parts.host.runIpBatch(lines, signal);
      if (failures.length > 0) throw failures[0];
      if (lines.length > 0) links = await this.parts.host.links(signal);
    }
    await this.parts.host.runBridgeBatch(planGatewayPorts(links, lacksBridgeNetfilter), signal);
    this.unchecked = links;
    return lines.some((line) => !/ mtu \d+$/.test(line));
  }

  /** Takes the ports of former containers off their bridges. Returns whether there were any. */
  async detachOrphans(plan: HostPlan, signal: AbortSignal): Promise<boolean> {
    const links = this.unchecked;
    if (links.length === 0) return false;
    const orphans: ObservedLink[] = [];
    for (const [network, { name }] of bridgesByNetwork(plan)) {
      orphans.push(...(await findOrphanedPorts(this.parts, network, containerPortsOf(links, name), signal)));
    }
    // The port of a container that has just stopped is gone by now.
    const present = orphans.length === 0 ? [] : await this.parts.host.links(signal);
    const lines = orphans
      .filter(({ index }) => present.some((link) => link.index === index && link.isPeerElsewhere === true))
      .flatMap(({ name, master }) => [`link set ${name} nomaster`, `neigh flush dev ${master}`]);
    await this.parts.host.runIpBatch(lines, signal);
    this.unchecked = [];
    return lines.length > 0;
  }
}

function isGateway(name: string | undefined): boolean {
  return name === GATEWAY_BRIDGE || name === DUAL_GATEWAY_BRIDGE;
}
