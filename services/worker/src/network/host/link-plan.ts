import type { ObservedAddress, ObservedLink } from '@skep/adapter-iproute';
import { TUNNEL_PREFIX } from '../model/data-plane-names.ts';

export interface DeviceAddress {
  readonly address: string;
  readonly prefixLength: number;
}

/** A bridge that the agent owns. The engine attaches containers to it, but never removes it. */
export interface DesiredBridge {
  readonly name: string;
  /** Set explicitly, or the bridge's MAC would change as ports come and go, while containers cache the old one. */
  readonly mac: string;
  readonly mtuBytes: number;
  readonly address: string;
  readonly prefixLength: number;
  /** If absent, the device's IPv6 addresses are left alone. */
  readonly ipv6?: DeviceAddress;
  /** Pass bridged frames through iptables, and with IPv6 through ip6tables, regardless of the global sysctls. */
  readonly callsIptables: boolean;
}

/** A VXLAN device that the agent owns. */
export interface DesiredTunnel {
  readonly name: string;
  readonly vni: number;
  /** This node's underlay address. If empty, the source address of the route to the peer is used. */
  readonly local: string;
  readonly port: number;
  readonly mtuBytes: number;
  readonly use:
    | { readonly kind: 'bridged'; readonly bridge: string; readonly hasIpv6: boolean }
    | {
        readonly kind: 'routed';
        readonly mac: string;
        readonly address: string;
        readonly prefixLength: number;
        readonly ipv6?: DeviceAddress;
      };
}

export interface DesiredLinks {
  readonly bridges: readonly DesiredBridge[];
  readonly tunnels: readonly DesiredTunnel[];
}

/** Lines for `ip -batch` and, after them, for `bridge -batch`. */
export interface DevicePlan {
  readonly ip: readonly string[];
  readonly bridge: readonly string[];
}

export interface LinkPlan extends DevicePlan {
  /** Lines for a second `ip -batch`, once IPv6 is switched on for the devices. */
  readonly ipv6: readonly string[];
}

export interface ObservedDevices {
  readonly links: readonly ObservedLink[];
  readonly addresses: readonly ObservedAddress[];
}

/**
 * The commands that create or repair the desired devices. Obsolete devices are deleted here only if they conflict with
 * a desired one. The others can be removed only after the engine has released them.
 */
export function planLinks(desired: DesiredLinks, before: ObservedDevices): LinkPlan {
  // All deletions come first: two tunnels may each have the VNI that the other needs.
  const obstacles = findObstacles(desired, before.links);
  const observed = without(obstacles, before);
  const links = new Map(observed.links.map((link) => [link.name, link]));
  const ip = [...obstacles].map((name) => `link del ${name}`);
  const bridge: string[] = [];
  for (const want of desired.bridges) ip.push(...planBridge(want, links.get(want.name), observed.addresses));
  for (const want of desired.tunnels) {
    const plan = planTunnel(want, links.get(want.name), observed.addresses);
    ip.push(...plan.ip);
    bridge.push(...plan.bridge);
  }
  return { ip, bridge, ipv6: planIpv6Addresses(desired, observed) };
}

/**
 * The devices to delete first: those with a desired name that cannot be changed into the desired device, and Skep's
 * tunnels that hold another's VNI. The kernel allows one device per VNI and port, and VNIs of removed networks are
 * reused.
 */
function findObstacles({ bridges, tunnels }: DesiredLinks, links: readonly ObservedLink[]): ReadonlySet<string> {
  const bridgeNames = new Set(bridges.map(({ name }) => name));
  const tunnelsByName = new Map(tunnels.map((tunnel) => [tunnel.name, tunnel]));
  const wantedVnis = new Set(tunnels.map(({ vni, port }) => `${vni} ${port}`));
  const isObstacle = (link: ObservedLink): boolean => {
    if (bridgeNames.has(link.name)) return link.kind !== 'bridge';
    const want = tunnelsByName.get(link.name);
    if (want !== undefined) return !hasSameTunnel(want, link);
    return link.name.startsWith(TUNNEL_PREFIX) && wantedVnis.has(`${link.vxlan?.vni} ${link.vxlan?.port}`);
  };
  return new Set(links.filter(isObstacle).map(({ name }) => name));
}

/** What is left once these devices are deleted. */
function without(names: ReadonlySet<string>, { links, addresses }: ObservedDevices): ObservedDevices {
  const released = ({ master, ...link }: ObservedLink): ObservedLink =>
    master === undefined || names.has(master) ? link : { ...link, master };
  return {
    links: links.filter(({ name }) => !names.has(name)).map(released),
    addresses: addresses.filter(({ device }) => !names.has(device)),
  };
}

/** The devices that need IPv6 enabled, including tunnels that proxy neighbour discovery for remote endpoints. */
export function ipv6Devices({ bridges, tunnels }: DesiredLinks): string[] {
  const isIpv6 = ({ use }: DesiredTunnel): boolean => (use.kind === 'bridged' ? use.hasIpv6 : use.ipv6 !== undefined);
  return [...bridges.filter((one) => one.ipv6 !== undefined), ...tunnels.filter(isIpv6)].map((one) => one.name);
}

