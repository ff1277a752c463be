import type { DiskLock, LockChange } from '@skep/adapter-state-dir';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { RaftNode } from '../raft/raft-node.ts';

const READ_DEADLINE_MS = 5_000;
const RETRY_MS = 2_000;
/** Nothing to do until the key changes, which ends the wait. */
const IDLE_MS = 60 * 60_000;

const EVENTS: Readonly<Record<Exclude<LockChange, 'none'>, string>> = {
  locked: 'autolock-enabled',
  'key-changed': 'unlock-key-changed',
  unlocked: 'autolock-disabled',
};

export interface LockFollowerOptions {
  readonly store: Pick<RaftNode, 'view' | 'subscribe' | 'readBarrier' | 'rotateDataKey'>;
  readonly lock: Pick<DiskLock, 'matches' | 'follow'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Keeps this manager's disk locked with the cluster's unlock key, or unlocked if there is none. */
export class LockFollower implements Runnable {
  readonly name = 'autolock';
  private readonly options: LockFollowerOptions;

  constructor(options: LockFollowerOptions) {
    this.options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.options;
    while (!signal.aborted) {
      const seen = this.unlockKey;
      const changed = new AbortController();
      const unsubscribe = store.subscribe(() => {
        if (this.unlockKey !== seen) changed.abort();
      });
      const isDone = await this.reconcile(signal).catch((error: unknown) => {
        if (!signal.aborted) logger.warn('autolock-not-applied', { error });
        return false;
      });
      await clock.sleep(isDone ? IDLE_MS : RETRY_MS, AbortSignal.any([signal, changed.signal]));
      unsubscribe();
    }
  }

  private get unlockKey(): string | undefined {
    const autolock = this.options.store.view.cluster()?.autolock;
    return autolock?.enabled === true ? autolock.unlockKey : undefined;
  }

  /** False if it has to be tried again. */
  private async reconcile(signal: AbortSignal): Promise<boolean> {
    const { store, lock, logger } = this.options;
    if (await lock.matches(this.unlockKey)) return true;
    try {
      // A manager that replays its log passes through old keys, and through times without one.
      await store.readBarrier({ deadlineMs: READ_DEADLINE_MS });
    } catch {
      return false;
    }
    if (signal.aborted) return false;
    const change = await lock.follow(this.unlockKey, () => store.rotateDataKey());
    if (change !== 'none') logger.info(EVENTS[change]);
    return true;
  }
}
