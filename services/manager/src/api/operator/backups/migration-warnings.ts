// A migration counts as completed whatever becomes of its data, so no deploy runs it again after a restore.
import type { DataGap, Service, VolumePin } from '@skep/contracts';
import { deepEqual, isJob, isOneOff, minuteOf, stackOfSpec } from '@skep/objects';
import { dependenciesOf, isOneShot } from '@skep/orchestration';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

/** For the one-shot services of the volumes' stack that ran after `dataAtMs` or in one of the gaps, in their order. */
export function migrationWarnings(
  view: StoreView,
  pins: readonly VolumePin[],
  dataAtMs: number,
  gaps: readonly DataGap[] = [],
): readonly string[] {
  const users = new Set(pins.flatMap(({ id }) => servicesMounting(view, id)).map(({ service }) => service.id));
  const stacks = new Set<string | undefined>(pins.flatMap(({ stack }) => stack ?? []));
  const isMissed = (atMs: number): boolean =>
    atMs > dataAtMs || gaps.some(({ fromMs, untilMs }) => fromMs < atMs && atMs < untilMs);
  return view
    .list('service')
    .filter((service) => users.size > 0 && stacks.has(stackOfSpec(service.spec)) && isOneShot(service))
    .filter((service) => service.retiring !== true && !isOneOff(service) && mayReach(view, service, users))
    .map((service) => ({ service, name: service.spec.annotations.name, atMs: completedAtMs(view, service) }))
    .filter(({ atMs }) => isMissed(atMs))
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ service, name, atMs }) => {
      const fact = `The data is older than the last run of ${name}, at ${minuteOf(atMs)}.`;
      const earlierAtMs = runsOfPresentSpec(view, service).find((one) => !isMissed(one));
      const condition =
        earlierAtMs === undefined
          ? 'If that is a migration of this data'
          : `The same version also ran at ${minuteOf(earlierAtMs)}, before that data. Only if the data lacks its work`;
      return `${fact} ${condition}, run "swarmctl job run ${name}" after the restore. A deploy does not run it again.`;
    });
}

/** Whether it is one of the users or depends on one. Without any dependency, it may use whichever service. */
function mayReach(view: StoreView, service: Service, users: ReadonlySet<string>): boolean {
  const dependencies = dependenciesOf(view, service);
  return dependencies.length === 0 || [service, ...dependencies].some(({ id }) => users.has(id));
}

/** 0 if it has never completed, or is a server that runs now. */
function completedAtMs(view: StoreView, { id, spec, jobStatus }: Service): number {
  if (isJob(spec.mode)) {
    return jobStatus?.runs.findLast(({ state, skipped }) => state === 'succeeded' && skipped !== true)?.endedAtMs ?? 0;
  }
  const statuses = view.tasksOfService(id).map(({ status }) => status);
  if (statuses.some(({ state }) => state === 'running')) return 0;
  return Math.max(0, ...statuses.filter(({ state }) => state === 'complete').map(({ timestampMs }) => timestampMs));
}

/** When tasks with the service's present container completed. */
function runsOfPresentSpec(view: StoreView, { id, spec }: Service): readonly number[] {
  return view
    .tasksOfService(id)
    .filter((task) => task.status.state === 'complete' && deepEqual(task.spec.container, spec.task.container))
    .map(({ status }) => status.timestampMs);
}
