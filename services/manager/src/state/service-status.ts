import type { Node, Service, ServiceStatus, Task } from '@skep/contracts';
import { hasStoppedWorker, isJob, resolveReplicas, runsOnce } from '@skep/objects';
import {
  completedReplicas,
  failedNodeCount,
  hasCompleted,
  isUp,
  jobProgress,
  nextRunAtMs,
  updatedTasks,
} from '@skep/orchestration';
import type { StoreView } from '@skep/store';

/** How much of a service, or of a job's latest run, is there. `nowMs` is for when a job runs next. */
export function serviceStatus(view: StoreView, service: Service, nowMs: number): ServiceStatus {
  const unknownTasks = unknownTasksOf(view, service).length;
  const counts = {
    ...taskCounts(view, service),
    ...(unknownTasks > 0 && { unknownTasks }),
    ...(runsOnce(service, view.list('service')) && { runsOnce: true }),
  };
  const completed = hasCompleted(view, service);
  if (!isJob(service.spec.mode)) {
    if (completed) {
      const completedTasks = completedReplicas(view, service);
      return { ...counts, desiredTasks: completedTasks, completedTasks, completed };
    }
    const state = service.updateStatus?.state ?? 'completed';
    const isFinished = state === 'completed' || state === 'rollback-completed';
    return isFinished ? counts : { ...counts, updatedTasks: updatedTasks(view, service).length };
  }
  const nextAtMs = nextRunAtMs(service, nowMs);
  return {
    ...counts,
    ...jobProgress(view, service, nowMs),
    ...(completed ? { completed } : {}),
    ...(nextAtMs === undefined ? {} : { nextRunAtMs: nextAtMs }),
  };
}

/** The tasks that ran when their node's worker was stopped. Nobody has watched them since. */
export function unknownTasksOf(view: StoreView, service: Service): readonly Task[] {
  const nodes = view.list('node');
  const ids = STOPPED_IDS.get(nodes) ?? new Set(nodes.filter(hasStoppedWorker).map(({ id }) => id));
  STOPPED_IDS.set(nodes, ids);
  return ids.size === 0
    ? []
    : view.tasksOfService(service.id).filter((task) => ids.has(task.nodeId) && isUp(view, task));
}

interface Counts {
  readonly desired: number;
  readonly running: number;
  /** The down nodes that were taken into account. */
  readonly downKey: string;
}

/** The store gives the same list of a service's tasks, and of the nodes, until one of them changes. */
const COUNTS = new WeakMap<readonly Task[], Counts>();
const DOWN_KEYS = new WeakMap<readonly Node[], string>();
const STOPPED_IDS = new WeakMap<readonly Node[], ReadonlySet<string>>();

/**
 * Tasks that are to run and do, on a node that is not down. A global service wants as many as the orchestrator found
 * nodes for, including those on which it has failed for good.
 */
export function taskCounts(view: StoreView, service: Service): ServiceStatus {
  const tasks = view.tasksOfService(service.id);
  const downKey = downKeyOf(view.list('node'));
  let counts = COUNTS.get(tasks);
  if (counts?.downKey !== downKey) {
    const desired = tasks.filter((task) => task.desiredState === 'running');
    // Stranded tasks count as desired only if there are no others.
    const desiredCount = desired.filter(({ stranded }) => stranded !== true).length || desired.length;
    counts = { desired: desiredCount, running: desired.filter((task) => isUp(view, task)).length, downKey };
    COUNTS.set(tasks, counts);
  }
  return {
    serviceId: service.id,
    runningTasks: counts.running,
    desiredTasks: resolveReplicas(service.spec.mode) ?? counts.desired + failedNodeCount(view, service),
  };
}

function downKeyOf(nodes: readonly Node[]): string {
  const key = DOWN_KEYS.get(nodes) ?? nodes.flatMap(({ id, status }) => (status.state === 'down' ? id : [])).join();
  DOWN_KEYS.set(nodes, key);
  return key;
}
