import type { RemoveServiceRequest, RemoveServiceResponse, Service } from '@skep/contracts';
import { isExclusiveRun, runsOnce, stackOfSpec } from '@skep/objects';
import { isAtWork } from '@skep/orchestration';
import { type StoreView, updateOf } from '@skep/store';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { resolveService } from '../../../state/references.ts';
import type { WritePlan } from '../base/store-access.ts';
import { waitsFor } from './sharing-decisions.ts';

/** Removes the service, or marks it as retiring. The orchestrator stops and removes a removed service's tasks. */
export function planRemoval(
  view: StoreView,
  { reference, retire }: RemoveServiceRequest,
): WritePlan<RemoveServiceResponse> {
  const service = resolveService(view, reference);
  const { id } = service;
  if (retire !== true || !mayRetire(view, service) || isAwaited(view, service)) {
    const removal = { preconditions: [], actions: [{ action: 'remove', kind: 'service', id }] } as const;
    // The server that waits for such a run goes on waiting only for a task that has been told to stop.
    const tasks = isExclusiveRun(service) ? view.tasksOfService(id) : [];
    const change = joinChanges([
      removal,
      ...tasks.map((task) => updateOf('task', { ...task, desiredState: 'remove' })),
    ]);
    return { kind: 'change', change, result: () => ({ serviceId: id }) };
  }
  return {
    kind: 'change',
    change: updateOf('service', { ...service, retiring: true }),
    result: () => ({ serviceId: id, retiring: true }),
  };
}

/**
 * Whether a pruned service may keep running until the deploy succeeds. Not if it has never started, since it must not
 * start now, nor if it is run-once work in progress, which may have been renamed.
 */
function mayRetire(view: StoreView, service: Service): boolean {
  if (runsOnce(service, view.list('service')) && isAtWork(view, service)) return false;
  const [newest] = revisionsOf(view, stackOfSpec(service.spec) ?? '');
  const hasStarted = view
    .tasksOfService(service.id)
    .some(
      ({ status }) =>
        status.runningSinceMs !== undefined || ['starting', 'running', 'failed', 'complete'].includes(status.state),
    );
  return newest?.state === 'applying' && hasStarted;
}

/** Whether a service of its stack waits for its volume, so that the release cannot succeed while it runs. */
function isAwaited(view: StoreView, service: Service): boolean {
  const stack = stackOfSpec(service.spec);
  return view
    .list('service')
    .some((other) => other.id !== service.id && stackOfSpec(other.spec) === stack && waitsFor(other, service));
}

export function withoutRetirement({ retiring: _, ...service }: Service): Service {
  return service;
}
