import type { LogIndex, RawNode, ReadState } from '@skep/raft';
import type { ReplicationError } from '../../state/replicated-store.ts';
import { READ_BARRIERS_MAX, READ_RETRY_TICKS, READ_ROUNDS_MAX } from './limits.ts';

interface Barrier {
  readonly deadlineAtMs: number;
  readonly settle: PromiseWithResolvers<void>;
}

interface Round {
  readonly barriers: Barrier[];
  waitedTicks: number;
}

/**
 * Linearizable reads (Raft thesis 6.4): a barrier joins the next round, all barriers of a round share one read index,
 * and a round is done when that index is applied here. A round whose answer is lost is asked again under a new name: it
 * may only learn a later index, which is as good.
 */
export class ReadBarriers {
  /** Distinguishes this run's rounds from those of an earlier run of this member, whose answers may still arrive. */
  private readonly runName: string;
  private gathered: Barrier[] = [];
  private readonly rounds = new Map<string, Round>();
  private confirmed: { readonly index: LogIndex; readonly barriers: readonly Barrier[] }[] = [];
  private lastRound = 0;
  private count = 0;

  constructor(runName: string) {
    this.runName = runName;
  }

  /** Waits for the next round. `deadlineAtMs` is monotonic time. */
  add(deadlineAtMs: number, overloaded: () => ReplicationError): Promise<void> {
    if (this.count >= READ_BARRIERS_MAX) throw overloaded();
    this.count += 1;
    const settle = Promise.withResolvers<void>();
    this.gathered.push({ deadlineAtMs, settle });
    return settle.promise;
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  get hasGathered(): boolean {
    return this.gathered.length > 0;
  }

  /** Asks for a read index for the gathered barriers. Without a leader they stay, and the next tick asks again. */
  submit(raw: RawNode): void {
    if (this.gathered.length === 0 || this.rounds.size >= READ_ROUNDS_MAX) return;
    this.lastRound += 1;
    const name = `${this.runName}-${this.lastRound}`;
    if (raw.readIndex(name) !== 'accepted') return;
    this.rounds.set(name, { barriers: this.gathered, waitedTicks: 0 });
    this.gathered = [];
  }

  /** A round was confirmed. Answers of rounds that were asked again are ignored. */
  confirm({ readContext, index }: ReadState): void {
    const round = this.rounds.get(readContext);
    if (round === undefined) return;
    this.rounds.delete(readContext);
    this.confirmed.push({ index, barriers: round.barriers });
  }

  /** Everything up to `index` is applied: settles what waited for it. */
  applied(index: LogIndex): void {
    if (this.confirmed.length === 0) return;
    const done = this.confirmed.filter((round) => round.index <= index);
    if (done.length === 0) return;
    this.confirmed = this.confirmed.filter((round) => round.index > index);
    for (const { barriers } of done) {
      this.count -= barriers.length;
      for (const barrier of barriers) barrier.settle.resolve();
    }
  }

  /** One tick has passed: rounds without an answer go back to be asked again. */
  tick(): void {
    for (const [name, round] of this.rounds) {
      round.waitedTicks += 1;
      if (round.waitedTicks < READ_RETRY_TICKS) continue;
      this.rounds.delete(name);
      this.gathered.push(...round.barriers);
    }
  }

  /** Rejects the barriers whose deadlines have passed, at whichever stage they are. */
  expire(nowMs: number, expired: () => ReplicationError): void {
    if (this.count === 0) return;
    const keep = (barrier: Barrier): boolean => {
      if (barrier.deadlineAtMs > nowMs) return true;
      this.count -= 1;
      barrier.settle.reject(expired());
      return false;
    };
    this.gathered = this.gathered.filter(keep);
    for (const round of this.rounds.values()) round.barriers.splice(0, Infinity, ...round.barriers.filter(keep));
    this.confirmed = this.confirmed.map(({ index, barriers }) => ({ index, barriers: barriers.filter(keep) }));
  }

  /** The leader has changed: it will not answer what the old one was asked. */
  askAgain(): void {
    for (const round of this.rounds.values()) this.gathered.push(...round.barriers);
    this.rounds.clear();
  }

  stop(stopped: ReplicationError): void {
    this.askAgain();
    const all = [...this.gathered, ...this.confirmed.flatMap(({ barriers }) => barriers)];
    for (const barrier of all) barrier.settle.reject(stopped);
    this.gathered = [];
    this.confirmed = [];
    this.count = 0;
  }
}
