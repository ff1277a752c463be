import type { Principal } from '@skep/access';
import { evictOldest } from '@skep/base';
import { isTerminal } from '@skep/objects';
import { type Authorise, type CallContext, type Clock, RpcError } from '@skep/ports';
import type { ChangeEvent, CommitEvent } from '@skep/store';
import { type Claim, isRemovalRecorded, refusalOf, removalError } from '../../cluster/recovery/removed-nodes.ts';
import { type ReplicatedStore, ReplicationError } from '../../state/replicated-store.ts';
import { type AccessRule, claimsOf, ruleOf } from './access-rules.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import { principalOf } from './identity.ts';

/** How long a manager tries to catch up with the leader before it decides on a caller that its replica refuses. */
const CATCH_UP_DEADLINE_MS = 1_000;
/** The pause before a Raft peer that could not be confirmed is checked again. */
const RECHECK_PAUSE_MS = 1_000;
const REMOVED_NODES_MAX = 10_000;
/** Expiry is by the wall clock, which can jump. */
const EXPIRY_CHECK_PERIOD_MS_MAX = 60_000;

export interface AccessGuardOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly audit: Pick<AuditLog, 'throttle' | 'recordRefusal'>;
}

/** Checks the open streams that `isAffected` selects again, and ends those whose caller has lost its right. */
export type Reauthorise = (isAffected: (context: CallContext) => boolean) => Promise<void>;

/** Applies the rules to the caller's identity alone. For the local socket, where no caller has a certificate. */
export function authoriseWithoutStore(service: string): Authorise {
  return (_caller, method, context) => {
    claimsOf(ruleOf(service, method), `${service}.${method}`, context);
  };
}

/** Authenticates nodes, users and tasks against the current state of the store. */
export class AccessGuard {
  private readonly options: AccessGuardOptions;
  /** Nodes whose removal this process has applied. An id is never used again, so these need no leader to confirm. */
  private readonly removed = new Set<string>();
  private readonly awaitingRecheck = new Set<string>();
  private readonly stopped = new AbortController();
  private readonly edges: Reauthorise[] = [];
  private readonly unsubscribe: () => void;
  private expiryTimer = new AbortController();

  constructor(options: AccessGuardOptions) {
    this.options = options;
    this.unsubscribe = options.store.subscribe((commit) => this.onCommit(commit));
    void this.watchExpiry();
  }

  /** Registers a holder of open streams, to be called when a caller may have lost or changed its rights. */
  onRightsChanged(reauthorise: Reauthorise): void {
    this.edges.push(reauthorise);
  }

  /** The check for the methods of one service. */
  authorise(service: string): Authorise {
    return (_caller, method, context) => {
      const rule = ruleOf(service, method);
      const rpc = `${service}.${method}`;
      return rule === 'operator' ? this.logIn(rpc, context) : this.checkClaims(rule, rpc, context);
    };
  }

  /**
   * For edges that act without the operator API: the caller's rights as of the leader's state. Rejects with RpcError.
   * `target` names what was called, for the audit record of a refusal.
   */
  async authenticate(context: CallContext, target = 'The Docker API'): Promise<Principal> {
    await this.logIn(target, context);
    if (context.caller.kind === 'user' && !(await this.catchUp())) throw unconfirmed();
    // The user may have been removed in what this replica has just applied.
    await this.logIn(target, context);
    return this.principalOf(context);
  }

  /** The rights of a caller that was authenticated, as this replica has them now. Throws RpcError if it has none. */
  principalOf({ caller }: CallContext): Principal {
    const principal = principalOf(this.options.store.view, caller, this.options.clock.wallTimeMs());
    if (typeof principal === 'string') throw new RpcError('permission-denied', principal);
    return principal;
  }

  stop(): void {
    this.unsubscribe();
    this.stopped.abort();
    this.expiryTimer.abort();
  }

  private async reauthorise(isAffected: (context: CallContext) => boolean): Promise<void> {
    await Promise.all(this.edges.map((reauthorise) => reauthorise(isAffected)));
  }

  private checkClaims(rule: AccessRule, rpc: string, context: CallContext): Promise<void> | undefined {
    const claims = claimsOf(rule, rpc, context);
    return this.refusal(claims) === undefined ? undefined : this.decideWhenCurrent(rule, claims);
  }

