// Tells work that must not run twice, such as a migration, from a server. If the spec fits both, the behaviour of the
// service's tasks decides.
import type { Service, Task } from '@skep/contracts';
import {
  isAttachedRun,
  isOneOffContainer,
  isServer,
  isSingleRun,
  isTerminal,
  mayBeServer,
  resolveReplicas,
  STACK_LABEL,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasUnknownOutcome } from '../hold.ts';

/** How long work that runs once waits for its node. Long enough for a reboot. */
export const OUTCOME_WAIT_MS = 5 * 60_000;
/** A task that has run this long is taken for a server's. */
const SERVER_AFTER_MS = 10 * 60_000;

/** Whether a task must not be replaced while it may still run. For services that are not restarted after a success. */
export function mustRunOnce(view: StoreView, service: Service, now: number): boolean {
  const tasks = view.tasksOfService(service.id);
  const hasCompleted = (): boolean => tasks.some(({ status }) => status.state === 'complete');
  const hasLasted = (): boolean => tasks.some((task) => knownRunTimeMs(view, task, now) >= SERVER_AFTER_MS);
  const listens = tasks.map(({ status }) => status.observations?.listens);
  // A service that listens on no port cannot be a server, so its dependents must be waiting for its work.
  const servesNobody = listens.includes(false) && !listens.includes(true);
  const isDependency = mayBeServer(service, view.list('service'));
  if (isSingleRun(view, service)) return !isDependency || servesNobody || hasCompleted() || !hasLasted();
  const isCandidate = resolveReplicas(service.spec.mode) === 1 && !isServer(view, service);
  if (!isCandidate || hasLasted()) return false;
  // It may also be a queue worker or a slow server, and it allows retries. So it is replaced when the wait is over.
  return hasCompleted() || (isDependency && servesNobody && !tasks.some((task) => isOverdue(view, task, now)));
}

/** False for a one-off command, whose service is gone by the time that anybody could use "job run". */
export function canRerun(view: StoreView, { serviceId, spec }: Task): boolean {
  const service = view.get('service', serviceId);
  return !isOneOffContainer(spec.container) && !(service !== undefined && isAttachedRun(service));
}

/** The error stays with the task, and after a rollback "job run" would run the earlier version. */
export function rerunRemedy({ serviceName, spec }: Pick<Task, 'serviceName' | 'spec'>): string {
  const afterRollback = STACK_LABEL in spec.container.labels ? ', which after a rollback runs the earlier version' : '';
  return `To repeat it, run "swarmctl job run ${serviceName}"${afterRollback}`;
}

function isOverdue(view: StoreView, { nodeId, status }: Task, now: number): boolean {
  if (nodeId === '' || isTerminal(status.state)) return false;
  const node = view.get('node', nodeId);
  return node === undefined || (node.status.state === 'down' && node.status.sinceAtMs + OUTCOME_WAIT_MS <= now);
}

/** How long the task is known to have run. The time since its node went down does not count. */
function knownRunTimeMs(view: StoreView, task: Task, now: number): number {
  const { state, runningSinceMs, timestampMs, appliedAtMs = timestampMs } = task.status;
  if (runningSinceMs === undefined || hasUnknownOutcome(task)) return 0;
  if (isTerminal(state)) return appliedAtMs - runningSinceMs;
  const node = view.get('node', task.nodeId);
  if (node === undefined) return task.meta.updatedAtMs - runningSinceMs;
  return (node.status.state === 'down' ? node.status.sinceAtMs : now) - runningSinceMs;
}
