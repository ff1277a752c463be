// Work that may not be retried fails if a drain, a reboot or a preemption cuts it off. So does work that runs once
// with retries, whose exit code does not rule out that it had finished. Other tasks just start again.
import type { ServiceSpec, Task, TaskStatus } from '@skep/contracts';
import { FINISHED_AFTER_STOP, isOneOff, isTerminal, resolveRestartPolicy } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { ChangeDraft, PlanBuilder, type ServicePlan } from '../plan.ts';
import { wasStoppedOutside } from '../slots/restart.ts';
import { DRAINED, hasBegunWork, INTERRUPTED, isUnassigned, type ServiceContext } from '../task-condition.ts';
import { NODE_DOWN } from './lost-node.ts';
import { canRerun, rerunRemedy } from './run-once.ts';

export const STOPPED_OUTSIDE = 'it was stopped outside Skep, as by a reboot or a restart of its engine';
/** Nothing tells a program that has finished from one that exits with 0 when it is told to stop. */
const PERHAPS_STOPPED =
  'it exited with 0, but a reboot, a restart of its engine or "docker stop" may have ended it before it had finished';
const MAY_BE_DONE = 'it may have done its work';
const BEFORE_DEPLOY = ' before the next deploy, which may start it again';

/**
 * Stops evicted tasks with a reason, which tells them from those that an update stops, and fails them once they have
 * ended. Undefined if there are none. The rest of the service must wait for it.
 */
export function computeInterruptions(context: ServiceContext): ServicePlan | undefined {
  const { view, service, now } = context;
  if (!context.runsOnce || isOneOff(service) || service.spec.onNodeDown?.action === 'replace') return undefined;
  const mayRetry = resolveRestartPolicy(service.spec.task).condition !== 'none';
  const why = mayRetry ? MAY_BE_DONE : 'its restart condition is none';
  const plan = new PlanBuilder();
  for (const task of context.historyAmong(view.tasksOfService(service.id))) {
    const stopReason = evictionOf(context, task);
    const cause = interruptionOf(task);
    if (stopReason !== undefined) {
      const draft = new ChangeDraft().requireService(service).requireNode(task.nodeId, context.nodeOf(task));
      plan.add(draft.stop({ ...task, stopReason }, stopReason));
    } else if (cause !== undefined && (!mayRetry || mayHaveFinished(task))) {
      const error = describeInterruption(view, task, cause, why);
      const { causedByNode: _, ...status } = task.status;
      plan.add(new ChangeDraft().requireService(service).fail({ ...task, status }, { error }, now));
    }
  }
  const built = plan.build();
  return built.changes.length === 0 ? undefined : built;
}

/**
 * Fails a job's task that exited with 0 after a stop, because it may be half done. A worker reports it as complete.
 */
export function withoutDoubtfulCompletion(view: StoreView, task: Task, status: TaskStatus): TaskStatus {
  if (status.message !== FINISHED_AFTER_STOP) return status;
  const { warning: _, ...rest } = status;
  const error = describeInterruption(view, task, PERHAPS_STOPPED, MAY_BE_DONE);
  return { ...rest, state: 'failed', message: 'ended', error };
}

function describeInterruption(view: StoreView, task: Task, cause: string, why: string): string {
  const advice = canRerun(view, task) ? `${BEFORE_DEPLOY}. ${rerunRemedy(task)}` : '';
  return `${INTERRUPTED}${cause}. It is not retried, because ${why}. Check its work${advice}`;
}

/** The error of an interrupted task, or of one with an unknown outcome, as it applies once its service is removed. */
export function withoutRerunAdvice(error: string, { annotations, task }: ServiceSpec): string {
  const remedy = rerunRemedy({ serviceName: annotations.name, spec: task });
  return error.replace(BEFORE_DEPLOY, '').replace(`. ${remedy}`, '');
}

/** A worker that has lost its engine sees a process end, but not its exit code. */
function mayHaveFinished({ status: { container } }: Task): boolean {
  return container?.exitCode === undefined || container.exitCode === 0;
}

/** Why a task that may be running must stop. A node that is down is left to the service's policy. */
function evictionOf(context: ServiceContext, task: Task): string | undefined {
  if (task.desiredState !== 'running' || isUnassigned(task) || isTerminal(task.status.state)) return undefined;
  if (context.hasLostNode(task)) return undefined;
  // A global task does not wait for a drain's deadline.
  if (task.slot === 0 && context.nodeOf(task)?.spec.availability === 'drain') return DRAINED;
  const reason = context.evictionReason(task);
  return reason === NODE_DOWN ? undefined : reason;
}

/** What has cut the task off. Undefined if it never started, or ended in another way. */
function interruptionOf(task: Task): string | undefined {
  const { state, container } = task.status;
  if (!hasBegunWork(task)) return undefined;
  if (state === 'shutdown') return task.stopReason;
  if (!wasStoppedOutside(task)) return undefined;
  if (container?.exitCode === undefined) return 'it ended while its engine was unavailable, and may not have finished';
  return container.exitCode === 0 ? PERHAPS_STOPPED : STOPPED_OUTSIDE;
}
