import { type Authorise, type CallContext, type Clock, RpcError } from '@skep/ports';
import type { CommitEvent } from '@skep/store';
import { type ReplicatedStore, ReplicationError } from '../replicated-store.ts';
import { type AccessRule, type Claim, claimsOf, refusalOf, removalMessage, ruleOf } from './access-rules.ts';

/** How long a manager tries to catch up with the leader before it decides on a caller that its replica refuses. */
const CATCH_UP_DEADLINE_MS = 1_000;
/** The pause before a Raft peer that could not be confirmed is checked again. */
const RECHECK_PAUSE_MS = 1_000;
const REMOVED_NODES_MAX = 10_000;

export interface AccessGuardOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
}

/** Checks the open streams that `isAffected` selects again, and ends those whose caller has lost its right. */
export type Reauthorise = (isAffected: (context: CallContext) => boolean) => Promise<void>;

/** Applies the rules to the caller's identity alone. For the local socket, where no caller has a certificate. */
export function authoriseWithoutStore(service: string): Authorise {
  return (_caller, method, context) => {
    claimsOf(ruleOf(service, method), `${service}.${method}`, context);
  };
}

/** Authorises calls from other nodes against the current membership and roles in the store. */
export class AccessGuard {
  private readonly options: AccessGuardOptions;
  /** Nodes whose removal this process has applied. An id is never used again, so these need no leader to confirm. */
  private readonly removed = new Set<string>();
  private readonly awaitingRecheck = new Set<string>();
  private readonly stopped = new AbortController();
  private readonly edges: Reauthorise[] = [];
  private readonly unsubscribe: () => void;

  constructor(options: AccessGuardOptions) {
    this.options = options;
    this.unsubscribe = options.store.subscribe((commit) => this.onCommit(commit));
  }

  /** Registers a holder of open streams, to be called when a node is removed or changes its role. */
  onRightsChanged(reauthorise: Reauthorise): void {
    this.edges.push(reauthorise);
  }

  /** The check for the methods of one service. */
  authorise(service: string): Authorise {
    return (_caller, method, context) => {
      const rule = ruleOf(service, method);
      const claims = claimsOf(rule, `${service}.${method}`, context);
      if (this.refusal(claims) === undefined) return undefined;
      return this.decideWhenCurrent(rule, claims);
    };
  }

  stop(): void {
    this.unsubscribe();
    this.stopped.abort();
  }

  private async reauthorise(isAffected: (context: CallContext) => boolean): Promise<void> {
    await Promise.all(this.edges.map((reauthorise) => reauthorise(isAffected)));
  }

  private refusal(claims: readonly Claim[]): string | undefined {
    const { store } = this.options;
    for (const claim of claims) {
      const refusal = refusalOf(store.view, () => store.members(), claim);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  /**
   * This replica may not have applied the caller's join or promotion yet, and a manager takes permission-denied for its
   * removal. So that answer is given only after a read barrier.
   */
  private async decideWhenCurrent(rule: AccessRule, claims: readonly Claim[]): Promise<void> {
    const removed = claims.find(({ nodeId }) => this.removed.has(nodeId));
    if (removed !== undefined) throw new RpcError('permission-denied', removalMessage(removed.nodeId));
    // A new member's store is empty until the leader's first messages get through.
    const isNewMember = rule === 'raft-peer' && this.options.store.view.cluster() === undefined;
    const isCurrent = !isNewMember && (await this.catchUp());
    const refusal = this.refusal(claims);
    if (refusal === undefined) return;
    if (isCurrent) throw new RpcError('permission-denied', refusal);
    if (rule !== 'raft-peer') {
      throw new RpcError('unavailable', "This manager cannot reach a leader to confirm the caller's role. Try again.");
    }
    // The caller may be a leader that joined while this manager was down, which only its messages can show.
    for (const { nodeId } of claims) void this.recheckLater(nodeId);
  }

  private async catchUp(): Promise<boolean> {
    try {
      await this.options.store.readBarrier({ deadlineMs: CATCH_UP_DEADLINE_MS });
      return true;
    } catch (error) {
      if (error instanceof ReplicationError) return false;
      throw error;
    }
  }

  private async recheckLater(nodeId: string): Promise<void> {
    if (this.awaitingRecheck.has(nodeId)) return;
    this.awaitingRecheck.add(nodeId);
    await this.options.clock.sleep(RECHECK_PAUSE_MS, this.stopped.signal);
    this.awaitingRecheck.delete(nodeId);
    if (!this.stopped.signal.aborted) await this.reauthorise(involves(new Set([nodeId])));
  }

  private onCommit({ events }: CommitEvent): void {
    // A commit without events stands for a snapshot, after which any node may differ.
    if (events.length === 0) {
      void this.reauthorise(() => true);
      return;
    }
    const changed = new Set<string>();
    for (const event of events) {
      if (event.kind !== 'node' || event.action === 'created') continue;
      const node = event.object;
      if (event.action === 'removed') this.rememberRemoval(node.id);
      else if (node.spec.role === event.previous.spec.role && node.manager?.raftId === event.previous.manager?.raftId) {
        continue;
      }
      changed.add(node.id);
    }
    if (changed.size > 0) void this.reauthorise(involves(changed));
  }

  private rememberRemoval(nodeId: string): void {
    this.removed.add(nodeId);
    const [oldest] = this.removed;
    if (this.removed.size > REMOVED_NODES_MAX && oldest !== undefined) this.removed.delete(oldest);
  }
}

function involves(nodeIds: ReadonlySet<string>): (context: CallContext) => boolean {
  return ({ caller, forwardedBy }) =>
    (caller.kind === 'certificate' && nodeIds.has(caller.nodeId)) ||
    (forwardedBy !== undefined && nodeIds.has(forwardedBy));
}