/** Skips duplicate address detection, because Skep allocates these addresses and they would be unusable meanwhile. */
function planIpv6Addresses({ bridges, tunnels }: DesiredLinks, observed: ObservedDevices): string[] {
  const wanted = [
    ...bridges,
    ...tunnels.map(({ name, use }) => ({ name, ipv6: 'ipv6' in use ? use.ipv6 : undefined })),
  ];
  return wanted.flatMap(({ name, ipv6 }) => {
    if (ipv6 === undefined) return [];
    const own = observed.addresses.filter((one) => one.device === name && isIpv6(one.address));
    const isRight = (one: DeviceAddress): boolean =>
      one.address === ipv6.address && one.prefixLength === ipv6.prefixLength;
    return [
      ...own.filter((one) => !isRight(one)).map((one) => `address del ${one.address}/${one.prefixLength} dev ${name}`),
      ...(own.some(isRight) ? [] : [`address replace ${ipv6.address}/${ipv6.prefixLength} dev ${name} nodad`]),
    ];
  });
}

function isIpv6(address: string): boolean {
  return address.includes(':');
}

function planBridge(
  want: DesiredBridge,
  have: ObservedLink | undefined,
  addresses: readonly ObservedAddress[],
): string[] {
  const lines: string[] = [];
  if (have === undefined) {
    // STP is off, or a port would wait 30 s before it forwards. Multicast snooping is off, as nothing is flooded.
    lines.push(
      `link add name ${want.name} address ${want.mac} mtu ${want.mtuBytes} type bridge stp_state 0 mcast_snooping 0`,
    );
  } else {
    if (have.mac !== want.mac) lines.push(`link set ${want.name} address ${want.mac}`);
    if (have.mtuBytes !== want.mtuBytes) lines.push(`link set ${want.name} mtu ${want.mtuBytes}`);
  }
  if (want.callsIptables && have?.callsIptables !== true) {
    lines.push(`link set ${want.name} type bridge nf_call_iptables 1`);
  }
  if (want.callsIptables && want.ipv6 !== undefined && have?.callsIp6tables !== true) {
    lines.push(`link set ${want.name} type bridge nf_call_ip6tables 1`);
  }
  if (have?.isUp !== true) lines.push(`link set ${want.name} up`);
  lines.push(...planAddress(want.name, want, addresses));
  return lines;
}

function planTunnel(
  want: DesiredTunnel,
  present: ObservedLink | undefined,
  addresses: readonly ObservedAddress[],
): DevicePlan {
  const { name, use } = want;
  const ip: string[] = [];
  const bridge: string[] = [];
  if (present === undefined) ip.push(addTunnelLine(want));
  else if (present.mtuBytes !== want.mtuBytes) ip.push(`link set ${name} mtu ${want.mtuBytes}`);
  if (present !== undefined && present.vxlan?.local !== want.local) {
    ip.push(`link set ${name} type vxlan local ${want.local || '0.0.0.0'}`);
  }
  if (use.kind === 'bridged') {
    if (present?.master !== use.bridge) ip.push(`link set ${name} master ${use.bridge}`);
    if (present?.master !== use.bridge || present.port?.learns !== false)
      bridge.push(`link set dev ${name} learning off`);
  } else if (present !== undefined && present.mac !== use.mac) {
    ip.push(`link set ${name} address ${use.mac}`);
  }
  if (present?.isUp !== true) ip.push(`link set ${name} up`);
  if (use.kind === 'routed') ip.push(...planAddress(name, use, addresses));
  return { ip, bridge };
}

/** Learning and flooding are off. Every remote endpoint is known from the state, and the ARP proxy answers for it. */
function addTunnelLine(want: DesiredTunnel): string {
  const { name, use } = want;
  const mac = use.kind === 'routed' ? ` address ${use.mac}` : '';
  const proxy = use.kind === 'bridged' ? ' proxy' : '';
  const local = want.local === '' ? '' : ` local ${want.local}`;
  const vxlan = `type vxlan id ${want.vni}${local} dstport ${want.port} nolearning${proxy} ttl 64`;
  return `link add name ${name}${mac} mtu ${want.mtuBytes} ${vxlan}`;
}

/**
 * A VXLAN device's identity cannot be changed once it exists. Its source address is set or unset in place when
 * encryption is switched, because a new device would lose its routes and entries.
 */
function hasSameTunnel(want: DesiredTunnel, have: ObservedLink): boolean {
  const vxlan = have.vxlan;
  return (
    vxlan !== undefined &&
    vxlan.vni === want.vni &&
    (vxlan.local === want.local || vxlan.local === '' || want.local === '') &&
    vxlan.port === want.port &&
    !vxlan.learns &&
    vxlan.proxies === (want.use.kind === 'bridged')
  );
}

function planAddress(
  device: string,
  want: { readonly address: string; readonly prefixLength: number },
  addresses: readonly ObservedAddress[],
): string[] {
  const own = addresses.filter((one) => one.device === device && !isIpv6(one.address));
  const isRight = (one: ObservedAddress): boolean =>
    one.address === want.address && one.prefixLength === want.prefixLength;
  const lines = own
    .filter((one) => !isRight(one))
    // Deleting a primary address deletes the secondary ones of its subnet, which are listed after it.
    .toReversed()
    .map((one) => `address del ${one.address}/${one.prefixLength} dev ${device}`);
  if (lines.length > 0 || !own.some(isRight))
    lines.push(`address replace ${want.address}/${want.prefixLength} dev ${device}`);
  return lines;
}