  /** A valid caller is never throttled, so nobody can lock out others who share its address. */
  private logIn(rpc: string, context: CallContext): Promise<void> | undefined {
    const { store, clock } = this.options;
    const { caller, forwardedBy } = context;
    const isForeign = caller.kind === 'anonymous' || (caller.kind === 'certificate' && caller.role !== 'manager');
    const isValid =
      !isForeign &&
      typeof principalOf(store.view, caller, clock.wallTimeMs()) !== 'string' &&
      this.refusal(claimsOf('operator', rpc, context)) === undefined;
    if (isValid) return undefined;
    // Nodes act on the status of a refusal, and a forwarded call was counted where it arrived.
    return this.confirmRefusal(rpc, context, caller.kind !== 'certificate' && forwardedBy === undefined);
  }

  private async confirmRefusal(rpc: string, context: CallContext, isThrottled: boolean): Promise<void> {
    const { audit } = this.options;
    const throttling = attempt(() => audit.throttle(context, 'login'));
    // The status stays that of a refusal, so that clients do not retry.
    if (throttling !== undefined && isThrottled) throw new RpcError('permission-denied', throttling.message);
    try {
      await this.checkClaims('operator', rpc, context);
      // This replica may not have applied the user's creation, or the task's start.
      if (attempt(() => this.principalOf(context)) !== undefined && !(await this.catchUp())) throw unconfirmed();
      this.principalOf(context);
    } catch (error) {
      if (throttling === undefined && error instanceof RpcError && error.code === 'permission-denied') {
        audit.recordRefusal(context, { action: 'login', objectKind: '', objectName: '', reason: error.message });
      }
      throw error;
    }
  }

  /** Ends the streams of users when their time runs out. */
  private async watchExpiry(): Promise<void> {
    const { store, clock } = this.options;
    this.expiryTimer.abort();
    this.expiryTimer = new AbortController();
    const { signal } = this.expiryTimer;
    while (!signal.aborted) {
      const nowMs = clock.wallTimeMs();
      const waitsMs = store.view.list('user').map(({ spec }) => (spec.expiresAtMs ?? nowMs) - nowMs);
      const pending = waitsMs.filter((waitMs) => waitMs > 0);
      if (pending.length === 0) return;
      await clock.sleep(Math.min(...pending, EXPIRY_CHECK_PERIOD_MS_MAX), signal);
      void this.reauthorise(({ caller }) => caller.kind === 'user');
    }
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
    const { view } = this.options.store;
    const removed = claims.find(({ nodeId }) => this.removed.has(nodeId) || isRemovalRecorded(view, nodeId));
    if (removed !== undefined) throw removalError(removed.nodeId);
    // A new member's store is empty until the leader's first messages get through.
    const isNewMember = rule === 'raft-peer' && view.cluster() === undefined;
    const isCurrent = !isNewMember && (await this.catchUp());
    const refusal = this.refusal(claims);
    if (refusal === undefined) return;
    if (isCurrent) throw new RpcError('permission-denied', refusal);
    if (rule !== 'raft-peer') throw unconfirmed();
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
      void this.watchExpiry();
      return;
    }
    const changed = new Set<string>();
    for (const event of events) {
      if (event.kind === 'user') void this.watchExpiry();
      if (endsRights(event)) changed.add(event.object.id);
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
    evictOldest(this.removed, REMOVED_NODES_MAX);
  }
}

/** Whether a user or a task may have lost its rights. */
function endsRights(event: ChangeEvent): boolean {
  if (event.kind === 'user') return event.action !== 'created';
  return event.kind === 'task' && (event.action === 'removed' || isTerminal(event.object.status.state));
}

/** Selects the calls of the nodes, users and tasks with these IDs. */
function involves(ids: ReadonlySet<string>): (context: CallContext) => boolean {
  return ({ caller, forwardedBy }) =>
    (caller.kind === 'certificate' && ids.has(caller.nodeId)) ||
    (caller.kind === 'user' && ids.has(caller.userId)) ||
    (caller.kind === 'task' && ids.has(caller.taskId)) ||
    (forwardedBy !== undefined && ids.has(forwardedBy));
}

function unconfirmed(): RpcError {
  return new RpcError('unavailable', "This manager cannot reach a leader to confirm the caller's role. Try again.");
}

/** The RpcError that a check throws, if any. */
function attempt(check: () => unknown): RpcError | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof RpcError) return error;
    throw error;
  }
}
