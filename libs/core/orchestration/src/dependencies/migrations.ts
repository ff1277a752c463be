// A migration is a job or a one-shot service whose completion another service waits for.
import type { Service, Task } from '@skep/contracts';
import { hostnameIn, isMigration, runsOnce, sameTaskSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { compareNewestFirst, isOnDownNode } from '../task-condition.ts';
import { isOneShot } from './completion.ts';

export function isAwaitedToComplete(view: StoreView, service: Service): boolean {
  return isOneShot(service) && isMigration(service, view.list('service'));
}

export function runningMigrationOf(view: StoreView, service: Service): Task | undefined {
  return isAwaitedToComplete(view, service) ? runningTaskOf(view, service) : undefined;
}

/** The newest task at work. `starting` counts, since a task whose image has a health check may stay in that state. */
export function runningTaskOf(view: StoreView, { id }: Service): Task | undefined {
  const isAtWork = ({ desiredState, status: { state } }: Task): boolean =>
    desiredState === 'running' && (state === 'starting' || state === 'running');
  return view.tasksOfService(id).filter(isAtWork).sort(compareNewestFirst)[0];
}

/** Whether writing `after` cuts off a task of work that runs once. */
export function stopsRun(view: StoreView, after: Service): boolean {
  const run = after.spec.schedule === undefined ? runningTaskOf(view, after) : undefined;
  return run !== undefined && runsOnce(after, view.list('service')) && !sameTaskSpec(run.spec, after.spec.task);
}

/** The warning for a change that replaces the service's tasks. Undefined unless it is a running migration. */
export function stoppedMigrationWarning(view: StoreView, service: Service): string | undefined {
  const task = runningMigrationOf(view, service);
  if (task === undefined) return undefined;
  const fate = isOnDownNode(view, task)
    ? `may still be running on node ${hostnameIn(view, task.nodeId)}, which is down, so it cannot be stopped`
    : 'is still running, and is stopped';
  return `Its migration ${fate}. Check the data for changes that are half done.`;
}
