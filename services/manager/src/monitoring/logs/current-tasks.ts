import type { Task } from '@skep/contracts';
import { isTerminal, positionOfTask, sameTaskSpec } from '@skep/objects';
import { hasLog } from './log-selection.ts';

/** For this long after a crash, the task that runs may be just the next round of a crash loop. */
const CRASH_SHOWN_MS = 10 * 60_000;

/**
 * Those of a service's tasks whose logs tell how it is doing now: all that have not ended, and the last ended one of
 * each slot that runs nothing or has just crashed.
 */
export function currentTasks(tasks: readonly Task[], nowMs: number): readonly Task[] {
  return [...Map.groupBy(tasks, ({ slot, nodeId }) => slot || nodeId).values()].flatMap((ofSlot) => {
    const { live = [], ended = [] } = Object.groupBy(ofSlot, ({ status }) =>
      isTerminal(status.state) ? 'ended' : 'live',
    );
    const last = ended
      .filter(hasLog)
      .sort((a, b) => positionOfTask(a) - positionOfTask(b))
      .at(-1);
    if (last === undefined) return live;
    const hasJustCrashed = last.status.state !== 'shutdown' && nowMs - last.status.timestampMs < CRASH_SHOWN_MS;
    const isReplaced = live.some((next) => hasLog(next) && !(hasJustCrashed && sameTaskSpec(last.spec, next.spec)));
    return isReplaced ? live : [last, ...live];
  });
}
