// A migration is a job or a one-shot service whose completion another service waits for.
import type { Service, Task } from '@skep/contracts';
import { hostnameIn, isMigration } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isOnDownNode } from '../task-condition.ts';
import { isOneShot } from './completion.ts';

export function isAwaitedToComplete(view: StoreView, service: Service): boolean {
  return isOneShot(service) && isMigration(service, view.list('service'));
}

/**
 * A migration's running task. `starting` counts, since a task whose image has a health check may stay in that state.
 */
export function runningMigrationOf(view: StoreView, service: Service): Task | undefined {
  if (!isAwaitedToComplete(view, service)) return undefined;
  return view
    .tasksOfService(service.id)
    .find(
      ({ desiredState, status: { state } }) =>
        desiredState === 'running' && (state === 'starting' || state === 'running'),
    );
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
