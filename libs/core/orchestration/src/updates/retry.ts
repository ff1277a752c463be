import type { Service, ServiceSpec, Task } from '@skep/contracts';
import { isTerminal, sameApartFromPlacement } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasFailed } from '../dependencies/completion.ts';
import { hasHoldCode } from '../hold.ts';
import { isOrderedToStop } from '../task-condition.ts';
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
 * Resumes an update that a failure has paused, if it has no old task left to replace. The service is then judged by its
 * present state: it may have recovered, or its fix may be a change to a dependent, which the pause would hold back.
 */
export function withResumedFailure(view: StoreView, service: Service, now: number): Service {
  const { id, specVersion, updateStatus } = service;
  if (updateStatus?.failureReason === undefined || hasFailed(view, service)) return service;
  const isOld = (task: Task): boolean =>
    task.specVersion !== specVersion && !isOrderedToStop(task) && !isTerminal(task.status.state);
  return view.tasksOfService(id).some(isOld) ? service : resumed(service, now);
}

/** Tries a rollback again that has failed. */
export function withResumedRollback(service: Service, now: number): Service {
  return service.updateStatus?.state === 'rollback-paused' ? resumed(service, now) : service;
}

function resumed(service: Service, now: number): Service {
  const verdict = steerUpdate(service, 'resume', now);
  return verdict.kind === 'steered' ? verdict.service : service;
}
