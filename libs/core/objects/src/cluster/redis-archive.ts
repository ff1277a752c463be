import type { Cluster, RedisArchiveSettings } from '@skep/contracts';
import { ProblemList, type SpecProblem } from '../validation/spec-problem.ts';

/** The value of `--archive` that selects no Redis. */
export const EMBEDDED_ARCHIVE = 'embedded';

export const DEFAULT_REDIS_RETENTION = { maxAgeMs: 30 * 24 * 60 * 60 * 1000, maxSizeBytes: 1024 ** 3 } as const;

const AGE_MS_BOUNDS = { low: 60_000, high: 3650 * 24 * 60 * 60 * 1000 } as const;
const SIZE_BYTES_BOUNDS = { low: 1024 ** 2, high: 1024 ** 4 } as const;
const URL_LENGTH_MAX = 2_048;
const REDIS_PORT = 6379;
const SENTINEL_PORT = 26_379;

interface RedisHost {
  readonly host: string;
  readonly port: number;
}

/** The parts of a Redis URL. */
export interface RedisAddress {
  readonly mode: 'standalone' | 'sentinel' | 'cluster';
  readonly usesTls: boolean;
  /** The server, the sentinels, or some nodes of the cluster. */
  readonly hosts: readonly RedisHost[];
  /** Empty for the default user. */
  readonly username: string;
  /** The name that the sentinels know the primary by. Empty in the other modes. */
  readonly masterName: string;
  readonly database: number;
}

/** Parses a Redis URL, or says what is wrong with it. A problem never quotes the URL, which may hold a password. */
export function parseRedisUrl(url: string): RedisAddress | { readonly problem: string } {
  if (/^[^/]*\/\/.*:.*@|[?&]\w*password=/is.test(url)) {
    return {
      problem:
        'The URL contains a password. Store it with "swarmctl secret create NAME -", ' +
        'and pass --archive-password-secret NAME.',
    };
  }
  const match = /^redis(s?)(?:\+(sentinel|cluster))?:\/\/(?:([^@/\s]+)@)?([^@/\s?#]+)(?:\/([^@\s?#]*))?$/.exec(url);
  if (match === null || url.length > URL_LENGTH_MAX) {
    return {
      problem:
        `Expected "${EMBEDDED_ARCHIVE}", redis://[USER@]HOST[:PORT][/DB], redis+sentinel://[USER@]HOSTS/MASTER[/DB] ` +
        'or redis+cluster://[USER@]HOSTS, with no query. For TLS, start with "rediss".',
    };
  }
  const [, tls, suffix, user = '', hostList = '', path = ''] = match;
  const mode = suffix === 'sentinel' || suffix === 'cluster' ? suffix : 'standalone';
  const hosts = hostList.split(',').map((text) => parseHost(text, mode === 'sentinel' ? SENTINEL_PORT : REDIS_PORT));
  if (!hosts.every((host) => host !== undefined)) {
    return { problem: 'A host is invalid. Expected a name, an IPv4 address or [IPv6], and a port from 1 to 65535.' };
  }
  if (mode === 'standalone' && hosts.length > 1) {
    return { problem: 'The URL has several hosts. Give one, or use redis+sentinel:// or redis+cluster://.' };
  }
  const username = decode(user);
  if (username === undefined) return { problem: 'The user name has an invalid escape. Write "%" as %25.' };
  const location = parsePath(mode, path);
  return 'problem' in location ? location : { mode, usesTls: tls === 's', hosts, username, ...location };
}

function parseHost(text: string, defaultPort: number): RedisHost | undefined {
  const [, name, ipv6, digits] = /^(?:([\w.-]+)|\[([\da-f:.]+)\])(?::(\d{1,5}))?$/i.exec(text) ?? [];
  const host = name ?? ipv6;
  const port = digits === undefined ? defaultPort : Number(digits);
  return host !== undefined && port >= 1 && port <= 65_535 ? { host, port } : undefined;
}

function parsePath(
  mode: RedisAddress['mode'],
  path: string,
): Pick<RedisAddress, 'masterName' | 'database'> | { readonly problem: string } {
  const segments = path.split('/');
  const masterName = mode === 'sentinel' ? decode(segments.shift() ?? '') : '';
  if (masterName === undefined || (mode === 'sentinel' && masterName === '')) {
    return { problem: 'The URL has no valid master name. Expected redis+sentinel://HOSTS/MASTER.' };
  }
  const digits = segments.join('/');
  if (!/^\d{0,9}$/.test(digits)) return { problem: 'The database is invalid. Expected a number, as in /2.' };
  const database = Number(digits);
  if (mode === 'cluster' && database !== 0) return { problem: 'Redis Cluster has only database 0. Remove the number.' };
  return { masterName, database };
}

function decode(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}

/** What is wrong with the settings that accompany a valid URL. */
export function validateRedisArchive(settings: RedisArchiveSettings, address: RedisAddress): readonly SpecProblem[] {
  const list = new ProblemList();
  const { passwordSecretId, sentinelPasswordSecretId, caConfigId } = settings;
  if (address.username !== '' && passwordSecretId === '') {
    list.add('passwordSecret', undefined, "a secret with the password of the URL's user (--archive-password-secret)");
  }
  if (address.mode !== 'sentinel' && sentinelPasswordSecretId !== '') {
    list.add('sentinelPasswordSecret', sentinelPasswordSecretId, 'none, unless the URL is that of sentinels');
  }
  if (!address.usesTls && caConfigId !== '') {
    list.add('caConfig', caConfigId, 'none, unless the URL starts with "rediss"');
  }
  list.integer('maxAgeMs', settings.maxAgeMs, AGE_MS_BOUNDS);
  list.integer('maxSizeBytes', settings.maxSizeBytes, SIZE_BYTES_BOUNDS);
  return list.problems;
}

/** Whether the managers need this secret or config to connect to Redis. */
export function isArchiveFile(cluster: Cluster | undefined, id: string): boolean {
  const { passwordSecretId, sentinelPasswordSecretId, caConfigId } = cluster?.redisArchive ?? {};
  return id !== '' && [passwordSecretId, sentinelPasswordSecretId, caConfigId].includes(id);
}
