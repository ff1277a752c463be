// The deploys of a stack take turns. A client holds the lease while it writes and while it waits for the verdict.
import type { StackRevision } from '@skep/contracts';
import { historyOf } from '@skep/orchestration';
import type { Clock } from '@skep/ports';
import type { RevisionHistory } from './revision-history.ts';
import { fail } from './rollbacks.ts';

/** Clients renew a lease well within this time. A client that crashes holds up other deploys for at most this long. */
export const LEASE_MS = 30_000;
/** A client that is alive renews its lease twice within this time. */
const SILENCE_MS = 10_000;

/** A lease that a wrong clock has made too long counts too, until the TimeRepairer shortens it. */
export function isLeased({ watch }: StackRevision, nowMs: number): boolean {
  return watch !== undefined && watch.leasedUntilMs > nowMs;
}

export function renew(history: RevisionHistory, leasedUntilMs: number): void {
  history.change(({ watch }) => (watch === undefined ? {} : { watch: { ...watch, leasedUntilMs } }));
}

/** Ends a deploy whose client went silent while it was writing. What changed after that was somebody else's doing. */
export function abandon(history: RevisionHistory): void {
  const error = 'The client went away while it changed the stack.';
  const silentFromMs = (history.newest?.watch?.leasedUntilMs ?? 0) - LEASE_MS + SILENCE_MS;
  if (history.isRemoved || history.services.some((one) => historyOf(one).sinceAtMs > silentFromMs))
    history.supersede(error);
  else fail(history, error);
}

/**
 * By stack, the monotonic time at which a lease that this leader granted ends. The stored end is a wall time, and a
 * step of the clock must not take the lease from a client that is still deploying.
 */
export class GrantedLeases {
  private readonly clock: Clock;
  private readonly endsMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  note({ stack, watch }: StackRevision, previous: StackRevision | undefined): void {
    if (!watch?.leasedUntilMs || watch.leasedUntilMs === previous?.watch?.leasedUntilMs) return;
    this.endsMs.set(stack, this.clock.monotonicMs() + LEASE_MS);
  }

  hasClient(revision: StackRevision): boolean {
    if (!revision.watch?.leasedUntilMs) return false;
    const endMs = this.endsMs.get(revision.stack);
    return endMs === undefined ? isLeased(revision, this.clock.wallTimeMs()) : this.clock.monotonicMs() < endMs;
  }

  forget(stack: string): void {
    this.endsMs.delete(stack);
  }
}
