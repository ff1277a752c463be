import type { ConnectionOptions } from 'node:tls';
import type { RedisAddress } from '@skep/objects';
import { Cluster, Redis, type RedisOptions } from 'ioredis';
import { nameSentinels, parseServerKey, withServerName } from './tls-server-names.ts';

export type Client = Redis | Cluster;

/** Where Redis is, and how to authenticate in both directions. */
export interface RedisTarget {
  readonly address: RedisAddress;
  readonly password?: string | undefined;
  readonly sentinelPassword?: string | undefined;
  /** PEM certificates to trust instead of the public authorities. */
  readonly ca?: string | undefined;
}

/** For one sentinel or cluster node, so that there is time left to ask the next. */
const DISCOVERY_DEADLINE_MS = 1_000;
const SENTINEL_RECONNECT_MS = 5_000;
const KEEP_ALIVE_MS = 30_000;

/** A client that is not connected yet. It queues nothing, and does not reconnect: its owner replaces it. */
export function createClient({ address, password, sentinelPassword, ca }: RedisTarget): Client {
  const { mode, hosts, usesTls, username, masterName, database } = address;
  const tls: ConnectionOptions | undefined = usesTls ? { ca } : undefined;
  const common = {
    username,
    password,
    tls,
    connectionName: 'skep',
    keepAlive: KEEP_ALIVE_MS,
    disconnectTimeout: 0,
    maxRetriesPerRequest: 0,
    autoResendUnfulfilledCommands: false,
    // It needs INFO, which an ACL user may lack. A server that is not ready refuses the command instead.
    enableReadyCheck: false,
  };
  const unqueued = { lazyConnect: true, enableOfflineQueue: false };
  if (mode === 'cluster') {
    // A node's own options take precedence over `redisOptions`. Discovered nodes get theirs from `natMap`.
    const named = (node: { host: string; port: number }): typeof node & Pick<RedisOptions, 'tls'> =>
      tls === undefined ? node : { ...node, tls: withServerName(tls, node.host) };
    return new Cluster(hosts.map(named), {
      ...unqueued,
      natMap: (key) => named(parseServerKey(key)),
      redisOptions: common,
      enableReadyCheck: false,
      clusterRetryStrategy: null,
      slotsRefreshTimeout: DISCOVERY_DEADLINE_MS,
      // Certificates are checked against the host's name, so it must not be replaced with an address.
      dnsLookup: (hostname, done) => done(null, hostname),
    });
  }
  const single = { ...common, ...unqueued, db: database, retryStrategy: null };
  if (mode === 'standalone') {
    const [{ host, port } = { host: '', port: 0 }] = hosts;
    return new Redis({ ...single, host, port, tls: tls && withServerName(tls, host) });
  }
  const client = new Redis({
    ...single,
    sentinels: [...hosts],
    name: masterName,
    sentinelPassword,
    // What this returns for the primary becomes the options of its connection.
    natMap: (key) => {
      const server = parseServerKey(key);
      return { ...(tls && withServerName({}, server.host)), ...server };
    },
    enableTLSForSentinelMode: usesTls,
    sentinelCommandTimeout: DISCOVERY_DEADLINE_MS,
    sentinelRetryStrategy: () => null,
    sentinelReconnectStrategy: () => SENTINEL_RECONNECT_MS,
    // A former primary accepts writes for some seconds after a failover, and then discards them.
    failoverDetector: true,
  });
  if (tls !== undefined) nameSentinels(client, tls);
  return client;
}
