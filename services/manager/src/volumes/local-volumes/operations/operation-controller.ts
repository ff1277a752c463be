import { messageOf, mustExist } from '@skep/base';
import type { VolumeOperation, VolumePin } from '@skep/contracts';
import type { ChangeEvent } from '@skep/store';
import { KeyedJobs } from '../../../state/reconcile/keyed-jobs.ts';
import { ChangeTooLarge } from '../../../state/reconcile/propose-changes.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { VolumeDataContext } from '../volume-data-context.ts';
import { removeLeftovers } from './leftovers.ts';
import { OperationGroup, type OperationRunner } from './operation-group.ts';
import {
  groupIdOf,
  type OperationResult,
  partsOf,
  pinsOf,
  wholeOperation,
  withCleanedOperation,
  withEndedOperation,
} from './operation-records.ts';
import { Cancellation, OperationRun } from './operation-run.ts';
import { STOP_STATE } from './operation-state.ts';
import { isInPhase, kindOf, rulesOf } from './phases.ts';
import { proposePins } from './pin-writes.ts';
import { maybeBeginReversal, withAbandonedSwap } from './reversal.ts';
import { attemptOperation, watchOperation } from './supervision.ts';

const CLEANUP_RETRY_MS = 5_000;
const UNRECORDED_CLEANUPS_MAX = 120;
const UNSTORED_ERROR = 'Its error is too long to be stored. See "volume-operation-ended" in the log of the leader.';

type RunFactory = (operation: VolumeOperation, signal: AbortSignal) => OperationRun;

/** Runs on the leader. Takes every operation of one kind to its end, and cleans up after it. */
export class OperationController extends KeyedJobs<VolumeDataContext> {
  readonly name: string;
  private readonly runner: OperationRunner;
  private readonly createRun: RunFactory;

  constructor(context: VolumeDataContext, runner: OperationRunner, createRun?: RunFactory) {
    super(context);
    this.name = `volume-${runner.kind}s`;
    this.runner = runner;
    this.createRun = createRun ?? ((operation, signal) => new OperationRun(context, operation, signal));
  }

  /** Operations that had a turn under the last leader get one first, because they have done part of their work. */
  protected override initialKeys(): Iterable<string> {
    const isQueued = (operation: VolumeOperation): number => Number(isInPhase(operation, 'waiting'));
    return this.listWork()
      .toSorted((a, b) => isQueued(a) - isQueued(b))
      .map(keyOf);
  }

  protected override follow({ kind, object }: ChangeEvent): void {
    const operation = kind === 'pin' ? this.workOf(object) : undefined;
    if (operation !== undefined) this.mark(keyOf(operation));
  }

  protected async runJob(key: string, signal: AbortSignal): Promise<number | undefined> {
    const found = this.listWork().find((one) => keyOf(one) === key);
    if (found === undefined) return undefined;
    const operation = wholeOperation(this.dependencies.store.view, found);
    await (operation.state === 'running' ? this.complete(operation, signal) : this.cleanUp(operation, signal));
    return 0;
  }

  private listWork(): readonly VolumeOperation[] {
    return this.dependencies.store.view.list('pin').flatMap((pin) => this.workOf(pin) ?? []);
  }

  /** Cleaning up waits for later operations, because it may start containers. That of a verification starts none. */
  private workOf({ operation, history }: VolumePin): VolumeOperation | undefined {
    const { kind } = this.runner;
    if (operation !== undefined && kindOf(operation) === kind) return operation;
    if (operation !== undefined && kind !== 'verification') return undefined;
    return history?.items.find((one) => kindOf(one) === kind && one.needsCleanup);
  }

