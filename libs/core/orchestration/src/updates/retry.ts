import type { Service, ServiceSpec } from '@skep/contracts';
import { sameApartFromPlacement } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasFailed } from '../dependencies/completion.ts';
import { hasHoldCode } from '../hold.ts';
import { isUp } from '../task-condition.ts';
import { isFront } from '../verdicts/backends.ts';
import { withSpec } from './service-versions.ts';
import { steerUpdate } from './steering.ts';

/** The spec with a forced update, if the service has failed and the spec would not run it again by itself. */
export function withRetry(view: StoreView, service: Service, spec: ServiceSpec): ServiceSpec {
  if (!sameApartFromPlacement(service.spec.task, spec.task) || !hasFailed(view, service)) return spec;
  return forced(spec);
}

/** The one-shot service with a forced update. It keeps its image, and a deploy keeps the count of forced updates. */
export function withRerun(service: Service, now: number): Service {
  const rerun = withSpec(service, forced(service.spec), { now });
  return { ...rerun, requestedSpecVersion: rerun.specVersion };
}

export function forced(spec: ServiceSpec): ServiceSpec {
  return { ...spec, task: { ...spec.task, forceUpdate: spec.task.forceUpdate + 1 } };
}

/** Resumes an update that missed its progress deadline only because it waited for a dependency. */
export function withResumedWait(service: Service, now: number): Service {
  return isPausedByWait(service) ? resumed(service, now) : service;
}

export function isPausedByWait({ updateStatus: status }: Service): boolean {
  return status?.state === 'paused' && hasHoldCode('dependency', status.holdReason);
}

/**
 * Resumes a backend's update that its front's errors have paused, unless that would replace a task that still serves.
 * The fix may be a change to a dependent, which the pause would hold back.
 */
export function withResumedBackend(view: StoreView, service: Service, now: number): Service {
  const { id, specVersion, updateStatus: status } = service;
  if (status?.state !== 'paused' || status.failedPaths === undefined || isFront(service)) return service;
  const hasOldTasks = view.tasksOfService(id).some((task) => task.specVersion !== specVersion && isUp(view, task));
  return hasOldTasks ? service : resumed(service, now);
}

/** Tries a rollback again that has failed. */
export function withResumedRollback(service: Service, now: number): Service {
  return service.updateStatus?.state === 'rollback-paused' ? resumed(service, now) : service;
}

function resumed(service: Service, now: number): Service {
  const verdict = steerUpdate(service, 'resume', now);
  return verdict.kind === 'steered' ? verdict.service : service;
}
