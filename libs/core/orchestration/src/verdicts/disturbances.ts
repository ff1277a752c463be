// What else in the cluster can make a service answer with errors. Few files declare every dependency, so any service
// on one of its networks counts as one.
import type { Service, VolumeOperation } from '@skep/contracts';
import { isJob, isOneOff, resolveDependencies } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasCompleted } from '../dependencies/completion.ts';
import { isAwaitedToComplete } from '../dependencies/migrations.ts';
import { servingSinceMs } from '../serving.ts';
import { isOrderedToStop, isRunning } from '../task-condition.ts';
import { pinsOf } from '../volumes/pinned-volumes.ts';
import { keepsData } from './backends.ts';
import { changedAtMs, latest } from './census.ts';

/** How long a task that has just started may answer with errors, or cause them. */
export const WARM_UP_MS = 5_000;
/** The same for one with data: a database without a health check counts as running while it replays its log. */
export const RECOVERY_MS = 30_000;

export interface Horizons {
  /** The old version has answered well since then, so an earlier loss or restore explains nothing. */
  readonly survivedMs: number;
  /** A migration or a neighbour's new spec since this time still explains errors: only the new version may need it. */
  readonly recentMs: number;
}

/** Until when something other than the service's version may explain its errors. Infinity while that lasts. */
export function disturbedUntilMs(
  view: StoreView,
  service: Service,
  horizons: Horizons,
  ignored: readonly Service[] = [],
): number {
  const { survivedMs } = horizons;
  const others = neighboursOf(view, service).filter((one) => !ignored.includes(one));
  const tasks = [service, ...others].flatMap(({ id }) => view.tasksOfService(id));
  const pins = [...new Set(tasks.flatMap((task) => pinsOf(view, task)))];
  const operations = pins.flatMap(({ operation, history }) => [operation ?? [], history?.items ?? []].flat());
  const nodes = tasks.flatMap(({ status, nodeId }) => (status.state === 'running' && view.get('node', nodeId)) || []);
  return Math.max(
    latest(others, (other) => absentUntilMs(view, other, horizons)),
    latest(operations, (operation) => heldUntilMs(operation, survivedMs)),
    latest(nodes, ({ status: { state, sinceAtMs = 0 } }) =>
      state !== 'ready' && sinceAtMs >= survivedMs ? Infinity : sinceAtMs + WARM_UP_MS,
    ),
  );
}

function neighboursOf(view: StoreView, { id, spec }: Service): readonly Service[] {
  const networks = new Set(spec.task.networks.map(({ target }) => target));
  const declared = new Set(resolveDependencies(spec).map(({ service }) => service));
  const isNear = ({ spec: { annotations, task } }: Service): boolean =>
    declared.has(annotations.name) || task.networks.some(({ target }) => networks.has(target));
  return view.list('service').filter((one) => one.id !== id && isNear(one) && !one.spec.schedule && !isOneOff(one));
}

function absentUntilMs(view: StoreView, other: Service, { survivedMs, recentMs }: Horizons): number {
  const tasks = view.tasksOfService(other.id);
  const lastChangeMs = latest(tasks, changedAtMs);
  if (hasCompleted(view, other)) return lastChangeMs + WARM_UP_MS;
  const hasData = keepsData(view, other);
  const running = tasks.filter(isRunning).map(servingSinceMs);
  const isMigrating = isJob(other.spec.mode) || isAwaitedToComplete(view, other);
  // Any replica of a database may be its primary. Of another service, one is enough.
  const isShort = hasData && tasks.some((task) => !isRunning(task) && !isOrderedToStop(task));
  if (isMigrating || isShort || running.length === 0) {
    return lastChangeMs >= (isMigrating ? recentMs : survivedMs) || other.meta.updatedAtMs >= recentMs ? Infinity : 0;
  }
  if (!hasData) return running.reduce((a, b) => Math.min(a, b)) + WARM_UP_MS;
  return latest(running, (startMs) => startMs + RECOVERY_MS);
}

function heldUntilMs({ kind, endedAtMs, stoppedAtMs, resumedAtMs }: VolumeOperation, sinceMs: number): number {
  const endMs = endedAtMs || Infinity;
  // The old version's answers say nothing about the restored data.
  if (kind === 'restore' && endMs >= sinceMs) return Infinity;
  return stoppedAtMs === undefined ? 0 : (resumedAtMs ?? endMs) + WARM_UP_MS;
}
