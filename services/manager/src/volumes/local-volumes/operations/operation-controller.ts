import { Permits } from '@skep/adapter-system';
import { messageOf, mustExist } from '@skep/base';
import type { VolumeOperation, VolumePin } from '@skep/contracts';
import type { ChangeEvent } from '@skep/store';
import { KeyedJobs } from '../../../state/reconcile/keyed-jobs.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { VolumeDataContext } from '../volume-data-context.ts';
import { removeLeftovers } from './leftovers.ts';
import { type OperationResult, pinsOf, withCleanedOperation, withEndedOperation } from './operation-records.ts';
import { Cancellation, OperationRun, type OperationRunner } from './operation-run.ts';
import { STOP_STATE } from './operation-state.ts';
import { isInPhase, kindOf, rulesOf } from './phases.ts';
import { withAbandonedSwap } from './reversal.ts';
import { attemptOperation, watchOperation } from './supervision.ts';

/** Operations of one kind that run at the same time. The others stay in their first phase. */
const PARALLEL_OPERATIONS_MAX = 4;
/** An operation that has been idle for this long no longer counts, so that stuck ones hold up no other. */
const IDLE_TURN_MS_MAX = 30_000;
const IDLE_POLL_MS = 1_000;
const CLEANUP_RETRY_MS = 5_000;
const UNRECORDED_CLEANUPS_MAX = 120;

type RunFactory = (operation: VolumeOperation, signal: AbortSignal) => OperationRun;

/** Runs on the leader. Takes every operation of one kind to its end, and cleans up after it. A key is its ID. */
export class OperationController extends KeyedJobs<VolumeDataContext> {
  readonly name: string;
  private readonly runner: OperationRunner;
  private readonly createRun: RunFactory;
  private readonly turns = new Permits(PARALLEL_OPERATIONS_MAX);

  constructor(context: VolumeDataContext, runner: OperationRunner, createRun?: RunFactory) {
    super(context);
    this.name = `volume-${runner.kind}s`;
    this.runner = runner;
    this.createRun = createRun ?? ((operation, signal) => new OperationRun(context, operation, signal));
  }

  /** Operations that had a turn under the last leader get one first, because their users may be stopped. */
  protected override initialKeys(): Iterable<string> {
    const isQueued = (operation: VolumeOperation): number => Number(isInPhase(operation, 'waiting'));
    return this.listWork()
      .toSorted((a, b) => isQueued(a) - isQueued(b))
      .map(({ id }) => id);
  }

  protected override follow({ kind, object }: ChangeEvent): void {
    const operation = kind === 'pin' ? this.workOf(object) : undefined;
    if (operation !== undefined) this.mark(operation.id);
  }

  protected async runJob(id: string, signal: AbortSignal): Promise<number | undefined> {
    const operation = this.listWork().find((one) => one.id === id);
    if (operation === undefined) return undefined;
    await (operation.state === 'running' ? this.complete(operation, signal) : this.cleanUp(operation, signal));
    return 0;
  }

  private listWork(): readonly VolumeOperation[] {
    return this.dependencies.store.view.list('pin').flatMap((pin) => this.workOf(pin) ?? []);
  }

  /** Cleaning up waits for later operations, because it may start containers. */
  private workOf({ operation, history }: VolumePin): VolumeOperation | undefined {
    const { kind } = this.runner;
    if (operation !== undefined) return kindOf(operation) === kind ? operation : undefined;
    return history?.items.find((one) => kindOf(one) === kind && one.needsCleanup);
  }

  private async complete(operation: VolumeOperation, leading: AbortSignal): Promise<void> {
    const { clock, logger, progress } = this.dependencies;
    const { id, volumes } = operation;
    const { kind } = this.runner;
    try {
      const attempt = this.createRun(operation, leading);
      const result = await this.perform(attempt, leading);
      const run = this.createRun(operation, leading);
      if (leading.aborted || pinsOf(run.view, operation).length === 0) return;
      await run.updatePins((pin) => {
        const { error, unhealthy, quoted } = attempt.withQuotes({ ...run.operation, ...result });
        const stored = { ...result, error, ...(unhealthy !== undefined && { unhealthy }), ...(quoted && { quoted }) };
        const ended = withEndedOperation(withAbandonedSwap(pin, run.operation), stored, clock.wallTimeMs());
        return this.runner.conclude?.(ended, mustExist(ended.history?.items[0], 'the ended operation')) ?? ended;
      });
      logger[result.state === 'failed' ? 'warn' : 'info']('volume-operation-ended', { kind, volumes, ...result });
    } finally {
      progress.forget(id);
    }
  }

  private async perform(run: OperationRun, leading: AbortSignal): Promise<OperationResult> {
    const watching = watchOperation(run).then((reason) => reason && run.fail(reason));
    try {
      await this.attemptInTurn(run);
      return { state: 'succeeded', error: '', needsCleanup: !(await removeLeftovers(run, this.runner)) };
    } catch (thrown) {
      const error: unknown = run.signal.aborted ? run.signal.reason : thrown;
      if (rulesOf(run.operation).stage === 'done') return { ...unjudged(run.operation, error), needsCleanup: true };
      if (error instanceof Cancellation) return { state: 'cancelled', error: '', needsCleanup: true };
      if (!(error instanceof OperationFailure) && !leading.aborted) {
        this.dependencies.logger.error('volume-operation-failed', { volumes: run.operation.volumes, error });
      }
      return { state: 'failed', error: messageOf(error), needsCleanup: true };
    } finally {
      run.fail(new OperationFailure('The operation has ended.'));
      await watching;
    }
  }

  private async attemptInTurn(run: OperationRun): Promise<void> {
    const { attempt } = await this.turns.hold(run.signal, async () => {
      run.reportActivity();
      const started = attemptOperation(run, this.runner);
      const idle = run.waitUntil(() => run.idleMs >= IDLE_TURN_MS_MAX, Number.POSITIVE_INFINITY, IDLE_POLL_MS);
      await Promise.race([started, idle]).catch(() => undefined);
      return { attempt: started };
    });
    await attempt;
  }

  private async cleanUp(operation: VolumeOperation, leading: AbortSignal): Promise<void> {
    const run = this.createRun(operation, leading);
    const pins = (): VolumePin[] => operation.volumes.flatMap((name) => run.view.get('pin', name) ?? []);
    for (let attempt = 1; !(await removeLeftovers(run, this.runner)); attempt += 1) {
      await this.dependencies.clock.sleep(CLEANUP_RETRY_MS, leading);
      // A pin brings this job back. If the volume has been removed meanwhile, only this call knows of the leftovers.
      if (pins().length > 0 || leading.aborted || attempt === UNRECORDED_CLEANUPS_MAX) return;
    }
    await run
      .updatePins((pin) => withCleanedOperation(pin, operation.id), pins)
      .catch((error: unknown) => {
        if (pins().length > 0) throw error;
      });
  }
}

/** The result of an operation that has done its work on the data, and was ended while it waited for the services. */
function unjudged(operation: VolumeOperation, error: unknown): Omit<OperationResult, 'needsCleanup'> {
  const { isJudged } = STOP_STATE.read(operation);
  const isOpen = operation.stoppedAtMs !== undefined && !isJudged && !(error instanceof Cancellation);
  const unhealthy = `It is not known whether the volume's services are healthy. ${messageOf(error)}`;
  return { state: 'succeeded', error: '', ...(isOpen && { unhealthy }) };
}
