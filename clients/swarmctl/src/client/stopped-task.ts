import type { Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import { wasInterrupted, wasStoppedOutside } from '@skep/orchestration';
import { failedWith } from '../cli/cli-error.ts';
import { repeat } from '../cli/repeat.ts';
import type { Connection } from './connection.ts';
import { READ } from './listing.ts';

const POLL_MS = 200;

/**
 * `stopped` if the cluster or the engine has ended the task, and `exited` if its container has ended by itself.
 * Undefined if it still runs after `waitMs`, in which its node can report an exit, or if the managers do not answer.
 */
export async function findTaskEnd(
  { control }: Connection,
  taskId: string,
  waitMs = 0,
): Promise<'stopped' | 'exited' | undefined> {
  try {
    const task = await repeat({ pauseMs: POLL_MS, timeoutMs: waitMs }, async (isLate) => {
      const answer = await control.getTask({ reference: taskId }, READ);
      return endOf(answer.task) !== undefined || isLate() ? answer.task : undefined;
    });
    return endOf(task);
  } catch (error) {
    return failedWith(error, 'not-found') ? 'stopped' : undefined;
  }
}

function endOf(task: Task): 'stopped' | 'exited' | undefined {
  const { desiredState } = task;
  const { state, container } = task.status;
  if (container?.exitCode !== undefined && (wasInterrupted(task) || wasStoppedOutside(task))) return 'stopped';
  if (state === 'complete' || state === 'failed') return 'exited';
  return isTerminal(state) || compareTaskStates(desiredState, 'shutdown') >= 0 ? 'stopped' : undefined;
}
