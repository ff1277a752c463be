import { assertNever } from '@skep/base';
import type { ConfChange, ConfState, LogIndex, ProposeOutcome, RaftId, RawNode, Term } from '@skep/raft';
import type { ApplyOutcome } from '@skep/store';
import type { ReplicationError } from '../../state/replicated-store.ts';
import { PROPOSAL_BYTES_MAX, PROPOSALS_MAX } from './limits.ts';

/** What is to become an entry. */
export type ProposedEntry =
  | { readonly kind: 'transaction'; readonly data: Uint8Array }
  | { readonly kind: 'conf-change'; readonly change: ConfChange; readonly isOfMember: boolean };

/** What became of it when it did not fail. */
export type ProposalResult =
  | ApplyOutcome
  | { readonly kind: 'members-changed'; readonly confState: ConfState }
  /** Nothing was proposed: another change must be applied first, at this index. */
  | { readonly kind: 'conf-change-pending'; readonly index: LogIndex }
  | { readonly kind: 'conf-change-refused'; readonly reason: string };

/** The errors that only the driver can word, since they name members. */
export interface ProposalErrors {
  notLeader(): ReplicationError;
  overloaded(what: string): ReplicationError;
  outcomeUnknown(why: string): ReplicationError;
  /** Why a member must stay: the others that can be reached are no majority. Undefined when it may go. */
  quorumLostWithout(member: RaftId): ReplicationError | undefined;
}

interface Proposal {
  readonly entry: ProposedEntry;
  readonly bytes: number;
  readonly deadlineAtMs: number;
  readonly settle: PromiseWithResolvers<ProposalResult>;
  /** Of its entry, once it has one. */
  term: Term | undefined;
}

/**
 * Proposals from their call to their outcome: first queued for the loop, then waiting for their entry to be applied.
 *
 * Invariant: a proposal is settled exactly once; `waiting` holds only entries this member appended while it led.
 */
export class Proposals {
  private readonly errors: ProposalErrors;
  private readonly hasRoom: () => boolean;
  private queued: Proposal[] = [];
  private readonly waiting = new Map<LogIndex, Proposal>();
  private bytes = 0;

  /** `hasRoom`: whether the log may still grow. */
  constructor(errors: ProposalErrors, hasRoom: () => boolean) {
    this.errors = errors;
    this.hasRoom = hasRoom;
  }

  get hasQueued(): boolean {
    return this.queued.length > 0;
  }

  /** Queues a proposal. Throws ReplicationError `overloaded`. `deadlineAtMs` is monotonic time. */
  add(entry: ProposedEntry, deadlineAtMs: number): Promise<ProposalResult> {
    const bytes = entry.kind === 'transaction' ? entry.data.length : entry.change.context.length;
    const count = this.queued.length + this.waiting.size;
    if (count >= PROPOSALS_MAX) throw this.errors.overloaded(`${count} changes`);
    if (this.bytes + bytes > PROPOSAL_BYTES_MAX) throw this.errors.overloaded(`${this.bytes} bytes of changes`);
    if (!this.hasRoom()) throw this.errors.overloaded('changes that are not in a snapshot yet');
    const settle = Promise.withResolvers<ProposalResult>();
    this.queued.push({ entry, bytes, deadlineAtMs, settle, term: undefined });
    this.bytes += bytes;
    return settle.promise;
  }

  /** Hands everything queued to the core. */
  submit(raw: RawNode, nowMs: number): void {
    this.expireQueued(nowMs);
    const queued = this.queued;
    this.queued = [];
    for (const proposal of queued) {
      const { entry } = proposal;
      const refusal = this.refusalOf(entry);
      if (refusal !== undefined) {
        this.reject(proposal, refusal);
        continue;
      }
      const outcome = entry.kind === 'transaction' ? raw.propose(entry.data) : proposeConfChange(raw, entry);
      switch (outcome.kind) {
        case 'appended':
          proposal.term = outcome.term;
          this.waiting.set(outcome.index, proposal);
          break;
        case 'not-leader':
        case 'transferring':
          this.reject(proposal, this.errors.notLeader());
          break;
        case 'too-many-uncommitted':
          this.reject(proposal, this.errors.overloaded(`${outcome.uncommittedBytes} bytes of changes`));
          break;
        case 'conf-change-pending':
        case 'conf-change-refused':
          this.resolve(proposal, outcome);
          break;
        default:
          assertNever(outcome, 'outcome of a proposal');
      }
    }
  }

  /** The entry at `index` was applied with `result`. */
  applied(index: LogIndex, term: Term, result: ProposalResult): void {
    const proposal = this.waiting.get(index);
    if (proposal === undefined) return;
    this.waiting.delete(index);
    if (proposal.term === term) this.resolve(proposal, result);
    // Another leader's entry stands in its place: this one is surely lost, and may be proposed again.
    else this.reject(proposal, this.errors.notLeader());
  }

  /** This member leads in `term`, or not at all: what it appended in another term may or may not be kept by others. */
  keepOnly(term: Term | undefined): void {
    for (const [index, proposal] of this.waiting) {
      if (proposal.term === term) continue;
      this.waiting.delete(index);
      this.reject(proposal, this.errors.outcomeUnknown('leadership was lost before it was applied'));
    }
  }

  /** Keeps the deadlines, also of what the loop has not come to. */
  expire(nowMs: number): void {
    if (!this.hasQueued && this.waiting.size === 0) return;
    this.expireQueued(nowMs);
    for (const [index, proposal] of this.waiting) {
      if (proposal.deadlineAtMs > nowMs) continue;
      this.waiting.delete(index);
      this.reject(proposal, this.errors.outcomeUnknown('it was not applied before the deadline'));
    }
  }

  /** The driver ends, or leads no longer: what is queued is refused with `reason`. */
  stop(reason: ReplicationError): void {
    for (const proposal of this.queued) this.reject(proposal, reason);
    this.queued = [];
    this.keepOnly(undefined);
  }

  /** Only now is it known whom a removal leaves: others may have gone while it waited for its turn. */
  private refusalOf(entry: ProposedEntry): ReplicationError | undefined {
    if (entry.kind !== 'conf-change' || entry.change.kind !== 'remove') return undefined;
    return this.errors.quorumLostWithout(entry.change.member);
  }

  private expireQueued(nowMs: number): void {
    this.queued = this.queued.filter((proposal) => {
      if (proposal.deadlineAtMs > nowMs) return true;
      this.reject(proposal, this.errors.overloaded('log writes'));
      return false;
    });
  }

  private resolve(proposal: Proposal, result: ProposalResult): void {
    this.bytes -= proposal.bytes;
    proposal.settle.resolve(result);
  }

  private reject(proposal: Proposal, error: ReplicationError): void {
    this.bytes -= proposal.bytes;
    proposal.settle.reject(error);
  }
}

/** Between the wish to change something about a member and its turn, the member may have been removed. */
function proposeConfChange(
  raw: RawNode,
  { change, isOfMember }: Extract<ProposedEntry, { kind: 'conf-change' }>,
): ProposeOutcome {
  const { voters, learners } = raw.status().confState;
  if (isOfMember && !voters.includes(change.member) && !learners.includes(change.member)) {
    return { kind: 'conf-change-refused', reason: `member ${change.member} was removed` };
  }
  // The learner was promoted while this update of its address waited; the update must not demote it.
  const isPromoted = isOfMember && change.kind === 'add-learner' && voters.includes(change.member);
  return raw.proposeConfChange(isPromoted ? { ...change, kind: 'add-voter' } : change);
}
