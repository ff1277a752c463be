// A migration counts as completed whatever becomes of its data, so no deploy runs it again after a restore.
import type { CompletedRun, Service, VolumePin } from '@skep/contracts';
import { deepEqual, isJob, minuteOf } from '@skep/objects';
import { completedRunsOf, hasHoldCode, includesRun, isSkipped, mayReach, oneShotServicesOf } from '@skep/orchestration';
import type { StoreView } from '@skep/store';

/** Warns, oldest first, of each one-shot service of the volumes' stack that has run since the `included` runs. */
export function migrationWarnings(
  view: StoreView,
  pins: readonly VolumePin[],
  included: readonly CompletedRun[],
): readonly string[] {
  return oneShotServicesOf(view, pins[0]?.stack)
    .filter((service) => service.retiring !== true && !isServing(view, service) && mayReach(view, service, pins))
    .flatMap((service) => {
      const last = completedRunsOf(view, service).at(-1);
      return last === undefined || includesRun(included, last) ? [] : [{ service, atMs: last.endedAtMs }];
    })
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ service, atMs }) => {
      const { name } = service.spec.annotations;
      const fact = `The data does not include the last run of ${name}, at ${minuteOf(atMs)}.`;
      if (isAboutToRun(service)) {
        return `${fact} Its next run waits for the restore. If that is called off, run "swarmctl job run ${name}".`;
      }
      const condition = rerunCondition(view, service, included);
      return `${fact} ${condition}, run "swarmctl job run ${name}" after the restore. A deploy does not run it again.`;
    });
}

/**
 * The clause that says when the user should run the service again. That would run its present version, whose work the
 * data may already have.
 */
function rerunCondition(view: StoreView, service: Service, included: readonly CompletedRun[]): string {
  const presentRuns = runsOfPresentSpec(view, service);
  const earlier = presentRuns.findLast((run) => includesRun(included, run));
  if (earlier !== undefined) {
    const time = minuteOf(earlier.endedAtMs);
    return `Its present version ran at ${time}, before that data. Only if the data lacks its work`;
  }
  const isRolledBack = service.jobStatus?.runs.at(-1)?.skipped ?? isSkipped(service);
  return isRolledBack && !deepEqual(presentRuns.at(-1), completedRunsOf(view, service).at(-1))
    ? 'It has been rolled back since. Only if the data lacks the work of its present version'
    : 'If that is a migration of this data';
}

/** Whether a service that is not running has a run pending. */
function isAboutToRun({ jobStatus, updateStatus }: Service): boolean {
  const run = jobStatus?.runs.at(-1);
  if (run === undefined) return updateStatus?.state === 'updating';
  return run.state === 'running' && hasHoldCode('dependency', run.message);
}

/** A server with the restart condition `on-failure` can have completed tasks too. */
function isServing(view: StoreView, { id, spec }: Service): boolean {
  return !isJob(spec.mode) && view.tasksOfService(id).some(({ status }) => status.state === 'running');
}

/** The completed runs whose tasks had the service's present container. */
function runsOfPresentSpec(view: StoreView, service: Service): readonly CompletedRun[] {
  const numbers = view
    .tasksOfService(service.id)
    .filter(({ spec }) => deepEqual(spec.container, service.spec.task.container))
    .map(({ jobIteration, specVersion }) => jobIteration ?? specVersion);
  return completedRunsOf(view, service).filter(({ number }) => numbers.includes(number));
}
