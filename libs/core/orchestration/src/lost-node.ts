import type { Node, Service, Task } from '@skep/contracts';
import { isJob, isShuttingDown, resolveNodeDownPolicy, resolveStopGracePeriodMs } from '@skep/objects';

/** Two clocks of the cluster may differ in rate by one part in so many. */
const CLOCK_RATE_PARTS = 100;

/**
 * What a manager waits beyond a worker's own limit and the stop of its task. Covers what those leave out: wall clocks
 * of managers that differ by up to 5 s, a leader without quorum that still answers for an election's time, and an
 * engine that is slow to kill.
 */
const FENCE_MARGIN_MS = 10_000;

/** How long after its node went down a task with a limit of its own has surely stopped itself; 0 for one without. */
export function fenceHorizonMs(task: Task): number {
  const { fenceAfterMs } = task.spec;
  if (fenceAfterMs === undefined) return 0;
  const stoppedMs = fenceAfterMs + resolveStopGracePeriodMs(task.spec);
  return stoppedMs + Math.ceil((2 * stoppedMs) / CLOCK_RATE_PARTS) + FENCE_MARGIN_MS;
}

/**
 * When the tasks of a service on a node that is down are to be replaced, by the leader's wall clock; infinite for
 * never. Counted from the stored time, so that a change of leader does not restart it. With a task: not before it
 * has surely stopped.
 */
export function replacementDueAtMs(service: Service, node: Node, task?: Task): number {
  const { action, delayMs } = resolveNodeDownPolicy(service.spec);
  if (action === 'keep') return Number.POSITIVE_INFINITY;
  return node.status.sinceAtMs + Math.max(delayMs, task === undefined ? 0 : fenceHorizonMs(task));
}

export const SHUTTING_DOWN = 'its node is shutting down';

/**
 * Whether the service's tasks leave a node whose machine is shutting down, instead of waiting until it is down. A job
 * may still finish, and a service that waits for a down node also waits for this one.
 */
export function leavesAtShutdown(service: Service, node: Node): boolean {
  if (!isShuttingDown(node) || isJob(service.spec.mode)) return false;
  const { action, delayMs } = resolveNodeDownPolicy(service.spec);
  return action !== 'keep' && delayMs === 0;
}
