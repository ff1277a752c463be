import type { SeededRandom } from '@skep/base';
import {
  type Leadership,
  type ManagerMember,
  type RaftPosition,
  type ReplicatedStore,
  ReplicationError,
} from '@skep/manager/leadership';
import {
  type ApplyOutcome,
  type Change,
  type CommitEvent,
  decodeTransaction,
  encodeTransaction,
  FEATURE_LEVEL_SUPPORTED,
  Store,
  type StoreAction,
  toTransaction,
} from '@skep/store';
import type { SimProcess, SimScheduler } from '@skep/testing/simulation';

const COMMIT_MS_MAX = 20;
const ADDRESS = '10.0.0.1:2377';

interface Proposal {
  readonly text: string;
  readonly settle: PromiseWithResolvers<ApplyOutcome>;
}

/**
 * The log as leaders see it: proposals commit in order after a moment. What a leader had under way when it fell is
 * committed up to a point, and lost after it; consensus itself has a simulation of its own.
 */
export class SimLog {
  readonly store = new Store();
  readonly scheduler: SimScheduler;
  private readonly random: SeededRandom;
  private readonly onCommit: (commit: CommitEvent) => void;
  private readonly wallTimeMs: () => number;
  private lastCommitAtMs = 0;

  constructor(parts: {
    readonly scheduler: SimScheduler;
    readonly random: SeededRandom;
    readonly wallTimeMs: () => number;
    readonly onCommit: (commit: CommitEvent) => void;
  }) {
    this.scheduler = parts.scheduler;
    this.random = parts.random;
    this.wallTimeMs = parts.wallTimeMs;
    this.onCommit = parts.onCommit;
  }

  /** When the next proposal is committed: never before the one ahead of it. */
  nextCommitInMs(): number {
    const atMs = this.scheduler.nowMs + this.random.nextFloat() * COMMIT_MS_MAX;
    this.lastCommitAtMs = Math.max(atMs, this.lastCommitAtMs);
    return this.lastCommitAtMs - this.scheduler.nowMs;
  }

  encode(change: Change): string {
    return encodeTransaction(toTransaction(this.store, change, this.wallTimeMs()));
  }

  commit(text: string): ApplyOutcome {
    const outcome = this.store.apply(this.store.versionIndex + 1, decodeTransaction(text), text.length);
    if (outcome.kind === 'applied') this.onCommit(outcome.commit);
    return outcome;
  }

  /** Commits an operator's actions directly, without a leader. They are refused if they are out of date. */
  write(...actions: readonly StoreAction[]): ApplyOutcome {
    return this.commit(this.encode({ preconditions: [], actions }));
  }
}

/** The store as one leader has it, for as long as it leads. */
export class TermStore implements ReplicatedStore {
  private readonly log: SimLog;
  private readonly process: SimProcess;
  private readonly term: number;
  private readonly listeners = new Set<(commit: CommitEvent) => void>();
  private underWay: Proposal[] = [];

  constructor(log: SimLog, process: SimProcess, term: number) {
    this.log = log;
    this.process = process;
    this.term = term;
  }

  get view(): Store {
    return this.log.store;
  }

  propose(change: Change): Promise<ApplyOutcome> {
    const proposal: Proposal = { text: this.log.encode(change), settle: Promise.withResolvers<ApplyOutcome>() };
    this.underWay.push(proposal);
    this.log.scheduler.schedule(this.log.nextCommitInMs(), this.process, () => this.commitNext());
    return proposal.settle.promise;
  }

  /** The leader has failed. This share of its pending proposals is still committed, and no caller is told. */
  fall(committedShare: number): void {
    const texts = this.underWay.map(({ text }) => text);
    this.underWay = [];
    this.listeners.clear();
    for (const text of texts.slice(0, Math.floor(texts.length * committedShare))) this.log.commit(text);
  }

  /** Tells of what others have committed. */
  tell(commit: CommitEvent): void {
    for (const listener of [...this.listeners]) listener(commit);
  }

  async readBarrier(): Promise<void> {
    await Promise.resolve();
  }

  subscribe(listener: (commit: CommitEvent) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  leadership(): Leadership {
    return {
      role: 'leader',
      term: this.term,
      leaderRaftId: 'a1',
      leaderAddress: ADDRESS,
      isReadyLeader: true,
      isQuorumLost: false,
    };
  }

  onLeadershipChange(): () => void {
    return () => undefined;
  }

  onMembersChange(): () => void {
    return () => undefined;
  }

  members(): readonly ManagerMember[] {
    return [
      {
        raftId: 'a1',
        nodeId: 'self',
        address: ADDRESS,
        voter: true,
        reachable: true,
        featureLevel: FEATURE_LEVEL_SUPPORTED,
      },
    ];
  }

  position(): RaftPosition {
    const { versionIndex } = this.view;
    return { term: this.term, commitIndex: versionIndex, appliedIndex: versionIndex };
  }

  captureState(): never {
    throw new Error("The cluster's state is not backed up in a simulation.");
  }

  private commitNext(): void {
    const next = this.underWay.shift();
    if (next === undefined) throw new ReplicationError('stopped', 'There is nothing to commit.');
    next.settle.resolve(this.log.commit(next.text));
  }
}
