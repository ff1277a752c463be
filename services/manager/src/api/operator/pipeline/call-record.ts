import type { CallContext, RpcError, StreamOutput } from '@skep/ports';
import { type AuditEntry, type AuditLog, outcomeOf } from '../../audit/audit-log.ts';
import { isNotLeader, toRpcError } from '../base/errors.ts';
import type { PendingRecord } from '../base/store-access.ts';

/** One plan must not push everything else out of the audit log. */
const PLAN_REFUSALS_MAX = 20;

type Entry = Omit<AuditEntry, 'outcome'>;

/** What one call leaves in the audit log: its outcome if its method is audited, and its refusals in any case. */
export class CallRecord {
  private readonly audit: Pick<AuditLog, 'record' | 'prepare'>;
  private readonly context: CallContext;
  private entry: Entry;
  private isOutstanding: boolean;
  private readonly refusals: Pick<AuditEntry, 'outcome' | 'reason'>[] = [];

  constructor(audit: Pick<AuditLog, 'record' | 'prepare'>, context: CallContext, entry: Entry, isAudited: boolean) {
    this.audit = audit;
    this.context = context;
    this.entry = entry;
    this.isOutstanding = isAudited;
  }

  note(reason: string): void {
    this.entry = { ...this.entry, reason };
  }

  /** Records the refusal of one change of a plan. Denials have their own limit, so that failures cannot hide them. */
  noteRefusal(objectKind: string, objectName: string, error: RpcError): void {
    const result = outcomeOf(error);
    const count = this.refusals.filter(({ outcome }) => outcome === result.outcome).length;
    if (count >= PLAN_REFUSALS_MAX) return;
    this.refusals.push(result);
    this.audit.record(this.context, { ...this.entry, objectKind, objectName, ...result });
  }

  /** The record of a success, to be stored in the transaction of the write. Undefined if the call needs none. */
  prepare(): PendingRecord | undefined {
    if (!this.isOutstanding) return undefined;
    const { actions, confirm } = this.audit.prepare(this.context, { ...this.entry, outcome: 'succeeded' });
    return {
      actions,
      confirm: () => {
        this.isOutstanding = false;
        confirm();
      },
    };
  }

  /** A stream counts as a success with its first message: it can last for days, and its manager may not outlive it. */
  startingWith(out: StreamOutput<unknown>): StreamOutput<unknown> {
    if (!this.isOutstanding) return out;
    return {
      write: (message) => {
        this.succeed();
        return out.write(message);
      },
    };
  }

  succeed(): void {
    if (this.isOutstanding) this.audit.record(this.context, { ...this.entry, outcome: 'succeeded' });
    this.isOutstanding = false;
  }

  fail(error: unknown): void {
    const result = outcomeOf(toRpcError(error));
    // A call that reached a former leader is repeated, and recorded then.
    const isFinal = this.isOutstanding && !isNotLeader(error);
    const isNewDenial = result.outcome === 'denied' && !this.refusals.some(({ reason }) => reason === result.reason);
    if (!isFinal && !isNewDenial) return;
    const { reason: note } = this.entry;
    const noted = result.outcome === 'failed' && note !== undefined && { reason: `${result.reason}, ${note}` };
    this.audit.record(this.context, { ...this.entry, ...result, ...noted });
  }
}
