import type { VolumeDataContext } from '../../volume-data/volume-data-context.ts';
import { VolumeNode } from '../../volume-data/volume-node.ts';
import { type Restic, ResticFailure } from './restic.ts';
import { parseLocks, type RepositoryLock } from './restic-output.ts';

/** Stands for the operation of the helpers that write to the repository without belonging to a volume. */
export const UPKEEP_ID = 'repository';

const LOCK_RETRIES_MAX = 6;
const LOCK_RETRY_MS = 10_000;
/** restic's own limit. A running process refreshes its lock every five minutes. */
const STALE_AFTER_MS = 30 * 60_000;
const LIST_LOCKS =
  'ids=$(restic list locks --no-lock --quiet) || exit; ' +
  'for id in $ids; do restic cat lock --no-lock "$id" || exit; done';

/** The host names of the cluster's nodes, and of those on which no helper can be holding an exclusive lock. */
interface OwnHosts {
  readonly all: readonly string[];
  readonly cleared: readonly string[];
}

/**
 * Whether no process holds a lock any more. The leader runs one locking command at a time, so a lock that one of its
 * helpers took is left from a crash. A helper is process 1, under its node's host name. `restic unlock` cannot decide
 * this: in a container it takes process 1 for alive, and every process of the node for dead.
 */
export function isAbandoned(lock: RepositoryLock, hosts: OwnHosts, nowMs: number): boolean {
  if (nowMs - lock.refreshedAtMs > STALE_AFTER_MS) return true;
  return lock.pid === 1 && (lock.isExclusive ? hosts.cleared : hosts.all).includes(lock.hostname);
}

/**
 * Repeats work that finds the repository locked, after removing abandoned locks or waiting for others. A prune must not
 * trust host names, because it would destroy the backup of a process that was mistaken for a dead one.
 */
export async function withLockRetries<T>(
  context: VolumeDataContext,
  restic: Restic,
  work: () => Promise<T>,
  { trustsHostnames } = { trustsHostnames: true },
): Promise<T> {
  for (let retries = 0; ; retries += 1) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ResticFailure && error.isLocked) || retries === LOCK_RETRIES_MAX) throw error;
    }
    const hosts = trustsHostnames ? await clearOwnHosts(context, restic) : { all: [], cleared: [] };
    if (!(await maybeUnlock(context, restic, hosts))) await context.clock.sleep(LOCK_RETRY_MS, restic.options.signal);
    restic.options.signal.throwIfAborted();
  }
}

/** Ends a prune that an earlier leader may have left running. */
async function clearOwnHosts({ pool, store }: VolumeDataContext, { options }: Restic): Promise<OwnHosts> {
  const { answers } = await pool.askAll(async (engine, signal) => {
    const node = new VolumeNode(engine, signal);
    for (const id of await node.helpersOf(UPKEEP_ID)) {
      await options.confirm?.();
      await node.removeHelper(id);
    }
    return (await engine.json<{ Name: string }>({ path: '/info', signal })).Name;
  }, options.signal);
  const cleared = answers.map(({ value }) => value);
  const known = store.view.list('node').flatMap(({ description }) => description?.hostname ?? []);
  return { cleared, all: [...cleared, ...known] };
}

async function maybeUnlock({ clock, logger }: VolumeDataContext, restic: Restic, hosts: OwnHosts): Promise<boolean> {
  const lines = await restic
    .run({ purpose: 'list the locks', command: ['sh', '-c', LIST_LOCKS], isQuery: true })
    .catch((error: unknown) => {
      // A lock can vanish between the list and its reading.
      if (!(error instanceof ResticFailure)) throw error;
    });
  if (lines === undefined) return false;
  const locks = parseLocks(lines.join(''));
  if (locks.length === 0) return true;
  if (!locks.every((lock) => isAbandoned(lock, hosts, clock.wallTimeMs()))) return false;
  await restic.run({ purpose: 'remove stale locks', command: ['restic', 'unlock', '--remove-all'], isQuery: true });
  logger.info('backup-locks-removed', { count: locks.length });
  return true;
}
