import { FailureLimiter } from '@skep/access';
import { evictOldest } from '@skep/base';
import type { AuditRecord } from '@skep/contracts';
import { EMPTY_META } from '@skep/objects';
import { type CallContext, type Clock, type Logger, type Random, RpcError } from '@skep/ports';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { PendingRecord } from '../operator/base/store-access.ts';
import { callerNameOf, sourceOf } from '../operator/identity.ts';

/** The most records that are queued for the leader. Further ones go only to this manager's process log. */
const QUEUED_RECORDS_MAX = 1_000;
const RETRY_PAUSE_MS = 1_000;
const REPEATED_DENIAL_PERIOD_MS = 10 * 60_000;
/** A record's ID starts with its time, in base 36. */
const ID_TIME_LENGTH = 9;
const NAME_LENGTH_MAX = 200;
const REASON_LENGTH_MAX = 400;

/** What happened. The caller and the time are added from the call. */
export interface AuditEntry extends Pick<AuditRecord, 'action' | 'objectKind' | 'objectName' | 'outcome'> {
  /** Our own text. Never an error message that may quote the request. */
  readonly reason?: string;
}

export interface AuditLogOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly selfNodeId: string;
  /** Stores records through the leader. Storing a record twice has no effect. */
  readonly append: (records: readonly AuditRecord[], signal: AbortSignal) => Promise<unknown>;
}

/** Makes this manager's audit records. Each goes to the process's log and to the replicated store. */
export class AuditLog {
  private readonly options: AuditLogOptions;
  private readonly stopped = new AbortController();
  private readonly failures = new FailureLimiter();
  private readonly deniedAtMs = new Map<string, number>();
  private readonly queue: AuditRecord[] = [];
  private sending: Promise<void> | undefined;
  private sequence = 0;

  constructor(options: AuditLogOptions) {
    this.options = options;
  }

  /** Records something that is not a write to the store. Never waits, and retries until there is a leader. */
  record(context: CallContext, entry: AuditEntry): void {
    if (context.caller.kind === 'internal') return;
    const record = this.recordOf(context, entry);
    this.log(record);
    if (this.queue.length >= QUEUED_RECORDS_MAX) return;
    this.queue.push(record);
    this.sending ??= this.send();
  }

  prepare(context: CallContext, entry: AuditEntry): PendingRecord {
    const object = this.recordOf(context, entry);
    return {
      actions: [{ action: 'create', kind: 'audit', object }],
      confirm: () => this.log(object),
    };
  }

  /** Throws RpcError `resource-exhausted` if the caller's address has failed too often at this action. */
  throttle(context: CallContext, action: 'login' | 'join'): void {
    const source = sourceOf(context);
    const waitMs = this.failures.waitMs(`${action} ${source}`, this.options.clock.monotonicMs());
    if (waitMs === 0) return;
    const remedy = `Try again in ${Math.ceil(waitMs / 1_000)} s.`;
    throw new RpcError('resource-exhausted', `There were too many failed ${action}s from ${source}. ${remedy}`);
  }

  /** Records a failed login or join, and counts it towards the limit of the caller's address. */
  recordRefusal(
    context: CallContext,
    entry: Omit<AuditEntry, 'outcome'> & { readonly action: 'login' | 'join' },
  ): void {
    this.failures.recordFailure(`${entry.action} ${sourceOf(context)}`, this.options.clock.monotonicMs());
    this.record(context, { ...entry, outcome: 'denied' });
  }

  /** Records a denied call of the nodes' services. A node retries for days, so its repeats are recorded rarely. */
  recordDenial(context: CallContext, action: string, reason: string): void {
    const { caller } = context;
    const nodeId = caller.kind === 'certificate' ? caller.nodeId : undefined;
    if (caller.kind !== 'user') {
      const key = `${action} ${nodeId ?? sourceOf(context)}`;
      const nowMs = this.options.clock.monotonicMs();
      if (nowMs < (this.deniedAtMs.get(key) ?? -Infinity) + REPEATED_DENIAL_PERIOD_MS) return;
      this.deniedAtMs.set(key, nowMs);
      evictOldest(this.deniedAtMs, QUEUED_RECORDS_MAX);
    }
    this.record(context, { action, objectKind: 'node', objectName: nodeId ?? '', outcome: 'denied', reason });
  }

  /** Resolves when the queued records are stored, or after `waitMsMax`. */
  async flushed(waitMsMax: number): Promise<void> {
    if (this.sending === undefined) return;
    const done = new AbortController();
    await Promise.race([this.sending, this.options.clock.sleep(waitMsMax, done.signal)]);
    done.abort();
  }

  stop(): void {
    this.stopped.abort();
  }

  private recordOf(context: CallContext, entry: AuditEntry): AuditRecord {
    const { store, clock, random, selfNodeId } = this.options;
    const atMs = clock.wallTimeMs();
    this.sequence = (this.sequence + 1) % 36 ** 6;
    const order =
      Math.floor(atMs).toString(36).padStart(ID_TIME_LENGTH, '0') + this.sequence.toString(36).padStart(6, '0');
    return {
      id: order + random.objectId().slice(order.length),
      meta: EMPTY_META,
      atMs,
      user: callerNameOf(store.view, context.caller),
      source: sourceOf(context),
      nodeId: context.forwardedBy ?? selfNodeId,
      action: entry.action,
      objectKind: entry.objectKind,
      objectName: entry.objectName.slice(0, NAME_LENGTH_MAX).toWellFormed(),
      outcome: entry.outcome,
      reason: (entry.reason ?? '').slice(0, REASON_LENGTH_MAX).toWellFormed(),
    };
  }

  private log({ user, source, action, objectKind, objectName, outcome, reason }: AuditRecord): void {
    const level = outcome === 'denied' ? 'warn' : 'info';
    this.options.logger[level]('audit', { user, source, action, objectKind, objectName, outcome, reason });
  }

  private async send(): Promise<void> {
    const { signal } = this.stopped;
    do {
      const batch = [...this.queue];
      try {
        await this.options.append(batch, signal);
        this.queue.splice(0, batch.length);
      } catch (error) {
        this.options.logger.debug('audit-records-not-stored', { count: batch.length, error });
        await this.options.clock.sleep(RETRY_PAUSE_MS, signal);
      }
    } while (this.queue.length > 0 && !signal.aborted);
    this.sending = undefined;
  }
}

/** The time that a record's ID starts with. 0 for an empty ID. */
export function timeOfRecordId(id: string): number {
  return Number.parseInt(id.slice(0, ID_TIME_LENGTH), 36) || 0;
}

/** The outcome of a call that threw. A denial that the caller gets as "not found" is that error's cause. */
export function outcomeOf(error: unknown): Pick<AuditEntry, 'outcome' | 'reason'> {
  if (!(error instanceof RpcError)) return { outcome: 'failed', reason: 'internal' };
  if (error.code === 'not-found' && error.cause instanceof RpcError) return outcomeOf(error.cause);
  if (error.code === 'permission-denied') return { outcome: 'denied', reason: error.message };
  return { outcome: 'failed', reason: error.code };
}
