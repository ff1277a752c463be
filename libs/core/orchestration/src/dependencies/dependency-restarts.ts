// `depends_on.restart`: a service whose tasks are older than a change of its dependency gets a forced update. That
// update waits for the dependency's condition like any other.
import type { Service, ServiceSpec } from '@skep/contracts';
import { formerVersions, isJob, resolveDependencies, sameApartFromPlacement } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Timeline } from '../time-repair/timeline.ts';
import { forced } from '../updates/retry.ts';
import { historyOf } from '../updates/service-versions.ts';
import { isSkipped, ServiceContext } from '../task-condition.ts';

/** `spec` with a forced update if one is due, and if the spec would not replace the service's tasks by itself. */
export function withDueRestart(
  view: StoreView,
  service: Service,
  spec: ServiceSpec,
  now: number,
  timeline?: Timeline,
): ServiceSpec {
  const isDue = resolveDependencies(spec).some(({ service: name, restart }) => {
    const other = restart && view.byName('service', name);
    if (other === undefined || isSkipped(other)) return false;
    const change = lastChangeOf(other);
    // A change that is dated in the future would stay newer than every restart, and so cause them endlessly.
    return change.isKnown && change.atMs <= now && change.atMs > lastChangeOf(service).atMs;
  });
  return isDue &&
    sameApartFromPlacement(service.spec.task, spec.task) &&
    mayRestart(new ServiceContext(view, service, now, () => '', { timeline }))
    ? forced(spec)
    : spec;
}

/**
 * When the service's task spec last changed. If the history shows no change, `isKnown` is false and the time is that of
 * its oldest version.
 */
function lastChangeOf(service: Service): { readonly atMs: number; readonly isKnown: boolean } {
  let atMs = historyOf(service).sinceAtMs;
  for (const { spec, sinceAtMs } of formerVersions(service)) {
    if (!sameApartFromPlacement(spec.task, service.spec.task)) return { atMs, isKnown: true };
    atMs = sinceAtMs;
  }
  return { atMs, isKnown: false };
}

/** Work that runs once is not repeated, and an update that is under way or halted is not disturbed. */
function mayRestart(context: ServiceContext): boolean {
  const { view, service } = context;
  const state = service.updateStatus?.state ?? 'completed';
  if (isJob(service.spec.mode) || (state !== 'completed' && state !== 'rollback-completed')) return false;
  const isRunning = view.tasksOfService(service.id).some(({ status }) => status.state === 'running');
  return isRunning && service.retiring !== true && !context.runsOnce;
}
