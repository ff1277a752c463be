import type { VolumeDataContext } from '../../local-volumes/volume-data-context.ts';
import { VolumeNode } from '../../local-volumes/volume-node.ts';
import type { RepositoryTurns } from './repository-turns.ts';
import { lockHolderOf, type Restic, ResticFailure } from './restic.ts';
import { parseLocks, type RepositoryLock } from './restic-output.ts';

/** The operation ID of the helpers that tidy or prune the repository, which belong to no real operation. */
export const UPKEEP_ID = 'repository';

/** The longest wait for another program's lock. After it, a backup is overdue. */
const LOCK_WAIT_MS_MAX = 6 * 3_600_000;
const LOCK_RETRY_MS = 10_000;
const FREE_RETRY_MS = 500;
/** restic's own limit. A running process refreshes its lock every five minutes. */
const STALE_AFTER_MS = 30 * 60_000;
const LIST_LOCKS =
  'ids=$(restic list locks --no-lock --quiet) || exit; ' +
  'for id in $ids; do restic cat lock --no-lock "$id" || exit; done';

export interface LockContext extends VolumeDataContext {
  readonly turns: RepositoryTurns;
}

/** The host names of the nodes' helpers, and of those among which none can be holding an exclusive lock. */
interface OwnHosts {
  readonly all: readonly string[];
  readonly cleared: readonly string[];
}

/**
 * Whether no process holds a lock any more. The leader runs no command that conflicts with its others, so such a lock
 * of its helpers is left from a crash. `restic unlock` cannot decide this: it looks for the lock's process in
 * its own container.
 */
export function isAbandoned(lock: RepositoryLock, hosts: OwnHosts, nowMs: number): boolean {
  if (nowMs - lock.refreshedAtMs > STALE_AFTER_MS) return true;
  return (lock.isExclusive ? hosts.cleared : hosts.all).includes(lock.hostname);
}

/** Does work that takes a shared lock. While another program has the exclusive one, it waits, and says so. */
export async function withLockWait<T>(
  context: LockContext,
  restic: Restic,
  work: () => Promise<T>,
  onWait: (awaited: string | undefined) => void,
): Promise<T> {
  const { clock } = context;
  const endsAtMs = clock.monotonicMs() + LOCK_WAIT_MS_MAX;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!isLocked(error) || clock.monotonicMs() >= endsAtMs) throw error;
    }
    let isFree = false;
    while (!isFree && clock.monotonicMs() < endsAtMs) {
      isFree = await maybeUnlock(context, restic, 'shared');
      onWait(isFree ? undefined : "another program's lock on the repository");
      await clock.sleep(isFree ? FREE_RETRY_MS : LOCK_RETRY_MS, restic.options.signal);
      restic.options.signal.throwIfAborted();
    }
  }
}

/**
 * Does work that takes the exclusive lock. False if another program has any. A prune must not trust host names,
 * because it would destroy the backup of a process that was mistaken for a dead one.
 */
export async function unlessLocked(
  context: LockContext,
  restic: Restic,
  work: () => Promise<unknown>,
  need: 'exclusive' | 'prune' = 'exclusive',
): Promise<boolean> {
  const attempt = (): Promise<boolean> =>
    work().then(
      () => true,
      (error: unknown) => (isLocked(error) ? false : Promise.reject(error as Error)),
    );
  return (await attempt()) || ((await maybeUnlock(context, restic, need)) && attempt());
}

function isLocked(error: unknown): boolean {
  return error instanceof ResticFailure && error.isLocked;
}

/** Ends a prune that an earlier leader may have left running. */
async function clearOwnHosts({ pool, store }: VolumeDataContext, { options }: Restic): Promise<OwnHosts> {
  const { answers } = await pool.askAll(async (engine, signal) => {
    const node = new VolumeNode(engine, signal);
    for (const id of await node.helpersOf(UPKEEP_ID)) {
      await options.confirm?.();
      await node.removeHelper(id);
    }
    return lockHolderOf(engine.nodeId);
  }, options.signal);
  return { cleared: answers.map(({ value }) => value), all: store.view.list('node').map(({ id }) => lockHolderOf(id)) };
}

/** Removes the locks if all are abandoned. True if none is in the way any more. */
function maybeUnlock(context: LockContext, restic: Restic, need: 'shared' | 'exclusive' | 'prune'): Promise<boolean> {
  const { clock, logger, turns } = context;
  return turns.unlocking.hold(restic.options.signal, async () => {
    const hosts = need === 'prune' ? { all: [], cleared: [] } : await clearOwnHosts(context, restic);
    const lines = await restic
      .run({ purpose: 'list the locks', command: ['sh', '-c', LIST_LOCKS], isQuery: true })
      .catch((error: unknown) => {
        // A lock can vanish between the list and its reading.
        if (!(error instanceof ResticFailure)) throw error;
      });
    if (lines === undefined) return false;
    const locks = parseLocks(lines.join(''));
    if (!locks.some(({ isExclusive }) => isExclusive || need !== 'shared')) return true;
    if (!locks.every((lock) => isAbandoned(lock, hosts, clock.wallTimeMs()))) return false;
    await restic.run({ purpose: 'remove stale locks', command: ['restic', 'unlock', '--remove-all'], isQuery: true });
    logger.info('backup-locks-removed', { count: locks.length });
    return true;
  });
}
