import type { Task } from '@skep/contracts';
import { endedByItself, isUnassigned, type ServiceContext } from '../task-condition.ts';
import type { RunSlot, RunSummary } from './run-summary.ts';

/** A running attempt is given up only after this many failures in its slot. One failure may be chance. */
const FAILURES_BEFORE_STOP = 2;

/**
 * The task that shows why an active run must give way to a scheduled one, or undefined if it may continue. It gives way
 * if all that it still does is to retry. If the spec has changed since it started, one failing slot is enough, and so
 * is having only tasks that no node can take.
 */
export function stuckTaskOf(context: ServiceContext, { run, slots }: RunSummary): Task | undefined {
  const unfinished = slots.filter(({ state }) => state.kind === 'open' || state.kind === 'busy');
  const failure = unfinished.map(lastFailureOf).find((task) => task !== undefined);
  if (run.specVersion === context.service.specVersion) return unfinished.every(keepsFailing) ? failure : undefined;
  const live = unfinished.flatMap((one) => one.live ?? []);
  return failure ?? (live.every((task) => isUnassigned(task) && task.status.error !== '') ? live[0] : undefined);
}

function lastFailureOf({ slot }: RunSlot): Task | undefined {
  return slot.tasks.find((task) => endedByItself(task) && task.status.causedByNode !== true);
}

function keepsFailing(runSlot: RunSlot): boolean {
  if (lastFailureOf(runSlot) === undefined) return false;
  const { live } = runSlot;
  return live?.status.state !== 'running' || (live.restarts?.count ?? 0) >= FAILURES_BEFORE_STOP;
}
