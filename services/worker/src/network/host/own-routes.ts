import type { IprouteHost, ObservedRoute } from '@skep/adapter-iproute';
import { compareText } from '@skep/base';
import type { NodeRoute } from '@skep/contracts';
import {
  BRIDGE_PREFIX,
  DETOUR_DEVICES,
  DUAL_GATEWAY_BRIDGE,
  GATEWAY_BRIDGE,
  MESH_DEVICE,
  TUNNEL_PREFIX,
  WIREGUARD_PREFIX,
} from '../model/data-plane-names.ts';

/** The most routes reported per address family. The narrowest are dropped first, as they matter least. */
const ROUTES_MAX = 256;

/** A route this wide, such as a VPN's 0.0.0.0/1, is effectively a default route. */
const DEFAULT_ROUTE_PREFIX_MAX = 3;

/** The node's own routes, IPv4 first, so that new networks can avoid overlapping them. */
export async function ownRoutes(
  host: Pick<IprouteHost, 'mainRoutes' | 'hasIpv6'>,
  signal: AbortSignal,
): Promise<NodeRoute[]> {
  const ipv4 = chooseRoutes(await host.mainRoutes(signal), 32);
  return host.hasIpv6 ? [...ipv4, ...chooseRoutes(await host.mainRoutes(signal, 6), 128)] : ipv4;
}

function chooseRoutes(routes: readonly ObservedRoute[], addressBits: number): NodeRoute[] {
  const own = routes
    .filter(({ destination, device }) => !isOurs(device) && !isOnDeviceOnly(destination))
    .map(({ destination, device }) => ({
      destination: destination.includes('/') ? destination : `${destination}/${addressBits}`,
      device,
    }));
  const unique = new Map(own.map((route) => [route.destination, route]));
  return [...unique.values()]
    .filter((route) => prefixOf(route) > DEFAULT_ROUTE_PREFIX_MAX)
    .sort((a, b) => prefixOf(a) - prefixOf(b) || compareText(a.destination, b.destination))
    .slice(0, ROUTES_MAX);
}

/** IPv6 link-local, multicast and loopback routes. Every device has them, and no cluster network can use them. */
function isOnDeviceOnly(destination: string): boolean {
  return /^(fe80:|ff|::1$)/.test(destination);
}

function isOurs(device: string): boolean {
  const single = [GATEWAY_BRIDGE, DUAL_GATEWAY_BRIDGE, MESH_DEVICE, ...Object.values(DETOUR_DEVICES)];
  return [BRIDGE_PREFIX, TUNNEL_PREFIX, WIREGUARD_PREFIX, ...single].some((prefix) => device.startsWith(prefix));
}

function prefixOf({ destination }: NodeRoute): number {
  return Number(destination.split('/')[1]);
}
