import { setTimeout as delay } from 'node:timers/promises';
import type { Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import { failedWith } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';
import { READ } from './listing.ts';

const POLL_MS = 200;

/**
 * `stopped` if the cluster has ended the task, and `exited` if its container has ended by itself. Undefined if it still
 * runs after `waitMs`, in which its node can report an exit, or if the managers do not answer.
 */
export async function findTaskEnd(
  { control }: Connection,
  taskId: string,
  waitMs = 0,
): Promise<'stopped' | 'exited' | undefined> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    try {
      const end = endOf((await control.getTask({ reference: taskId }, READ)).task);
      if (end !== undefined || waitedMs >= waitMs) return end;
    } catch (error) {
      return failedWith(error, 'not-found') ? 'stopped' : undefined;
    }
    await delay(POLL_MS);
  }
}

function endOf({ desiredState, status: { state } }: Task): 'stopped' | 'exited' | undefined {
  if (state === 'complete' || state === 'failed') return 'exited';
  return isTerminal(state) || compareTaskStates(desiredState, 'shutdown') >= 0 ? 'stopped' : undefined;
}
