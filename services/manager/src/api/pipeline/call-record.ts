import type { CallContext, StreamOutput } from '@skep/ports';
import { type Change, nameOf } from '@skep/store';
import { type AuditEntry, type AuditLog, outcomeOf } from '../../audit/audit-log.ts';
import { isNotLeader, toRpcError } from '../base/errors.ts';
import type { PendingRecord } from '../base/store-access.ts';

/** One plan must not push everything else out of the audit log. */
const PLAN_DENIALS_MAX = 20;

type Entry = Omit<AuditEntry, 'outcome'>;

/** What one call leaves in the audit log: its outcome if its method is audited, and its denials in any case. */
export class CallRecord {
  private readonly audit: Pick<AuditLog, 'record' | 'prepare'>;
  private readonly context: CallContext;
  private entry: Entry;
  private isOutstanding: boolean;
  private readonly denials = new Set<string>();

  constructor(audit: Pick<AuditLog, 'record' | 'prepare'>, context: CallContext, entry: Entry, isAudited: boolean) {
    this.audit = audit;
    this.context = context;
    this.entry = entry;
    this.isOutstanding = isAudited;
  }

  noteUnchanged(): void {
    this.entry = { ...this.entry, reason: 'nothing changed' };
  }

  /** Records the denial of one change of a plan. */
  noteDenial({ actions: [action] }: Change, reason: string): void {
    if (action === undefined || this.denials.size >= PLAN_DENIALS_MAX) return;
    this.denials.add(reason);
    const objectName = action.action === 'remove' ? action.id : nameOf(action);
    this.audit.record(this.context, { ...this.entry, objectKind: action.kind, objectName, outcome: 'denied', reason });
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
    const isNewDenial = result.outcome === 'denied' && !this.denials.has(result.reason ?? '');
    if (isFinal || isNewDenial) this.audit.record(this.context, { ...this.entry, ...result });
  }
}
