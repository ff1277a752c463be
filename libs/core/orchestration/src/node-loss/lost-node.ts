import type { Node, Service, Task } from '@skep/contracts';
import { isJob, isShuttingDown, resolveNodeDownPolicy, resolveStopGracePeriodMs } from '@skep/objects';

/** The rates of two clocks in the cluster may differ by one part in this many. */
const CLOCK_RATE_PARTS = 100;

/**
 * A safety margin on top of the fence timeout and the stop grace period. It covers managers' wall clocks that differ by
 * up to 5 s, a leader without quorum that keeps answering for one election timeout, and an engine that is slow to kill
 * a container.
 */
const FENCE_MARGIN_MS = 10_000;

/** How long after its node was marked down a task is certain to have been fenced. 0 for a task without fencing. */
export function fenceHorizonMs(task: Task): number {
  const { fenceAfterMs } = task.spec;
  if (fenceAfterMs === undefined) return 0;
  const stoppedMs = fenceAfterMs + resolveStopGracePeriodMs(task.spec);
  return stoppedMs + Math.ceil((2 * stoppedMs) / CLOCK_RATE_PARTS) + FENCE_MARGIN_MS;
}

/**
 * How long after a node was marked down a service's tasks there are to be replaced. Infinity means never. If `task` is
 * given, it is long enough for that task to be certain to have been fenced.
 */
export function replacementDelayMs(service: Service, node: Node, task?: Task): number {
  const { action, delayMs } = resolveNodeDownPolicy(service.spec);
  if (action === 'keep') return Number.POSITIVE_INFINITY;
  return Math.max(delayMs, node.status.evictionDelayMs ?? 0, task === undefined ? 0 : fenceHorizonMs(task));
}

export const NODE_DOWN = 'its node is down';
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