  private async complete(operation: VolumeOperation, leading: AbortSignal): Promise<void> {
    const { store, logger, progress } = this.dependencies;
    const parts = partsOf(store.view, operation);
    const createGroup = (): OperationGroup => new OperationGroup(parts.map((part) => this.createRun(part, leading)));
    try {
      const attempt = createGroup();
      const result = await this.perform(attempt, leading);
      if (leading.aborted || pinsOf(store.view, operation).length === 0) return;
      if (result.state !== 'succeeded' && (await maybeBeginReversal(createGroup(), result.error))) return;
      await this.recordEnd(attempt, result, leading).catch((error: unknown) => {
        if (!(error instanceof ChangeTooLarge) || result.error === '') throw error;
        // Every pin repeats the error, and the users stay stopped until the end is stored.
        return this.recordEnd(attempt, { ...result, error: UNSTORED_ERROR }, leading);
      });
      const facts = { kind: this.runner.kind, volumes: attempt.volumes, ...result };
      logger[result.state === 'failed' ? 'warn' : 'info']('volume-operation-ended', facts);
    } finally {
      for (const { id } of parts) progress.forget(id);
    }
  }

  private recordEnd({ parts }: OperationGroup, result: OperationResult, leading: AbortSignal): Promise<void> {
    const { clock } = this.dependencies;
    return proposePins(this.dependencies, leading, () =>
      parts.flatMap((run) => {
        const { error, unhealthy, quoted } = run.withQuotes({ ...run.operation, ...result });
        const stored = { ...result, error, ...(unhealthy !== undefined && { unhealthy }), ...(quoted && { quoted }) };
        return run.pins.map((pin) => {
          const ended = withEndedOperation(withAbandonedSwap(pin, run.operation), stored, clock.wallTimeMs());
          return this.runner.conclude?.(ended, mustExist(ended.history?.items[0], 'the ended operation')) ?? ended;
        });
      }),
    );
  }

  private async perform(group: OperationGroup, leading: AbortSignal): Promise<OperationResult> {
    const { lead, parts } = group;
    const watching = parts.map((run) => watchOperation(group, run).then((reason) => reason && group.fail(reason)));
    try {
      await attemptOperation(group, this.runner);
      const cleaned = await group.each((run) => removeLeftovers(run, this.runner));
      return { state: 'succeeded', error: '', needsCleanup: cleaned.includes(false) };
    } catch (thrown) {
      const error: unknown = lead.signal.aborted ? lead.signal.reason : thrown;
      if (rulesOf(lead.operation).stage === 'done') return { ...unjudged(group, error), needsCleanup: true };
      if (error instanceof Cancellation) return { state: 'cancelled', error: '', needsCleanup: true };
      if (!(error instanceof OperationFailure) && !leading.aborted) {
        this.dependencies.logger.error('volume-operation-failed', { volumes: group.volumes, error });
      }
      return { state: 'failed', error: messageOf(error), needsCleanup: true };
    } finally {
      group.fail(new OperationFailure('The operation has ended.'));
      await Promise.all(watching);
    }
  }

  private async cleanUp(operation: VolumeOperation, leading: AbortSignal): Promise<void> {
    const run = this.createRun(operation, leading);
    const pins = (): VolumePin[] => operation.volumes.flatMap((name) => run.view.get('pin', name) ?? []);
    for (let attempt = 1; !(await removeLeftovers(run, this.runner)); attempt += 1) {
      await this.dependencies.clock.sleep(CLEANUP_RETRY_MS, leading);
      // A pin makes this job run again later. If the volume has been removed, only this call knows of the leftovers.
      if (pins().length > 0 || leading.aborted || attempt === UNRECORDED_CLEANUPS_MAX) return;
    }
    await proposePins(this.dependencies, leading, () => pins().map((pin) => withCleanedOperation(pin, operation.id)));
  }
}

/** The parts of an operation run in one job, and each is cleaned up by itself. */
function keyOf(operation: VolumeOperation): string {
  return operation.state === 'running' ? groupIdOf(operation) : operation.id;
}

/** The result of an operation that has done its work on the data, and was ended while it waited for the services. */
function unjudged({ parts }: OperationGroup, error: unknown): Omit<OperationResult, 'needsCleanup'> {
  const isOpen =
    !(error instanceof Cancellation) &&
    parts.some(({ operation }) => operation.stoppedAtMs !== undefined && !STOP_STATE.read(operation).isJudged);
  const unhealthy = `It is not known whether the volume's services are healthy. ${messageOf(error)}`;
  return { state: 'succeeded', error: '', ...(isOpen && { unhealthy }) };
}
