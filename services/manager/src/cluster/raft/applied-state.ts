import { type CapturedState, decodeTransactionEntry, type WholeState } from '@skep/adapter-manager-state';
import { assertNever } from '@skep/base';
import {
  type ConfChange,
  type ConfState,
  decodeConfChange,
  EMPTY_CONF_STATE,
  type Entry,
  type LogIndex,
  type SnapshotMeta,
  type Term,
} from '@skep/raft';
import { type CommitEvent, FEATURE_LEVEL_SUPPORTED, mustSupportLevel, Store } from '@skep/store';
import { MemberList } from './member-list.ts';
import type { ProposalResult } from './proposals.ts';

/**
 * What the committed log has come to on this manager: objects, members and raft configuration, always of one index.
 * What it does depends on the entries alone.
 *
 * Invariant: the member list names exactly the members of the raft configuration.
 */
export class AppliedState {
  readonly store = new Store();
  readonly members = new MemberList();
  private appliedIndex: LogIndex = 0;
  private appliedTerm: Term = 0;
  private appliedConfState: ConfState = EMPTY_CONF_STATE;
  private readonly supportedLevel: number;
  private readonly listeners = new Set<(commit: CommitEvent) => void>();

  /** `supportedLevel`: the highest feature level that may be applied here. Beyond it, FeatureLevelError is thrown. */
  constructor(supportedLevel: number = FEATURE_LEVEL_SUPPORTED) {
    this.supportedLevel = supportedLevel;
  }

  get index(): LogIndex {
    return this.appliedIndex;
  }

  /** Term of the entry at `index`. */
  get term(): Term {
    return this.appliedTerm;
  }

  get confState(): ConfState {
    return this.appliedConfState;
  }

  subscribe(listener: (commit: CommitEvent) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Applies the next committed entry. `applyConfChange` is the core's; it says what the configuration becomes. */
  apply(entry: Entry, applyConfChange: (change: ConfChange) => ConfState): ProposalResult | undefined {
    this.appliedIndex = entry.index;
    this.appliedTerm = entry.term;
    switch (entry.kind) {
      case 'empty':
        return undefined;
      case 'normal': {
        const outcome = this.store.apply(entry.index, decodeTransactionEntry(entry.data), entry.data.length);
        if (outcome.kind !== 'applied') return outcome;
        // Before anybody acts on it: what follows may mean something else to this program.
        if (outcome.commit.events.some(({ kind }) => kind === 'cluster')) this.mustSupportLevel();
        this.publish(outcome.commit);
        return outcome;
      }
      case 'conf-change': {
        const change = decodeConfChange(entry.data);
        this.members.apply(change);
        this.appliedConfState = applyConfChange(change);
        this.members.check(this.appliedConfState);
        return { kind: 'members-changed', confState: this.appliedConfState };
      }
      default:
        return assertNever(entry.kind, 'kind of entry');
    }
  }

  /** Takes on the state of a snapshot; listeners are called once, without events. */
  replace(meta: SnapshotMeta, state: WholeState): void {
    this.appliedIndex = meta.index;
    this.appliedTerm = meta.term;
    this.appliedConfState = meta.confState;
    this.members.replace(state.members);
    this.members.check(meta.confState);
    this.store.become(state.store);
    this.mustSupportLevel();
    this.publish({ versionIndex: this.store.versionIndex, events: [] });
  }

  /** The state as it is now, cheaply; what is applied later does not show in it. */
  capture(): { readonly meta: SnapshotMeta; readonly state: CapturedState } {
    return {
      meta: { index: this.appliedIndex, term: this.appliedTerm, confState: this.appliedConfState },
      state: { members: this.members.list(), store: this.store.exportSnapshot() },
    };
  }

  private mustSupportLevel(): void {
    mustSupportLevel(this.store.cluster(), this.supportedLevel);
  }

  private publish(commit: CommitEvent): void {
    for (const listener of [...this.listeners]) listener(commit);
  }
}
