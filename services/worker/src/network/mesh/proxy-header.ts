import type { ProxyProtocol } from '@skep/contracts';
import { parseIpv4, parseIpv6 } from '@skep/objects';

/** One end of a connection. */
export interface SocketEnd {
  /** IPv4 or IPv6. */
  readonly address: string;
  readonly port: number;
}

/** Starts every header of version 2. */
const SIGNATURE = [0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a];
const VERSION_2_PROXY = 0x21;
const UNKNOWN = 0;

/** The address families, with their name in version 1 and their code in version 2. */
const KINDS = [
  { word: 'TCP4', code: 0x11, bytesOf: (address: string) => bytesOf(parseIpv4(address), 4) },
  { word: 'TCP6', code: 0x21, bytesOf: (address: string) => bytesOf(parseIpv6(address), 16) },
] as const;

/**
 * The header sent to a replica before the client's first byte (haproxy.org, proxy-protocol.txt, 2.1 and 2.2). Mixed
 * address families are reported as unknown, which tells the replica to use the connection's own addresses.
 */
export function renderProxyHeader(version: ProxyProtocol, client: SocketEnd, server: SocketEnd): Uint8Array {
  const ends = [client, server];
  const kind = KINDS.find((one) => ends.every(({ address }) => one.bytesOf(address).length > 0));
  if (version === 'v1') {
    const words = [kind?.word, client.address, server.address, client.port, server.port];
    return new TextEncoder().encode(`PROXY ${kind === undefined ? 'UNKNOWN' : words.join(' ')}\r\n`);
  }
  const addresses = kind === undefined ? [] : ends.flatMap(({ address }) => kind.bytesOf(address));
  const ports = kind === undefined ? [] : ends.flatMap(({ port }) => bytesOf(port, 2));
  const length = bytesOf(addresses.length + ports.length, 2);
  return Uint8Array.from([...SIGNATURE, VERSION_2_PROXY, kind?.code ?? UNKNOWN, ...length, ...addresses, ...ports]);
}

/** Encodes a number in big-endian order. Undefined gives no bytes. */
function bytesOf(value: number | bigint | undefined, count: number): number[] {
  if (value === undefined) return [];
  return Array.from({ length: count }, (_, index) => Number((BigInt(value) >> BigInt(8 * (count - 1 - index))) & 255n));
}
