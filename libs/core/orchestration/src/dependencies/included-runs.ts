// Which runs of a stack's one-shot services, such as migrations, a volume's data includes. See decision 55.
import type { CompletedRun, Service, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { currentCopyOf, isJob, isOneOff, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isSuccess, NO_RUNS } from '../jobs/job-status.ts';
import { isOneShot } from './completion.ts';

export function oneShotServicesOf(view: StoreView, stack: string | undefined): readonly Service[] {
  if (stack === undefined) return [];
  return view.list('service').filter((one) => stackOfSpec(one.spec) === stack && isOneShot(one) && !isOneOff(one));
}

/** The successful runs that are still in the service's history, oldest first. */
export function completedRunsOf(view: StoreView, { id: serviceId, spec, jobStatus }: Service): readonly CompletedRun[] {
  if (isJob(spec.mode)) {
    const { formerSuccess, runs } = jobStatus ?? NO_RUNS;
    return [...(formerSuccess ? [formerSuccess] : []), ...runs.filter(isSuccess)].map(
      ({ iteration, endedAtMs = 0 }) => ({ serviceId, number: iteration, endedAtMs }),
    );
  }
  return view
    .tasksOfService(serviceId)
    .filter(({ status }) => status.state === 'complete')
    .map(({ specVersion, status }) => ({ serviceId, number: specVersion, endedAtMs: status.timestampMs }))
    .sort((a, b) => a.number - b.number || a.endedAtMs - b.endedAtMs);
}

/** The last run of each of the stack's one-shot services. Pass `untilMs` for data of which only the date is known. */
export function lastRunsOf(view: StoreView, stack: string | undefined, untilMs = Infinity): readonly CompletedRun[] {
  return oneShotServicesOf(view, stack).flatMap(
    (service) => completedRunsOf(view, service).findLast(({ endedAtMs }) => endedAtMs <= untilMs) ?? [],
  );
}

/** Whether the run is one of `lastRuns` or came before. Its time counts too, as a restored cluster reuses numbers. */
export function includesRun(lastRuns: readonly CompletedRun[], run: CompletedRun): boolean {
  const last = lastRuns.find(({ serviceId }) => serviceId === run.serviceId);
  return last !== undefined && run.number <= last.number && run.endedAtMs <= last.endedAtMs;
}

/** The last runs in the volume's present data. If that was restored, it lacks those between backup and restore. */
export function runsInVolume(view: StoreView, pin: VolumePin): readonly CompletedRun[] {
  const restore = currentCopyOf(pin)?.gaps && pin.lastRestore?.runs;
  return lastRunsOf(view, pin.stack).flatMap((run) =>
    restore !== undefined && includesRun(restore.completed, run)
      ? restore.restored.filter(({ serviceId }) => serviceId === run.serviceId)
      : [run],
  );
}

/** The last runs of `stack` in a backup. One from another cluster or stack has records of other services. */
export function runsInBackup(
  view: StoreView,
  stack: string | undefined,
  snapshot: VolumeSnapshot,
): readonly CompletedRun[] {
  const isOwn = snapshot.clusterId === view.cluster()?.id && snapshot.stack === stack;
  return isOwn && snapshot.runs !== undefined ? snapshot.runs.items : lastRunsOf(view, stack, snapshot.takenAtMs);
}
