import type { IprouteHost, ObservedLink, ObservedRoute } from '@skep/adapter-iproute';
import { DETOUR_CLIENT_ADDRESS, DETOUR_DEVICES, DETOUR_PORT_ADDRESS } from '../model/data-plane-names.ts';

/** Both ends have this MAC address, so each accepts what the other sends, and no neighbour discovery is needed. */
const MAC = '02:4e:00:00:00:01';

/**
 * The path from the node's own `[::1]` to its published ports. The kernel accepts packets for `::1` only on devices
 * with a local route for it, and never on a bridge. A connection therefore leaves through one end of a veth pair and
 * arrives on the other, where it is handled like any client's. The reply returns the same way, and is translated back
 * to `::1` on a device that has such a route.
 */
export class LoopbackDetour {
  private readonly host: IprouteHost;

  constructor(host: IprouteHost) {
    this.host = host;
  }

  /** Creates the detour, or removes it if `mtuBytes` is undefined. Returns whether anything changed. */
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

/** The `ip -batch` lines that create, repair or remove the veth pair. */
export function planDetourDevices(mtuBytes: number | undefined, links: readonly ObservedLink[]): string[] {
  const { out, back } = DETOUR_DEVICES;
  const present = links.filter(({ name }) => name === out || name === back);
  const isPair = present.length === 2 && present.every(({ kind, mac }) => kind === 'veth' && mac === MAC);
  const isWanted = mtuBytes !== undefined;
  // Deleting one end of a veth pair deletes the other.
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

/** The `ip -6 -batch` lines for the missing routes: outbound, return, and the local route for `::1`. */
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
