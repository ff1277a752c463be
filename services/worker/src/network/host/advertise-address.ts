import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import type { NetworkInterfaceInfo } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

/** The cluster's port, where an address is given without one. */
const CLUSTER_PORT = 2377;

const LOOKUP_TIMEOUT_MS = 5_000;

/** The host of host:port, or of a host alone. */
export function hostOf(address: string): string {
  return address.replace(/:\d+$/, '');
}

/** host:port, with `port` where none is given. */
export function withPort(address: string, port: number = CLUSTER_PORT): string {
  return /:\d+$/.test(address) ? address : `${address}:${port}`;
}

/** The port of host:port, or the cluster's port for a host alone. */
export function portOf(address: string): number {
  return Number(withPort(address).split(':').at(-1));
}

/**
 * The address of this machine from which packets to the given host would leave. Nothing is sent: connecting a UDP
 * socket only asks the kernel for the route. Rejects when there is none.
 */
export async function sourceAddressTowards(address: string): Promise<string> {
  const socket = createSocket('udp4');
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once('error', reject);
      // Not connect's callback: that is also called when there is no route, in place of the 'error' event.
      socket.once('connect', resolve);
      socket.connect(portOf(address), hostOf(address));
    });
    return socket.address().address;
  } finally {
    socket.close();
  }
}

/**
 * The IPv6 address of the device that has an IPv4 one; undefined when it has none that others can use. `interfaces` are
 * as `networkInterfaces()` of node:os has them.
 */
export function ipv6AddressBeside(
  address: string,
  interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>,
): string | undefined {
  const device = Object.values(interfaces).find((infos) => infos?.some((info) => info.address === address));
  // Link-local addresses, which have a scope ID, cannot be reached from other networks.
  return device?.find((info) => info.family === 'IPv6' && !info.internal && info.scopeid === 0)?.address;
}

/** The IPv4 address of a host name. Rejects when it has none, or the resolver is slow. */
export async function lookUpIpv4(name: string, signal: AbortSignal): Promise<string> {
  const over = new AbortController();
  const timeout = delay(LOOKUP_TIMEOUT_MS, undefined, { signal: AbortSignal.any([signal, over.signal]) });
  try {
    const found = await Promise.race([lookup(name, 4), timeout]);
    if (found === undefined) throw new Error(`no answer for ${name} within ${LOOKUP_TIMEOUT_MS} ms`);
    return found.address;
  } finally {
    over.abort();
  }
}
