import { Permits } from '@skep/adapter-system';
import { messageOf, mustExist } from '@skep/base';
import type { VolumeOperation, VolumePin } from '@skep/contracts';
import type { Runnable } from '@skep/ports';
import { DirtyKeys } from '../../../state/reconcile/dirty-keys.ts';
import { OperationFailure } from '../operation-errors.ts';
import type { VolumeDataContext } from '../volume-data-context.ts';
import { removeLeftovers } from './leftovers.ts';
import { type OperationResult, pinsOf, withCleanedOperation, withEndedOperation } from './operation-records.ts';
import { Cancellation, OperationRun, type OperationRunner } from './operation-run.ts';
import { isInPhase, kindOf, rulesOf } from './phases.ts';
import { attemptOperation, watchOperation } from './supervision.ts';

/** Operations of one kind that run at the same time. The others stay in their first phase. */
const PARALLEL_OPERATIONS_MAX = 4;
/** An operation that has been idle for this long no longer counts, so that stuck ones hold up no other. */
const IDLE_TURN_MS_MAX = 30_000;
const IDLE_POLL_MS = 1_000;
const CLEANUP_RETRY_MS = 5_000;

type RunFactory = (operation: VolumeOperation, signal: AbortSignal) => OperationRun;

/** Runs on the leader. Takes every operation of one kind to its end, and cleans up after it. */
export class OperationController implements Runnable {
  readonly name: string;
  private readonly context: VolumeDataContext;
  private readonly runner: OperationRunner;
  private readonly createRun: RunFactory;
  private readonly turns = new Permits(PARALLEL_OPERATIONS_MAX);

  constructor(context: VolumeDataContext, runner: OperationRunner, createRun?: RunFactory) {
    this.name = `volume-${runner.kind}s`;
    this.context = context;
    this.runner = runner;
    this.createRun = createRun ?? ((operation, signal) => new OperationRun(context, operation, signal));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store } = this.context;
    const failed = new AbortController();
    const until = AbortSignal.any([signal, failed.signal]);
    const dirty = new DirtyKeys();
    const busy = new Map<string, Promise<void>>();
    const start = (pin: VolumePin): void => {
      const operation = this.workOf(pin);
      if (operation === undefined || busy.has(operation.id)) return;
      const work = operation.state === 'running' ? this.complete(operation, until) : this.cleanUp(operation, until);
      const settled = work
        .catch((error: unknown) => failed.abort(error))
        .then(() => {
          busy.delete(operation.id);
          for (const name of operation.volumes) dirty.mark(name);
        });
      busy.set(operation.id, settled);
    };
    const unsubscribe = store.subscribe(({ events }) => {
      for (const { kind, object } of events) if (kind === 'pin') dirty.mark(object.id);
    });
    // Operations that had a turn under the last leader get one first, because their users may be stopped.
    const isQueued = ({ operation }: VolumePin): number => Number(operation && isInPhase(operation, 'waiting')) || 0;
    for (const pin of store.view.list('pin').toSorted((a, b) => isQueued(a) - isQueued(b))) start(pin);
    while (!until.aborted) {
      for (const pin of [...dirty.take()].flatMap((name) => store.view.get('pin', name) ?? [])) start(pin);
      await dirty.wait(undefined, until);
    }
    unsubscribe();
    await Promise.all(busy.values());
    if (!signal.aborted) throw failed.signal.reason;
  }

  /** Cleaning up waits for later operations, because it may start containers. */
  private workOf({ operation, history }: VolumePin): VolumeOperation | undefined {
    const { kind } = this.runner;
    if (operation !== undefined) return kindOf(operation) === kind ? operation : undefined;
    return history?.items.find((one) => kindOf(one) === kind && one.needsCleanup);
  }

  private async complete(operation: VolumeOperation, leading: AbortSignal): Promise<void> {
    const { clock, logger, progress } = this.context;
    const { id, volumes } = operation;
    const { kind } = this.runner;
    try {
      const result = await this.perform(operation, leading);
      const run = this.createRun(operation, leading);
      if (leading.aborted || pinsOf(run.view, operation).length === 0) return;
      await run.updatePins((pin) => {
        const ended = withEndedOperation(pin, result, clock.wallTimeMs());
        return this.runner.conclude?.(ended, mustExist(ended.history?.items[0], 'the ended operation')) ?? ended;
      });
      logger[result.state === 'failed' ? 'warn' : 'info']('volume-operation-ended', { kind, volumes, ...result });
    } finally {
      progress.forget(id);
    }
  }

  private async perform(operation: VolumeOperation, leading: AbortSignal): Promise<OperationResult> {
    const run = this.createRun(operation, leading);
    const watching = watchOperation(run).then((reason) => reason && run.fail(reason));
    try {
      await this.attemptInTurn(run);
      return { state: 'succeeded', error: '', needsCleanup: !(await removeLeftovers(run, this.runner)) };
    } catch (thrown) {
      const error: unknown = run.signal.aborted ? run.signal.reason : thrown;
      if (rulesOf(run.operation).stage === 'done') return { ...unjudged(run.operation, error), needsCleanup: true };
      if (error instanceof Cancellation) return { state: 'cancelled', error: '', needsCleanup: true };
      if (!(error instanceof OperationFailure) && !leading.aborted) {
        this.context.logger.error('volume-operation-failed', { volumes: operation.volumes, error });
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
    if (!(await removeLeftovers(run, this.runner))) return this.context.clock.sleep(CLEANUP_RETRY_MS, leading);
    const pins = (): VolumePin[] => operation.volumes.flatMap((name) => run.view.get('pin', name) ?? []);
    await run
      .updatePins((pin) => withCleanedOperation(pin, operation.id), pins)
      .catch((error: unknown) => {
        if (pins().length > 0) throw error;
      });
  }
}

/** The result of an operation that has done its work on the data, and was ended while it waited for the services. */
function unjudged({ stoppedAtMs, parameters }: VolumeOperation, error: unknown): Omit<OperationResult, 'needsCleanup'> {
  const isOpen = stoppedAtMs !== undefined && parameters['judged'] === undefined && !(error instanceof Cancellation);
  const unhealthy = `It is not known whether the volume's services are healthy. ${messageOf(error)}`;
  return { state: 'succeeded', error: '', ...(isOpen && { unhealthy }) };
}
