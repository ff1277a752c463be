// A migration is a job or a one-shot service whose completion another service waits for.
import type { Service, Task } from '@skep/contracts';
import { resolveDependencies, resolveRestartPolicy } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isOneShot } from './completion.ts';

/** The store gives the same list of services until one of them changes. */
const AWAITED_NAMES = new WeakMap<readonly Service[], ReadonlySet<string>>();

export function isAwaitedToComplete(view: StoreView, { spec }: Service): boolean {
  if (resolveRestartPolicy(spec.task).condition === 'any') return false;
  const services = view.list('service');
  let names = AWAITED_NAMES.get(services);
  if (names === undefined) {
    const dependencies = services.flatMap((one) => resolveDependencies(one.spec));
    names = new Set(dependencies.filter(({ condition }) => condition === 'completed').map(({ service }) => service));
    AWAITED_NAMES.set(services, names);
  }
  return names.has(spec.annotations.name);
}

/** A migration's task that is at work. One whose image has a health check may never get past `starting`. */
export function runningMigrationOf(view: StoreView, service: Service): Task | undefined {
  if (!isOneShot(service) || !isAwaitedToComplete(view, service)) return undefined;
  return view
    .tasksOfService(service.id)
    .find(
      ({ desiredState, status: { state } }) =>
        desiredState === 'running' && (state === 'starting' || state === 'running'),
    );
}

export const MIGRATION_STOPPED =
  'Its migration is still running, and is stopped. Check the data for changes that are half done.';
