// Code shared by the failure cases of work that runs once.
import type { Task } from '@skep/contracts';
import { isAttachedRun, isOneOffContainer, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** How long work that runs once waits for its node. Long enough for a reboot. */
export const OUTCOME_WAIT_MS = 5 * 60_000;

/** False for a one-off command, whose service is gone by the time that anybody could use "job run". */
export function canRerun(view: StoreView, { serviceId, spec }: Task): boolean {
  const service = view.get('service', serviceId);
  return !isOneOffContainer(spec.container) && !(service !== undefined && isAttachedRun(service));
}

/** How to repeat the work. It mentions rollbacks, because the error stays with the task even after one. */
export function rerunRemedy({ serviceName, spec }: Pick<Task, 'serviceName' | 'spec'>): string {
  const afterRollback = STACK_LABEL in spec.container.labels ? ', which after a rollback runs the earlier version' : '';
  return `To repeat it, run "swarmctl job run ${serviceName}"${afterRollback}`;
}
