import { mustExist } from '@skep/base';
import type { Operation, OperationKind, StackUpgrades, StackRevision, VolumeOperation } from '@skep/contracts';
import { EMPTY_META } from '@skep/objects';
import { awaitsRestoredStack, operationsOfStack, stackRestoreOf, type Timeline } from '@skep/orchestration';
import { type Change, removalOf, type StoreView, writeOf } from '@skep/store';
import { joinChanges } from '../../state/reconcile/propose-changes.ts';
import { groupIdOf, operationsOf, partsOf } from '../../volumes/local-volumes/operations/operation-records.ts';
import { protectedMigrations } from '../revisions/protected-migrations.ts';
import { RevisionHistory, shortened } from '../revisions/revision-history.ts';

/** A client reads how its operation has ended, even if others have followed since. */
const ENDED_MAX = 5;

type Start = Pick<Operation, 'id' | 'kind' | 'user' | 'phase'> & Partial<Operation>;

export interface Ending extends Required<Pick<Operation, 'outcome' | 'summary'>> {
  readonly error?: string | undefined;
  /** The user may still restore the backup, which would lose what visitors write until then. */
  readonly staysClosed?: boolean;
}

/** A draft of one stack's operation and revisions, which change in one transaction. */
export class StackDraft extends RevisionHistory {
  /** The operation in progress. */
  operation: Operation | undefined;
  ended: readonly Operation[];
  /** Changes of other objects, for the same transaction. */
  others: readonly Change[] = [];
  schedule: StackUpgrades['schedule'];
  private readonly initial: Pick<StackDraft, 'operation' | 'ended' | 'schedule'>;

  constructor(view: StoreView, stack: string, nowMs: number, timeline?: Timeline) {
    super(view, stack, nowMs, timeline);
    const all = operationsOfStack(view, stack);
    this.operation = all[0]?.phase === 'ended' ? undefined : all[0];
    this.ended = all.filter(({ phase }) => phase === 'ended');
    this.schedule = view.get('upgrade', stack)?.schedule;
    this.initial = { operation: this.operation, ended: this.ended, schedule: this.schedule };
    if (this.operation === undefined) this.adopt();
  }

  get running(): Operation {
    return mustExist(this.operation, 'an operation in progress');
  }

  /** The operation's revision. Undefined once that has been dropped, or the stack removed. */
  get release(): StackRevision | undefined {
    return this.revisions.find(({ number }) => number === this.operation?.revision);
  }

  /**
   * The operation that a new one of this kind must wait for. One that only awaits its verdict gives way to a rollback
   * or a restore, and to a deploy if nobody follows it. One that restores on failure never gives way.
   */
  holderFor(kind: OperationKind): Operation | undefined {
    const { operation, view, stack, newest } = this;
    if (operation === undefined || kind === 'upgrade' || operation.onFailure === 'restore') return operation;
    const restore = stackRestoreOf(view, stack);
    // A user's rollback is how to end a migration that an automatic rollback waits for.
    const mayTakeOver =
      kind === 'rollback' && operation.phase === 'rolling-back' && protectedMigrations(this).length > 0;
    const isWriting = restore ? !awaitsRestoredStack(restore) : newest?.state === 'applying' && !mayTakeOver;
    return isWriting || (kind === 'deploy' && operation.isAwaited === true) ? operation : undefined;
  }

  /** Ends the operation that gives way to this one, if there is one. */
  start(fields: Start): Operation {
    if (this.operation !== undefined) {
      const summary = `The ${this.operation.kind} of ${this.stack} was superseded by a ${fields.kind}.`;
      this.finish({ outcome: 'stopped', summary });
    }
    return (this.operation = newOperation(fields, this.nowMs));
  }

  /** Starts the operation whose release is the newest revision. */
  startRelease(fields: Start): Operation {
    const { number, watch } = mustExist(this.newest, 'a new revision');
    return this.start({ revision: number, timeoutMs: watch?.timeoutMs ?? 0, ...fields });
  }

  /** A field that is given as undefined is removed. */
  update(fields: { readonly [Key in keyof Operation]?: Operation[Key] | undefined }): void {
    const { running } = this;
    if (Object.entries(fields).every(([key, value]) => running[key as keyof Operation] === value)) return;
    const entries = Object.entries({ ...running, ...fields }).filter(([, value]) => value !== undefined);
    this.operation = Object.fromEntries(entries) as unknown as Operation;
  }

