import type { RedisArchiveOptions } from '@skep/adapter-redis';
import { assert, mustExist } from '@skep/base';
import type { RedisArchiveSettings } from '@skep/contracts';
import { deepEqual, type FileKind, parseRedisUrl } from '@skep/objects';
import { RpcError, type Runnable } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { ArchiveHolder } from './archive-holder.ts';

/** Keeps this manager's external archive as the cluster's settings say. ioredis is loaded only once they name Redis. */
export class RedisFollower implements Runnable {
  readonly name = 'redis-archive';
  private readonly store: ReplicatedStore;
  private readonly archives: ArchiveHolder;

  constructor(store: ReplicatedStore, archives: ArchiveHolder) {
    this.store = store;
    this.archives = archives;
  }

  async run(signal: AbortSignal): Promise<void> {
    let inUse: RedisArchiveSettings | undefined;
    let changed = Promise.withResolvers<void>();
    const isCurrent = (): boolean => deepEqual(this.store.view.cluster()?.redisArchive, inUse);
    const wake = (): void => {
      if (signal.aborted || !isCurrent()) changed.resolve();
    };
    const unsubscribe = this.store.subscribe(wake);
    signal.addEventListener('abort', wake);
    try {
      while (!signal.aborted) {
        changed = Promise.withResolvers();
        if (isCurrent()) {
          await changed.promise;
          continue;
        }
        inUse = this.store.view.cluster()?.redisArchive;
        const options = inUse && toOptions(this.store.view, inUse);
        await this.archives.use(options && new (await import('@skep/adapter-redis')).RedisArchive(options));
      }
    } finally {
      unsubscribe();
      signal.removeEventListener('abort', wake);
      await this.archives.use(undefined);
    }
  }
}

/** Why this manager cannot write to Redis with these settings; undefined when it can. */
export async function findRedisProblem(
  view: StoreView,
  settings: RedisArchiveSettings,
  signal: AbortSignal,
): Promise<string | undefined> {
  const options = toOptions(view, settings);
  const { checkRedis } = await import('@skep/adapter-redis');
  try {
    await checkRedis(options, signal);
    return undefined;
  } catch (error) {
    if (error instanceof RpcError && !signal.aborted) return error.message;
    throw error;
  }
}

function toOptions(view: StoreView, settings: RedisArchiveSettings): RedisArchiveOptions {
  const address = parseRedisUrl(settings.url);
  assert(!('problem' in address), 'the URL of the archive was validated');
  const textOf = (kind: FileKind, id: string): string | undefined => {
    const file = view.get(kind, id);
    // "echo PASSWORD | swarmctl secret create" stores a line ending.
    return (
      file &&
      Buffer.from(file.spec.data, 'base64')
        .toString()
        .replace(/\r?\n$/, '')
    );
  };
  return {
    address,
    password: textOf('secret', settings.passwordSecretId),
    sentinelPassword: textOf('secret', settings.sentinelPasswordSecretId),
    ca: textOf('config', settings.caConfigId),
    clusterId: mustExist(view.cluster(), 'the cluster').id,
    ageMsMax: settings.maxAgeMs,
    sizeBytesMax: settings.maxSizeBytes,
  };
}
