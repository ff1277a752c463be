import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { Redis } from 'ioredis';

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The part of ioredis's Sentinel connector that opens a connection to one sentinel. */
interface SentinelDialer {
  connectToSentinel(endpoint: Endpoint, options?: object): unknown;
}

/** Node.js sends no server name unless it is given one, and TLS does not allow an address as a name. */
export function withServerName(tls: ConnectionOptions, host: string): ConnectionOptions {
  return isIP(host) === 0 ? { ...tls, servername: host } : tls;
}

/** ioredis's key for a server that it has discovered: HOST:PORT, without brackets around an IPv6 address. */
export function parseServerKey(key: string): Endpoint {
  const colon = key.lastIndexOf(':');
  return { host: key.slice(0, colon), port: Number(key.slice(colon + 1)) };
}

/** ioredis has one set of TLS options for all sentinels, so each one's name is added where it connects. */
export function nameSentinels(client: Redis, tls: ConnectionOptions): void {
  const dialer = Reflect.get(client, 'connector') as SentinelDialer;
  const connect = dialer.connectToSentinel.bind(dialer);
  dialer.connectToSentinel = (endpoint, options): unknown =>
    connect(endpoint, { ...options, tls: withServerName(tls, endpoint.host) });
}
