// How much work on data a node does at a time. A share is room for one restic or rsync, or for one copy of a service.
import type { Resources } from '@skep/contracts';
import type { OperationKind } from './phases.ts';

/** restic needs about half of this for a small repository, and keeps the packs that it uploads in memory. */
const SHARE_BYTES = 128 * 1024 ** 2;
/** The rest of a node's memory is for its services. */
const MEMORY_PART = 1 / 4;
/** With a single share, one long backup would hold up all others. */
const SHARES_MIN = 2;
const SHARES_PER_CORE_MAX = 4;

/** A restore, and the backup before a release, are urgent: a site may be down until they end. */
type Lane = 'urgent' | Exclude<OperationKind, 'restore'>;

export interface Claim {
  readonly lane: Lane;
  /** What each of its steps takes. */
  readonly shares: number;
}

/** An operation's right to work on a node. */
export interface Turn {
  /**
   * Does the work for every item: one at a time with the turn's own shares, and more with shares that nobody else
   * wants. It never waits for a share, so calls can be nested. After an error it starts no further item, and rejects
   * when the others have settled.
   */
  each<T>(items: readonly T[], work: (item: T) => Promise<void>, isUrgent?: boolean): Promise<void>;
}

interface Waiter extends Claim {
  readonly admit: () => void;
}

/** The shares that fit in a node's memory, and those of them that its cores can keep busy. */
export function sharesOf(resources: Resources | undefined): Readonly<Record<'urgent' | 'ordinary', number>> {
  const { memoryBytes = 0, nanoCpus = 0 } = resources ?? {};
  const [fitting, cores] = [Math.floor((memoryBytes * MEMORY_PART) / SHARE_BYTES), Math.floor(nanoCpus / 1e9)];
  return {
    urgent: Math.max(SHARES_MIN, Math.min(fitting, cores * SHARES_PER_CORE_MAX)),
    ordinary: Math.max(SHARES_MIN, Math.min(fitting, cores)),
  };
}

/**
 * Gives out one node's shares in the order of the claims, urgent ones first. A lane in which nothing runs gets its turn
 * even if no share is free, so that a slow verification holds up no backup, and a long backup no restore.
 */
export class NodeBudget {
  private readonly resources: () => Resources | undefined;
  private readonly held: Claim[] = [];
  private waiting: readonly Waiter[] = [];

  constructor(resources: NodeBudget['resources']) {
    this.resources = resources;
  }

  /** Rejects, without doing the work, if the signal aborts before its turn. */
  async hold<T>(claim: Claim, signal: AbortSignal, work: (turn: Turn) => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const waiter = { ...claim, admit: resolve };
    const onAbort = (): void => reject(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    this.waiting = [...this.waiting, waiter].sort((a, b) => Number(b.lane === 'urgent') - Number(a.lane === 'urgent'));
    this.admit();
    try {
      await promise;
      return await work({ each: (items, act, isUrgent) => this.each(claim, items, act, isUrgent) });
    } finally {
      signal.removeEventListener('abort', onAbort);
      this.release(waiter);
    }
  }

  private async each<T>(
    claim: Claim,
    items: readonly T[],
    work: (item: T) => Promise<void>,
    isUrgent = claim.lane === 'urgent',
  ): Promise<void> {
    const left = [...items];
    const errors: unknown[] = [];
    const running = new Set<Promise<void>>();
    let isOwnFree = true;
    const mayBorrow = (): boolean => this.hasRoom(claim, isUrgent) && (isUrgent || this.waiting.length === 0);
    const start = (item: T): void => {
      const borrowed = isOwnFree ? undefined : { ...claim };
      if (borrowed === undefined) isOwnFree = false;
      else this.held.push(borrowed);
      const done: Promise<void> = work(item)
        .catch((error: unknown) => void errors.push(error))
        .then(() => {
          running.delete(done);
          if (borrowed === undefined) isOwnFree = true;
          else this.release(borrowed);
        });
      running.add(done);
    };
    for (;;) {
      while (left.length > 0 && errors.length === 0 && (isOwnFree || mayBorrow())) start(left.shift() as T);
      if (running.size === 0) break;
      await Promise.race(running);
    }
    if (errors.length > 0) throw errors[0];
  }

  private hasRoom({ shares }: Claim, isUrgent: boolean): boolean {
    const used = this.held.reduce((sum, one) => sum + one.shares, 0);
    return used + shares <= sharesOf(this.resources())[isUrgent ? 'urgent' : 'ordinary'];
  }

  private release(claim: Claim): void {
    const at = this.held.indexOf(claim);
    if (at !== -1) this.held.splice(at, 1);
    this.waiting = this.waiting.filter((one) => one !== claim);
    this.admit();
  }

  private admit(): void {
    const left: Waiter[] = [];
    for (const waiter of this.waiting) {
      const isLaneEmpty = !this.held.some(({ lane }) => lane === waiter.lane);
      if (isLaneEmpty || (left.length === 0 && this.hasRoom(waiter, waiter.lane === 'urgent'))) {
        this.held.push(waiter);
        waiter.admit();
      } else left.push(waiter);
    }
    this.waiting = left;
  }
}
