import { messageOf } from '@skep/base';
import type { VolumeOperation } from '@skep/contracts';
import { isInterruption, OperationFailure } from '../operation-errors.ts';
import { nodesOf, removeHelpers } from './leftovers.ts';
import { Cancellation, type OperationRun, type OperationRunner } from './operation-run.ts';

/** How long a node may be away before its operation fails, while the volume's users run and while they are stopped. */
export const NODE_AWAY_MS_MAX = 120_000;
const NODE_AWAY_WHILE_STOPPED_MS_MAX = 20_000;
/** Interruptions of one operation under one leader. */
export const INTERRUPTIONS_MAX = 5;
/** Doubles each time. Together the pauses outlast the time in which a lost node is noticed. */
const FIRST_PAUSE_MS = 1_000;
const WATCH_PERIOD_MS = 250;

/** Runs an operation until it has succeeded, and repeats it after interruptions. */
export async function attemptOperation(run: OperationRun, runner: OperationRunner): Promise<void> {
  const { clock, logger } = run.context;
  const isReady = (): boolean => runner.nodesNeeded(run.operation).every((id) => run.isReachable(id));
  for (let interruptions = 0; ; interruptions += 1) {
    // `watchOperation` limits this wait.
    await run.waitUntil(isReady, Number.POSITIVE_INFINITY, WATCH_PERIOD_MS);
    try {
      const reachable = nodesOf(run).filter((id) => run.isReachable(id));
      await Promise.all(reachable.map((id) => removeHelpers(run, id)));
      return await runner.run(run);
    } catch (error) {
      run.signal.throwIfAborted();
      if (!isInterruption(error)) throw error;
      if (interruptions === INTERRUPTIONS_MAX) {
        const problem = `The ${runner.kind} was interrupted ${interruptions + 1} times, last because`;
        throw new OperationFailure(`${problem} ${messageOf(error)}. Check the nodes, and try again.`);
      }
      logger.warn('volume-operation-interrupted', { volumes: run.operation.volumes, error });
      await clock.sleep(FIRST_PAUSE_MS * 2 ** interruptions, run.signal);
    }
  }
}

/** Resolves with the reason to end an operation early, or with undefined when the run's signal aborts. */
export async function watchOperation(run: OperationRun, runner: OperationRunner): Promise<Error | undefined> {
  const { clock, progress } = run.context;
  let completeAtMs = clock.monotonicMs();
  while (!run.signal.aborted) {
    const { operation } = run;
    if (operation.cancelRequested) return new Cancellation();
    const awayId = runner.nodesNeeded(operation).find((id) => !run.isReachable(id));
    const away = awayId === undefined ? undefined : run.view.get('node', awayId);
    const name = away?.description?.hostname || (awayId ?? '');
    progress.report(operation.id, { awaitedNode: name });
    if (awayId === undefined) completeAtMs = clock.monotonicMs();
    else if (away === undefined) return new OperationFailure(`Node ${name} has left the cluster. Choose another node.`);
    else if (clock.monotonicMs() - completeAtMs >= awayLimitMs(operation)) {
      const problem = `Node ${name} was unreachable for ${awayLimitMs(operation) / 1000} s`;
      return new OperationFailure(`${problem}. Try again when "swarmctl node ls" shows it as ready.`);
    }
    await clock.sleep(WATCH_PERIOD_MS, run.signal);
  }
  return undefined;
}

function awayLimitMs({ stopsUsers }: VolumeOperation): number {
  return stopsUsers ? NODE_AWAY_WHILE_STOPPED_MS_MAX : NODE_AWAY_MS_MAX;
}
