import type { Service, Task } from '@skep/contracts';
import { isJob, isTerminal, resolveReplicas, resolveRestartPolicy, resolveUpdateConfig } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasCompleted } from './completion.ts';
import { updatedTasks } from './rolled-out.ts';
import { endedByItself } from './task-condition.ts';

/** Exits of one replica that make a release fail. One or two may be a slow dependency. */
const EARLY_EXITS_MAX = 3;

export interface ReleaseWatch {
  /** When the release began. Earlier failures are not its own. */
  readonly sinceMs: number;
  readonly nowMs: number;
  /** It fails after this long without progress. 0: never. */
  readonly timeoutMs: number;
  readonly isRollback?: boolean;
  /** False: tasks need not have outlasted their monitor period. */
  readonly monitors?: boolean;
}

export interface ReleaseVerdict {
  /** Every service runs its spec, or has completed. */
  readonly isDone: boolean;
  /** Present if the release has failed. */
  readonly error?: string;
}

/** How the services of a stack stand after a deploy, by the rules that "stack deploy" applies while it waits. */
export function judgeRelease(view: StoreView, services: readonly Service[], watch: ReleaseWatch): ReleaseVerdict {
  for (const service of services) {
    const failure = failureOf(view, service, watch);
    if (failure !== undefined) return { isDone: false, error: `Service ${nameOf(service)} failed: ${failure}` };
  }
  const pending = services.filter((service) => !isSettled(view, service, watch));
  const [first] = pending;
  if (first === undefined) return { isDone: true };
  const movedAtMs = pending.reduce((latest, one) => Math.max(latest, lastProgressMs(view, one, watch)), watch.sinceMs);
  if (watch.timeoutMs === 0 || watch.nowMs - movedAtMs < watch.timeoutMs) return { isDone: false };
  const reason = currentTasks(view, first).findLast(({ status, holdReason }) => status.error || holdReason);
  const why = reason === undefined ? '' : `: ${reason.status.error || (reason.holdReason ?? '')}`;
  return { isDone: false, error: `Service ${nameOf(first)} made no progress in time${why}` };
}

function failureOf(view: StoreView, service: Service, { sinceMs, isRollback }: ReleaseWatch): string | undefined {
  const { spec, specVersion, updateStatus: update, jobStatus } = service;
  if (spec.schedule !== undefined || hasCompleted(view, service)) return undefined;
  if (isJob(spec.mode)) {
    const run = jobStatus?.runs.find(({ iteration }) => iteration === jobStatus.iteration);
    return run?.specVersion === specVersion && run.state === 'failed' ? run.message : undefined;
  }
  if (update?.state === 'paused' || update?.state === 'rollback-paused') return update.message;
  const isOwnRollback = update?.state === 'rollback-started' || update?.state === 'rollback-completed';
  if (isOwnRollback && isRollback !== true && update.startedAtMs > sinceMs) return 'its update was rolled back';
  // The updater judges the tasks of an update in progress.
  if (update?.state === 'updating' || update?.state === 'rollback-started') return undefined;
  const exitsMax = resolveRestartPolicy(spec.task).condition === 'none' ? 1 : EARLY_EXITS_MAX;
  const exits = currentTasks(view, service).filter(
    (task) => task.meta.createdAtMs >= sinceMs && endedByItself(task) && task.status.state !== 'complete',
  );
  const bySlot = [...Map.groupBy(exits, ({ slot, nodeId }) => slot || nodeId).values()];
  return bySlot.find((tasks) => tasks.length >= exitsMax)?.at(-1)?.status.error;
}

function isSettled(view: StoreView, service: Service, { nowMs, monitors = true }: ReleaseWatch): boolean {
  const { spec, updateStatus } = service;
  if (spec.schedule !== undefined || updateStatus?.state === 'canary' || hasCompleted(view, service)) return true;
  const isUpdating = updateStatus?.state === 'updating' || updateStatus?.state === 'rollback-started';
  if (isJob(spec.mode) || (monitors && isUpdating) || isAwaited(view, service)) return false;
  const liveCount = view.tasksOfService(service.id).filter((task) => !isTerminal(task.desiredState)).length;
  const running = updatedTasks(view, service);
  const monitorMs = monitors ? resolveUpdateConfig(spec.update).monitorMs : -Infinity;
  return (
    running.length === liveCount &&
    running.length >= (resolveReplicas(spec.mode) ?? 0) &&
    running.every(({ meta, status }) => (status.runningSinceMs ?? meta.updatedAtMs) + monitorMs <= nowMs)
  );
}

/** Whether another service waits for this one to complete. Running is then not enough. */
function isAwaited(view: StoreView, service: Service): boolean {
  if (resolveRestartPolicy(service.spec.task).condition === 'any') return false;
  return view
    .list('service')
    .some(({ spec }) =>
      spec.dependsOn?.services.some((one) => one.service === nameOf(service) && one.condition === 'completed'),
    );
}

/** A job or a migration that runs may take its time. A task that only replaces one that exited is no progress. */
function lastProgressMs(view: StoreView, service: Service, { nowMs }: ReleaseWatch): number {
  const tasks = currentTasks(view, service).filter(({ status }) => !isTerminal(status.state));
  const isWorking = tasks.some(({ status }) => status.state === 'running');
  if (isWorking && (isJob(service.spec.mode) || isAwaited(view, service))) return nowMs;
  const firstAttempts = tasks.filter(({ restarts }) => restarts === undefined);
  const pulls = view.tasksOfService(service.id).filter(({ status }) => status.prepull?.done === false);
  return [...firstAttempts, ...pulls].reduce((latest, { meta }) => Math.max(latest, meta.updatedAtMs), 0);
}

function currentTasks(view: StoreView, { id, specVersion }: Service): readonly Task[] {
  return view.tasksOfService(id).filter((task) => task.specVersion === specVersion);
}

function nameOf({ spec }: Service): string {
  return spec.annotations.name;
}
