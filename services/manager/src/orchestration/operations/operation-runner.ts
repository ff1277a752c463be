import type {
  ServiceSpec,
  StackBackupsMethods,
  StacksMethods,
  VolumeOperation,
  VolumeOperationsMethods,
} from '@skep/contracts';
import { durationText } from '@skep/objects';
import { isChangedByOthers, type ReleaseVerdict, type Timeline } from '@skep/orchestration';
import { isTransient, ownCall, RpcError, type RpcHandlers, timeoutSignal } from '@skep/ports';
import { writeOf } from '@skep/store';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { ChangeTooLarge, proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { timeoutSinceStepMs } from '../../state/reconcile/timestamp-clock.ts';
import { savedPinsOf } from '../../volumes/backups/policies/stack-volumes.ts';
import type { OperationProgress } from '../../volumes/local-volumes/operation-progress.ts';
import { joinParts, wholeOperation } from '../../volumes/local-volumes/operations/operation-records.ts';
import { BACKUP_STATE } from '../../volumes/local-volumes/operations/operation-state.ts';
import { isCancellable, kindOf } from '../../volumes/local-volumes/operations/phases.ts';
import { followCanaries } from '../revisions/canaries.ts';
import { recordPresent, recordServiceRollbacks } from '../revisions/present-state.ts';
import { ReleaseJudge } from '../revisions/release-judge.ts';
import { makeRoom, type RollbackDependencies, writeRollback } from '../revisions/rollback-writer.ts';
import { fail } from '../revisions/rollbacks.ts';
import type { RouteChecks } from '../revisions/route-checks.ts';
import { upgradedSpecOf } from '../upgrades/upgrade-choice.ts';
import {
  beginWrites,
  contextFor,
  failWrites,
  type Recorder,
  type ServiceWrites,
  upgradedServiceOf,
  writeRelease,
} from './release-writer.ts';
import { StackDraft, volumePartsOf } from './stack-draft.ts';
import { concludeRestore, followRelease } from './ways-back.ts';

const MINUTE_MS = 60_000;
/** A deploy's client calls several times within this while it prepares. */
export const CLIENT_SILENCE_MS_MAX = 30_000;
const FETCH_MS_MAX = 30 * MINUTE_MS;
/** For another operation on the stack's volumes, while the site is open. */
const TURN_WAIT_MS_MAX = 60 * MINUTE_MS;
/** For a new leader to hear from the proxies, and for their requests to end. */
const CLOSING_MS_MAX = 90_000;
/** How long the routes stay closed for a backup that only waits, and for the backup and the release together. */
const CLOSED_WAIT_MS_MAX = 30_000;
const CLOSED_MS_MAX = 60 * MINUTE_MS;
/** How long a step is repeated after errors that may pass. */
const RETRY_MS_MAX = 2 * MINUTE_MS;

export interface OperationDependencies extends RollbackDependencies, Pick<LoopDependencies, 'logger'> {
  readonly timeline?: Timeline;
  readonly routeChecks?: RouteChecks;
  readonly progress: Pick<OperationProgress, 'ofAll'>;
  readonly api: ServiceWrites &
    Pick<RpcHandlers<StacksMethods>, 'getMaintenance'> &
    Pick<RpcHandlers<StackBackupsMethods>, 'backUpStack' | 'restoreStack'> &
    Pick<RpcHandlers<VolumeOperationsMethods>, 'cancelVolumeOperation'>;
  /** Brings the spec's image to a node that can run it, or says why that fails. */
  readonly fetchImage: (spec: ServiceSpec, signal: AbortSignal) => Promise<string | undefined>;
}

/** Takes one stack's operations through their phases. All that a new leader needs is stored; only limits start anew. */
export class OperationRunner {
  private readonly parts: OperationDependencies;
  private readonly stack: string;
  /** By the name of a wait, what it is about, and since when. */
  private readonly waits = new Map<string, { readonly subject: unknown; readonly sinceMs: number }>();

  constructor(parts: OperationDependencies, stack: string) {
    this.parts = parts;
    this.stack = stack;
  }

  draft(): StackDraft {
    const { store, clock, timeline } = this.parts;
    return new StackDraft(store.view, this.stack, clock.wallTimeMs(), timeline);
  }

  /** Takes one step. A leader that is new, or has been stalled, gives the nodes a whole timeout to report progress. */
  async advance(watchedMs: number, signal: AbortSignal): Promise<void> {
    const draft = this.draft();
    const { operation, newest } = draft;
    const record = await this.act(draft, signal).then(
      (done) => (this.waits.delete('errors'), done),
      (error: unknown) => this.afterError(draft, error, signal),
    );
    await proposeUntilApplied(this.parts, signal, () => {
      const now = this.draft();
      // What a call has found out holds only for the state in which it was made.
      const isSame = now.operation?.phase === operation?.phase && now.operation?.id === operation?.id;
      if (isSame && now.newest?.id === newest?.id && now.newest?.state === newest?.state) record?.(now);
      this.decide(now, watchedMs);
      return now.toChange();
    }).catch((error: unknown) => {
      if (!(error instanceof ChangeTooLarge)) throw error;
      return proposeUntilApplied(this.parts, signal, () => abandoned(this.draft(), error).toChange());
    });
    const after = this.draft();
    if (after.newest?.state === 'converging') await makeRoom(this.parts, after, signal);
    if (after.operation?.phase === operation?.phase) return;
    const { kind, phase, outcome } = after.operation ?? after.ended[0] ?? {};
    this.parts.logger.info('stack-operation-advanced', { stack: this.stack, kind, phase, outcome });
  }

  /** Makes the calls that the present phase needs. */
  private async act(draft: StackDraft, signal: AbortSignal): Promise<Recorder | undefined> {
    const { operation, newest } = draft;
    if (operation === undefined) return undefined;
    const { kind, phase, stopReason } = operation;
    const part = this.partOf(draft);
    if (stopReason !== undefined && part?.state === 'running') return this.cancel(part, signal);
    if (newest?.state === 'applying' && newest.cause === 'rollback') {
      // Once a restore has swapped the data, its revision must follow.
      const isStopped = stopReason !== undefined && newest.restoredData === undefined;
      return isStopped ? (now) => now.supersede(stopReason) : writeRollback(this.parts, draft, signal);
    }
    // A cancelled release is written to its end first, since half of it may not work.
    if (phase === 'releasing' && draft.release?.state === 'applying')
      return writeRelease(this.parts.api, draft, signal);
    if (stopReason !== undefined) return undefined;
    if (phase === 'restoring') return operation.partId === undefined ? this.startRestore(draft, signal) : undefined;
    if (draft.release?.state !== 'applying') return undefined;
    if (phase === 'preparing') return kind === 'upgrade' ? this.fetch(draft, signal) : undefined;
    if (phase === 'closing') return this.close(draft, signal);
    return operation.partId === undefined ? this.startBackup(draft, signal) : undefined;
  }

  private afterError({ operation }: StackDraft, error: unknown, signal: AbortSignal): Recorder {
    if (!(error instanceof RpcError) || signal.aborted) throw error;
    if (mayPass(error) && this.elapsedMs('errors', operation?.id) < RETRY_MS_MAX)
      return (now) => now.update({ awaited: 'a manager or node that does not answer' });
    return (now) => {
      const { phase } = now.running;
      if (now.newest?.cause === 'rollback' && now.newest.state === 'applying') fail(now, error.message);
      else if (phase === 'restoring') {
        // A scheduled backup may have started while the call read the repository.
        if (volumeOperationsOf(now).length === 0) concludeRestore(now, undefined, error.message);
      } else if (phase === 'releasing') failWrites(now, error.message);
      else if (phase === 'backing-up') now.update({ stopReason: NO_BACKUP, error: error.message });
      else now.update({ stopReason: error.message });
    };
  }

  /** Draws the conclusions from what is stored. */
  private decide(draft: StackDraft, watchedMs: number): void {
    const verdict = this.judge(draft, watchedMs);
    if (draft.operation === undefined) return;
    const { id, phase, partId, stopReason, ownsMaintenance } = draft.operation;
    const part = this.partOf(draft);
    if (ownsMaintenance === true && this.elapsedMs('closed', id) >= CLOSED_MS_MAX) {
      // A release at work is not stopped. It goes on without its restore, which would lose visitors' writes.
      if (phase === 'releasing' && draft.release?.watch !== undefined) {
        draft.openRoutes();
        draft.update({ onFailure: undefined });
      } else if (phase === 'backing-up') this.giveUp(draft, 'Its backup kept the routes closed for an hour.');
    }
    if (phase === 'releasing' || phase === 'rolling-back') return followRelease(draft, verdict);
    if (part?.state === 'running') return this.followPart(draft, part);
    if (phase === 'restoring') return (partId ?? stopReason) === undefined ? undefined : concludeRestore(draft, part);
    if (draft.release?.state !== 'applying') this.giveUp(draft, 'It was interrupted. Run it again.');
    else if (phase === 'preparing') this.awaitClient(draft);
    else if (partId !== undefined && stopReason === undefined) this.endBackup(draft, part);
    const summary = draft.running.stopReason;
    if (summary !== undefined) draft.finishUnchanged({ outcome: 'not-started', summary });
  }

  private judge(draft: StackDraft, watchedMs: number): ReleaseVerdict | undefined {
    const { newest, operation } = draft;
    if (newest === undefined || newest.state === 'applying') return undefined;
    const { watch } = newest;
    if (draft.isRemoved) recordPresent(draft);
    else if (newest.unpromoted !== undefined) followCanaries(draft);
    else if (watch === undefined) {
      if (operation === undefined) recordServiceRollbacks(draft);
    } else if (operation?.stopReason !== undefined && operation.phase !== 'restoring') {
      // The way back would undo a hotfix that no verdict has seen yet.
      const isOvertaken = watch.release?.services.some((one) => isChangedByOthers(draft.view, one)) === true;
      if (newest.cause === 'deploy' && !isOvertaken) fail(draft, operation.stopReason);
      else draft.supersede(operation.stopReason);
    } else if (newest === this.parts.store.view.get('revision', newest.id)) {
      const judge = new ReleaseJudge(draft, this.parts.routeChecks);
      const timeoutMs = watchedMs < watch.timeoutMs ? 0 : timeoutSinceStepMs(this.parts.clock, watch.timeoutMs);
      const verdict = judge.judge(timeoutMs);
      judge.conclude(verdict);
      return verdict;
    }
    return undefined;
  }

  private awaitClient(draft: StackDraft): void {
    const { id, kind } = draft.running;
    const lastCall = `${id} ${draft.release?.watch?.leasedUntilMs}`;
    if (kind === 'deploy' && this.elapsedMs('client', lastCall) >= CLIENT_SILENCE_MS_MAX)
      this.giveUp(draft, 'Its client went away before it had submitted the services.');
  }

  private async fetch(draft: StackDraft, signal: AbortSignal): Promise<Recorder> {
    for (const change of draft.running.changes) {
      const spec = upgradedSpecOf(upgradedServiceOf(draft, change), change);
      const problem = await this.parts.fetchImage(spec, AbortSignal.any([signal, timeoutSignal(FETCH_MS_MAX)]));
      signal.throwIfAborted();
      if (problem !== undefined) return (now) => this.giveUp(now, problem);
    }
    await this.parts.routeChecks?.probeBefore(this.stack);
    return (now) => (now.running.stopReason === undefined ? beginChanges(now) : undefined);
  }

  /** The call notes the backup in the operation. */
  private async startBackup(draft: StackDraft, signal: AbortSignal): Promise<Recorder | undefined> {
    const [other] = volumeOperationsOf(draft);
    if (other !== undefined) {
      const isOverdue = this.elapsedMs('turn', draft.running.id) >= TURN_WAIT_MS_MAX;
      const awaited = describeOther(other);
      return (now) => (isOverdue ? this.giveUp(now, `It waited an hour for ${awaited}.`) : now.update({ awaited }));
    }
    const request = { stack: this.stack, allowEmpty: false, deployToken: draft.release?.watch?.token ?? '' };
    const { operation, busyWith } = await this.parts.api.backUpStack(request, contextFor(draft, signal));
    if ((operation ?? busyWith) !== undefined) return undefined;
    return (now) => {
      now.update({ takesBackup: false, ...(now.running.onFailure === 'restore' && { onFailure: undefined }) });
      if (now.running.stopReason === undefined) beginWrites(now);
    };
  }

  /** Waits until no proxy lets visitors through, so that every write confirmed to a visitor is in the backup. */
  private async close({ view, running }: StackDraft, signal: AbortSignal): Promise<Recorder | undefined> {
    const { stack } = this;
    const page = view.get('maintenance', stack);
    const request = { stack, versionIndex: page?.meta.versionIndex ?? 0 };
    const { unconfirmed } = await this.parts.api.getMaintenance(request, ownCall(signal));
    const [first] = unconfirmed.toSorted((a, b) => Number(a.expected) - Number(b.expected));
    if (first?.expected === true && this.elapsedMs('closing', running.id) < CLOSING_MS_MAX) return undefined;
    return (now) => {
      if (first)
        return this.giveUp(now, `The proxy on node ${first.hostname} may still let visitors write. ${first.reason}`);
      const stored = now.view.get('maintenance', stack);
      if (stored !== undefined) {
        const { drains: _, ...maintenance } = stored.maintenance;
        now.others = [writeOf('maintenance', { ...stored, maintenance })];
      }
      now.update({ phase: 'backing-up', awaited: '' });
    };
  }

  /** Names what the backup or restore waits for. A backup may wait only briefly while the routes are closed. */
  private followPart(draft: StackDraft, part: VolumeOperation): void {
    const { phase, ownsMaintenance } = draft.running;
    const progress = this.parts.progress.ofAll(volumePartsOf(draft.view, draft.running).map(({ id }) => id));
    const awaited = progress.awaitedNode === '' ? progress.awaited : `node ${progress.awaitedNode}`;
    if (phase === 'preparing') return this.awaitClient(draft);
    if (phase !== 'closing') draft.update({ awaited: awaited || `its volumes (${part.phase})` });
    const isOverdue = this.elapsedMs('part', `${draft.running.id} ${phase} ${awaited}`) >= CLOSED_WAIT_MS_MAX;
    if (phase === 'backing-up' && ownsMaintenance === true && awaited !== '' && isOverdue)
      this.giveUp(
        draft,
        `Its backup waited ${durationText(CLOSED_WAIT_MS_MAX)} for ${awaited} while the routes were closed.`,
      );
  }

  private endBackup(draft: StackDraft, backup: VolumeOperation | undefined): void {
    if (backup?.state !== 'succeeded') return draft.update({ stopReason: NO_BACKUP, error: backup?.error ?? '' });
    const { backupId } = BACKUP_STATE.read(backup);
    draft.update({ backupId });
    beginWrites(draft);
  }

  /** The site is closed or broken, so the restore does not wait for a backup or a verification. */
  private async startRestore(draft: StackDraft, signal: AbortSignal): Promise<Recorder | undefined> {
    const [other] = volumeOperationsOf(draft);
    if (other !== undefined) {
      await this.cancel(other, signal);
      return (now) => now.update({ awaited: describeOther(other) });
    }
    const { kind, backupId = '', revision, timeoutMs } = draft.running;
    const request = {
      stack: this.stack,
      backup: backupId,
      timeoutMs,
      origin: { message: `after the failed ${kind} ${revision}` },
      source: '',
      dataOnly: false,
      undo: false,
      skipped: [],
      allowIncomplete: false,
      validateOnly: false,
    };
    await this.parts.api.restoreStack(request, contextFor(draft, signal));
    return undefined;
  }

  private async cancel(part: VolumeOperation, signal: AbortSignal): Promise<undefined> {
    if (part.cancelRequested || !isCancellable(part)) return;
    // It may just have ended, or begun to swap. The next step sees that.
    await this.parts.api.cancelVolumeOperation({ name: part.volumes[0] ?? '' }, ownCall(signal)).catch(() => undefined);
  }

  /** Ends an operation that has changed no service yet, once its backup has ended. The first reason counts. */
  private giveUp(draft: StackDraft, reason: string): void {
    draft.update({ stopReason: draft.running.stopReason ?? reason });
  }

  private partOf({ view, operation }: StackDraft): VolumeOperation | undefined {
    const parts = operation ? volumePartsOf(view, operation) : [];
    return parts.length === 0 ? undefined : joinParts(parts);
  }

  /** For how long this leader has seen the wait with the same subject. */
  private elapsedMs(name: string, subject: unknown): number {
    const nowMs = this.parts.clock.monotonicMs();
    const known = this.waits.get(name);
    if (known !== undefined && known.subject === subject) return nowMs - known.sinceMs;
    this.waits.set(name, { subject, sinceMs: nowMs });
    return 0;
  }
}

const NO_BACKUP = 'Its backup has not succeeded.';

/** Leaves the first phase of a deploy or an upgrade. */
export function beginChanges(draft: StackDraft): void {
  if (draft.running.takesBackup === true) draft.update({ phase: 'backing-up', awaited: '' });
  else beginWrites(draft);
}

/** Ends an operation whose next step cannot be stored, so that it keeps neither the lock nor the routes. */
function abandoned(draft: StackDraft, { message: error }: ChangeTooLarge): StackDraft {
  if (draft.newest?.watch !== undefined) draft.end({ state: 'failed', error });
  const summary = `Its next step was too large to store. See "swarmctl stack ps ${draft.stack}".`;
  if (draft.operation !== undefined) draft.finish({ outcome: 'stopped', summary, error });
  return draft;
}

/** Whether to retry. Each step can be repeated, even after a conflict or an unknown outcome. */
export function mayPass(error: RpcError): boolean {
  return isTransient(error) || error.code === 'unknown' || error.code === 'aborted';
}

function volumeOperationsOf({ view, stack }: StackDraft): readonly VolumeOperation[] {
  return savedPinsOf(view, stack).flatMap(({ operation }) => (operation ? wholeOperation(view, operation) : []));
}

function describeOther(other: VolumeOperation): string {
  return `the ${kindOf(other)} of volume ${other.volumes[0]}`;
}
