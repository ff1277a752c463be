import type { IprouteHost, ObservedLink, ObservedRoute } from '@skep/adapter-iproute';
import { DETOUR_CLIENT_ADDRESS, DETOUR_DEVICES, DETOUR_PORT_ADDRESS } from '../model/data-plane-names.ts';

/** Of both ends: each takes what the other sends to itself, so neither has to ask where the other is. */
const MAC = '02:4e:00:00:00:01';

/**
 * The way from a node's own `[::1]` to its published ports. The kernel takes packets for `::1` from no device but those
 * that a route says so of, and from a bridge not even then. So a connection leaves the node by one end of a pair of
 * devices and comes in again by the other, where it is any client's; the reply takes the same way back, and becomes one
 * for `::1` on a device that may have such.
 */
export class LoopbackDetour {
  private readonly host: IprouteHost;

  constructor(host: IprouteHost) {
    this.host = host;
  }

  /** `mtuBytes` is undefined when there is to be no such way. True when anything was to be done. */
  async reconcile(mtuBytes: number | undefined, links: readonly ObservedLink[], signal: AbortSignal): Promise<boolean> {
    const devices = planDetourDevices(mtuBytes, links);
    await this.host.runIpBatch(devices, signal);
    if (mtuBytes === undefined) return devices.length > 0;
    const present: ObservedRoute[] = [];
    for (const device of Object.values(DETOUR_DEVICES)) {
      await this.host.ensureSysctl(`net/ipv6/conf/${device}/disable_ipv6`, '0');
      present.push(...(await this.host.routes(device, signal, 6)));
    }
    const routes = planDetourRoutes(present);
    await this.host.runIpBatch(routes, signal, 6);
    return devices.length + routes.length > 0;
  }
}

/** Lines for `ip -batch` that make the pair of devices as it should be, or take it away. */
export function planDetourDevices(mtuBytes: number | undefined, links: readonly ObservedLink[]): string[] {
  const { out, back } = DETOUR_DEVICES;
  const present = links.filter(({ name }) => name === out || name === back);
  const isPair = present.length === 2 && present.every(({ kind, mac }) => kind === 'veth' && mac === MAC);
  const isWanted = mtuBytes !== undefined;
  // The other end goes with it.
  const removal = present[0] === undefined || (isPair && isWanted) ? [] : [`link del ${present[0].name}`];
  if (!isWanted) return removal;
  if (isPair) {
    return present.flatMap((link) => [
      ...(link.mtuBytes === mtuBytes ? [] : [`link set ${link.name} mtu ${mtuBytes}`]),
      ...(link.isUp ? [] : [`link set ${link.name} up`]),
    ]);
  }
  const end = `address ${MAC} mtu ${mtuBytes}`;
  return [
    ...removal,
    `link add name ${out} ${end} type veth peer name ${back} ${end}`,
    ...[out, back].map((device) => `link set ${device} addrgenmode none arp off up`),
  ];
}

/** Lines for `ip -6 -batch`: there, back, and that what comes back may be for `::1`. */
export function planDetourRoutes(present: readonly ObservedRoute[]): string[] {
  const { out, back } = DETOUR_DEVICES;
  const wanted = [
    { destination: DETOUR_PORT_ADDRESS, device: out, line: `${DETOUR_PORT_ADDRESS} dev ${out}` },
    { destination: DETOUR_CLIENT_ADDRESS, device: back, line: `${DETOUR_CLIENT_ADDRESS} dev ${back}` },
    { destination: '::1', device: out, line: `local ::1 dev ${out} table local` },
  ];
  const isMissing = ({ destination, device }: { readonly destination: string; readonly device: string }): boolean =>
    !present.some((route) => route.destination === destination && route.device === device);
  return wanted.filter(isMissing).map(({ line }) => `route add ${line}`);
}
