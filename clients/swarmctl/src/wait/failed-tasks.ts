import type { Task } from '@skep/contracts';
import { isTerminal, resolveRestartPolicy } from '@skep/objects';
import { type ServiceSnapshot, slotKey } from '../output/convergence.ts';
import { exhaustedSlots } from '../output/why-service.ts';

/** Why a task of the current spec has ended and gets no successor. Undefined if there is no such task. */
export function describeGivenUp({ service, tasks }: ServiceSnapshot): string | undefined {
  const live = new Set(
    tasks.filter(({ desiredState, status }) => !isTerminal(desiredState) && !isTerminal(status.state)).map(slotKey),
  );
  const newest = new Map(oldestFirst(tasks).map((task) => [slotKey(task), task]));
  const last = [...newest.values()].filter(
    (task) => task.specVersion === service.specVersion && task.desiredState !== 'remove' && !live.has(slotKey(task)),
  );
  const [exhausted] = exhaustedSlots(last);
  if (exhausted !== undefined) return `task ${exhausted.id} has used up its restart attempts`;
  if (resolveRestartPolicy(service.spec.task).condition !== 'none') return undefined;
  const failed = last.find(
    ({ status }) => status.state === 'failed' || (status.state === 'rejected' && status.causedByNode !== true),
  );
  return failed && `task ${failed.id} failed, and its restart condition is none`;
}

/** The task whose log best explains a failure: the latest that failed or exited, or else one still starting. */
export function findSuspect(tasks: readonly Task[]): Task | undefined {
  const ordered = oldestFirst(tasks);
  const latest = (state: Task['status']['state']) => ordered.findLast(({ status }) => status.state === state);
  const hasSuccessor = (task: Task): boolean => tasks.some(({ replacesTaskId }) => replacesTaskId === task.id);
  const restarted = ordered.findLast((task) => task.status.state === 'complete' && hasSuccessor(task));
  return latest('failed') ?? restarted ?? latest('starting');
}

function oldestFirst(tasks: readonly Task[]): readonly Task[] {
  return tasks.toSorted((a, b) => a.meta.createdAtMs - b.meta.createdAtMs);
}
