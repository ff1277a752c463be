import type { Clock } from '@skep/ports';
import {
  type ApplyOutcome,
  type Change,
  type CommitEvent,
  decodeTransaction,
  encodeTransaction,
  ObjectSizes,
  Store,
  type StoreAction,
  toTransaction,
} from '@skep/store';
import {
  type Leadership,
  type ManagerMember,
  type RaftPosition,
  type ReplicatedStore,
  ReplicationError,
} from '../src/state/replicated-store.ts';

const LEADING: Leadership = {
  role: 'leader',
  term: 1,
  leaderRaftId: '00000000000000a1',
  leaderAddress: '10.0.0.1:2377',
  isReadyLeader: true,
  isQuorumLost: false,
};

/** A replicated store of one member, whose log is applied at once: for tests of what stands on it. */
export class MemoryReplicatedStore implements ReplicatedStore {
  readonly view = new Store();
  private readonly sizes = new ObjectSizes(this.view);
  private readonly clock: Pick<Clock, 'wallTimeMs'>;
  private readonly listeners = new Set<(commit: CommitEvent) => void>();
  private readonly memberListeners = new Set<() => void>();
  private readonly leadershipListeners = new Set<(leadership: Leadership) => void>();
  private present: Leadership = LEADING;
  private configuration: readonly ManagerMember[] = [];
  private readonly proposeFailures: ReplicationError[] = [];
  private barrierFailure: ReplicationError | undefined;
  private beforeNextApply: (() => void) | undefined;

  constructor(clock: Pick<Clock, 'wallTimeMs'> = { wallTimeMs: () => 1_000 }) {
    this.clock = clock;
  }

  /** Puts objects there without a proposal, as one commit. */
  seed(...actions: readonly StoreAction[]): CommitEvent {
    const outcome = this.applyNow(encodeTransaction({ preconditions: [], actions, atMs: this.clock.wallTimeMs() }));
    if (outcome.kind !== 'applied') throw new Error(`seed was refused: ${JSON.stringify(outcome)}`);
    return outcome.commit;
  }

  /** Makes the next proposal fail with this error, without proposing anything. */
  failNextProposal(error: ReplicationError): void {
    this.proposeFailures.push(error);
  }

  /** Makes every read barrier fail with this error, until it is called with undefined. */
  failBarriers(error: ReplicationError | undefined): void {
    this.barrierFailure = error;
  }

  /** Runs between the next proposal and its application: another writer comes first. */
  interfere(act: () => void): void {
    this.beforeNextApply = act;
  }

  setLeadership(leadership: Partial<Leadership>): void {
    this.present = { ...this.present, ...leadership };
    for (const listener of [...this.leadershipListeners]) listener(this.present);
  }

  setMembers(members: readonly ManagerMember[]): void {
    this.configuration = members;
    for (const listener of this.memberListeners) listener();
  }

  async propose(change: Change): Promise<ApplyOutcome> {
    const failure = this.proposeFailures.shift();
    if (failure !== undefined) throw failure;
    if (this.present.role !== 'leader') throw new ReplicationError('not-leader', 'This manager does not lead.');
    const transaction = toTransaction(this.view, change, this.clock.wallTimeMs());
    const text = encodeTransaction(transaction);
    const oversize = this.sizes.findOversize(change, transaction, text);
    if (oversize !== undefined) throw new ReplicationError('too-large', oversize);
    await Promise.resolve();
    const interfere = this.beforeNextApply;
    this.beforeNextApply = undefined;
    interfere?.();
    return this.applyNow(text);
  }

  async readBarrier(): Promise<void> {
    await Promise.resolve();
    if (this.barrierFailure !== undefined) throw this.barrierFailure;
  }

  subscribe(listener: (commit: CommitEvent) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Those who have subscribed and not ended it. */
  get subscriberCount(): number {
    return this.listeners.size + this.leadershipListeners.size;
  }

  leadership(): Leadership {
    return this.present;
  }

  onLeadershipChange(listener: (leadership: Leadership) => void): () => void {
    this.leadershipListeners.add(listener);
    return () => this.leadershipListeners.delete(listener);
  }

  onMembersChange(listener: () => void): () => void {
    this.memberListeners.add(listener);
    return () => this.memberListeners.delete(listener);
  }

  members(): readonly ManagerMember[] {
    return this.configuration;
  }

  position(): RaftPosition {
    const { versionIndex } = this.view;
    return { term: this.present.term, commitIndex: versionIndex, appliedIndex: versionIndex };
  }

  /** Applies the log's text form, as a real store does, so that whatever encoding loses is lost here too. */
  private applyNow(text: string): ApplyOutcome {
    const outcome = this.view.apply(this.view.versionIndex + 1, decodeTransaction(text));
    if (outcome.kind === 'applied') for (const listener of [...this.listeners]) listener(outcome.commit);
    return outcome;
  }
}