  /** Shows the maintenance page, and takes the tasks out of the proxies so that their requests end. */
  closeRoutes(): void {
    const maintenance = { page: '', allowedAddresses: [], drains: true };
    this.others = [...this.others, writeOf('maintenance', { id: this.stack, meta: EMPTY_META, maintenance })];
    this.update({ phase: 'closing', ownsMaintenance: true, awaited: 'the proxies to finish their requests' });
  }

  openRoutes(): void {
    const page = this.running.ownsMaintenance === true ? this.view.get('maintenance', this.stack) : undefined;
    if (page !== undefined) this.others = [...this.others, removalOf('maintenance', page)];
    this.update({ ownsMaintenance: undefined });
  }

  finish({ outcome, summary, error = '', staysClosed = false }: Ending): void {
    if (!staysClosed) this.openRoutes();
    const errors = [...new Set([this.running.error, error])].filter(Boolean).join(' ');
    this.update({ phase: 'ended', outcome, endedAtMs: this.nowMs, awaited: '', submission: undefined });
    this.update({ summary: shortened(summary), error: shortened(errors), stopReason: undefined });
    this.noteEnded(this.running);
    this.operation = undefined;
  }

  noteEnded(operation: Operation): void {
    const all = [operation, ...this.ended.map(({ writes: _, ...older }) => older)];
    // Problems and notifications report these two for longer.
    const kept = [all.find(({ kind }) => kind === 'upgrade'), all.find(({ onFailure }) => onFailure === 'restore')];
    this.ended = all.filter((one, at) => at < ENDED_MAX || kept.includes(one));
  }

  /** Ends an operation that has changed no service. It leaves no revision. */
  finishUnchanged(ending: Ending): void {
    if (this.release?.state === 'applying') this.dropNewest();
    this.update({ revision: undefined });
    this.finish(ending);
  }

  override toChange(): Change | undefined {
    const { view, stack, operation: running, ended, schedule, initial } = this;
    const changes = [...this.others, super.toChange() ?? []].flat();
    const isSame = running === initial.operation && ended === initial.ended && schedule === initial.schedule;
    if (isSame && changes.length === 0) return undefined;
    const meta = view.get('upgrade', stack)?.meta ?? EMPTY_META;
    const record = {
      id: stack,
      meta,
      ended: { items: ended },
      ...(running && { running }),
      ...(schedule && { schedule }),
    };
    const write = writeOf('upgrade', record);
    // Even a change that leaves the record alone rests on what that says.
    return joinChanges([isSame ? { ...write, actions: [] } : write, ...changes]);
  }

  /** Gives an operation to work that has none: a user's rollback of single services, or what 0.5.0 has begun. */
  private adopt(): void {
    const { view, stack, newest } = this;
    const restore = stackRestoreOf(view, stack);
    if (restore !== undefined) {
      const id = groupIdOf(restore);
      this.start({ id, kind: 'restore', user: '', phase: 'restoring', partId: id, startedAtMs: restore.startedAtMs });
    } else if (newest?.watch !== undefined) {
      const { id, meta, cause, state, user } = newest;
      const kind = cause === 'deploy' ? 'deploy' : 'rollback';
      const phase = kind === 'deploy' && state === 'applying' ? 'preparing' : 'releasing';
      this.startRelease({ id: `${id}@${meta.versionIndex}`, kind, user, phase, startedAtMs: meta.createdAtMs });
    }
  }
}

export function newOperation(fields: Start, startedAtMs: number): Operation {
  return { awaited: '', startedAtMs, timeoutMs: 0, changes: [], summary: '', error: '', ...fields };
}

/** The parts of the backup or restore that an operation has started. None if no pin has them any more. */
export function volumePartsOf(view: StoreView, { partId }: Operation): readonly VolumeOperation[] {
  const all = partId === undefined ? [] : view.list('pin').flatMap(operationsOf);
  const part = all.find((one) => groupIdOf(one) === partId);
  return part === undefined ? [] : partsOf(view, part);
}

/** Says what keeps a caller from changing the stack, and how to end that. */
export function describeBusy(stack: string, { kind }: Operation, ...reasons: readonly string[]): string {
  const problem = `${kind === 'upgrade' ? 'An' : 'A'} ${kind} of stack "${stack}" is in progress.`;
  return [problem, ...reasons, `Wait for its end, or run "swarmctl stack cancel ${stack}".`].join(' ');
}
