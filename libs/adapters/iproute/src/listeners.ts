import { formatIpv6 } from '@skep/objects';
import type { Listener } from './observed.ts';

const TCP_LISTEN = '0A';
const TCP_SYN_RECEIVED = '03';
/** The state of an unconnected UDP socket, which accepts datagrams from any address. */
const UDP_UNCONNECTED = '07';
const IPV6_ANY = '0'.repeat(32);
/** ::ffff:0:0/96 as the kernel prints it: four words, each in the machine's (little-endian) order. */
const IPV6_MAPPED_PREFIX = '0000000000000000FFFF0000';

/**
 * Parses /proc/net/tcp, tcp6, udp or udp6 (proc_net(5)) for the listening sockets of a family. A socket on the IPv6
 * wildcard address counts for both families, because the file does not say whether it is IPv6-only.
 */
export function parseListeners(
  protocol: Listener['protocol'],
  table: string,
  family: 'ipv4' | 'ipv6' = 'ipv4',
): Listener[] {
  const parseAddress = family === 'ipv4' ? parseHexAddress : parseHexIpv6;
  const wantedState = protocol === 'tcp' ? TCP_LISTEN : UDP_UNCONNECTED;
  return table.split('\n').flatMap((line): Listener[] => {
    const [, local, , state, , , , , , inode] = line.trim().split(/\s+/);
    const [hexAddress, hexPort] = local?.split(':') ?? [];
    if (state !== wantedState || hexAddress === undefined || hexPort === undefined) return [];
    const address = parseAddress(hexAddress);
    return address === undefined
      ? []
      : [{ protocol, address, port: Number.parseInt(hexPort, 16), inode: Number(inode ?? 0) }];
  });
}

/** The distinct addresses and ports of the listening sockets in /proc/net/tcp and tcp6, in order. */
export function parseListeningAddresses(table: string): string[] {
  const found = table.split('\n').flatMap((line) => {
    const [ipv6] = parseListeners('tcp', line, 'ipv6');
    if (ipv6 !== undefined) return `[${ipv6.address}]:${ipv6.port}`;
    return parseListeners('tcp', line).map(({ address, port }) => `${address}:${port}`);
  });
  return [...new Set(found)].sort();
}

/**
 * Counts the connections in /proc/net/tcp or tcp6 that are not accepted yet: those in a listening socket's queue (its
 * rx_queue), and those whose handshake is in progress. They are reset if that socket closes.
 */
export function countWaiting(table: string): number {
  let waiting = 0;
  for (const line of table.split('\n')) {
    const [, , , state, queues] = line.trim().split(/\s+/);
    if (state === TCP_SYN_RECEIVED) waiting += 1;
    if (state === TCP_LISTEN) waiting += Number.parseInt(queues?.split(':')[1] ?? '0', 16) || 0;
  }
  return waiting;
}

/** The listening and connected TCP sockets that /proc/net/sockstat and sockstat6 count for their namespace. */
export function countTcpSockets(statistics: string): number {
  return [...statistics.matchAll(/^TCP6?: inuse (\d+)/gm)].reduce((sum, [, count]) => sum + Number(count), 0);
}

function parseHexAddress(hex: string): string | undefined {
  if (hex.length === 8) return parseHexIpv4(hex);
  if (hex === IPV6_ANY) return '0.0.0.0';
  if (hex.startsWith(IPV6_MAPPED_PREFIX)) return parseHexIpv4(hex.slice(24));
  return undefined;
}

function parseHexIpv6(hex: string): string | undefined {
  if (hex.length !== 32 || hex.startsWith(IPV6_MAPPED_PREFIX)) return undefined;
  // Four words, each in the machine's (little-endian) order.
  const words = [0, 8, 16, 24].map(
    (at) =>
      hex
        .slice(at, at + 8)
        .match(/../g)
        ?.reverse()
        .join('') ?? '',
  );
  return formatIpv6(BigInt(`0x${words.join('')}`));
}

function parseHexIpv4(hex: string): string {
  const bytes = [6, 4, 2, 0].map((at) => Number.parseInt(hex.slice(at, at + 2), 16));
  return bytes.join('.');
}
