// A migration is a job or a one-shot service whose completion another service waits for.
import type { Service, Task } from '@skep/contracts';
import { isMigration } from '@skep/objects';
import type { StoreView } from '@skep/store';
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

export const MIGRATION_STOPPED =
  'Its migration is still running, and is stopped. Check the data for changes that are half done.';
