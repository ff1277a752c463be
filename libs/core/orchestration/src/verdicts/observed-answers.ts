// Sorts the proxies' reports into those of an update's old version and those of its new one. A routed service's own
// answers are sorted by task. A front's answers do not say which backend task gave them, so they are sorted by time.
import type { Service, Task } from '@skep/contracts';
import { attemptStartedAtMs, DEFAULT_MAX_ERROR_RATIO, formerVersions } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { dependenciesOf } from '../dependencies/dependency.ts';
import { servingSinceMs } from '../serving.ts';
import { isUp } from '../task-condition.ts';
import type { Timeline } from '../time-repair/timeline.ts';
import type { Chain } from './backends.ts';
import { concurrentWith, firstTaskAtMs, replacedCanariesOf } from './baselines.ts';
import { changedAtMs, latest } from './census.ts';
import { type AnswerSample, latestOf, mostlyFail } from './compare-answers.ts';
import { disturbedUntilMs, type Horizons, RECOVERY_MS } from './disturbances.ts';
import { type FailedPath, isNotReady } from './failure-shares.ts';
import { isUpdating } from './find-wait.ts';

/** What the proxies have reported to the leader. */
export interface AnswerSource {
  /** The scale of the answers' times. Convert stored times to it before comparing them. */
  readonly timeline: Timeline;
  /** Those of the last minutes, in any order. */
  answersOf(serviceId: string): readonly AnswerSample[];
  /** Older ones that open updates still need. See `listBaselines`. */
  baselineOf(serviceId: string): readonly AnswerSample[];
  failedPathsOf(serviceId: string, specVersion: number): readonly FailedPath[];
}

export interface Observation {
  /** The answers of all versions, and those of the old one. Oldest first. */
  readonly samples: readonly AnswerSample[];
  readonly old: readonly AnswerSample[];
  readonly oldFailures: readonly FailedPath[];
  /** Until when the old version is known to have got requests. */
  readonly replacedAtMs: number;
  readonly newTasks: readonly Task[];
  readonly newFailures: readonly FailedPath[];
  /** Since when the samples with each task ID are the new version's. */
  readonly startsMs: ReadonlyMap<string, number>;
  /** Among how many task IDs, old or new, the requests are shared. */
  readonly sharingCount: number;
  /** Where the answers were counted and what has changed, as the end of a sentence. */
  readonly remark: string;
  /** The backends whose updates have caused the errors, if this one has not. */
  readonly culprits: readonly Service[];
  disturbedUntilMs(horizons: Horizons): number;
}

/** How far a sample's time may be from that of its answers. */
export const REPORT_MS = 1_000;
/** How long a front may avoid a backend that was down. By default, nginx does for 10 s, and Traefik for up to 30 s. */
const RECONNECT_MS = 30_000;

/** Undefined if no new task runs, or none has failed a request. */
export function observeOwnAnswers(
  view: StoreView,
  service: Service,
  oldVersions: readonly number[],
  source: AnswerSource,
): Observation | undefined {
  const newFailures = source.failedPathsOf(service.id, service.specVersion);
  // This runs at every step of an update, and a large service has many samples.
  if (newFailures.length === 0) return undefined;
  const { newTasks, oldTasks } = runningTasksOf(view, service);
  const first = firstOf(newTasks);
  if (first === undefined) return undefined;
  const samples = samplesOf(source, service);
  return {
    samples,
    old: samples.filter(({ specVersion, count }) => count > 0 && oldVersions.includes(specVersion)),
    oldFailures: oldVersions.flatMap((one) => source.failedPathsOf(service.id, one)),
    replacedAtMs: replacedAtMs(view, first),
    newTasks,
    newFailures,
    startsMs: new Map(newTasks.map((task) => [task.id, servingSinceMs(task)])),
    sharingCount: newTasks.length + oldTasks.length,
    remark: '',
    culprits: [],
    disturbedUntilMs: (horizons) => disturbedUntilMs(view, service, horizons),
  };
}

/**
 * The front's answers before and after the updates of `service` and of the chain's other services that change with it.
 * Undefined if the front has failed no request since then, or its failures cannot be ascribed to those updates.
 */
export function observeFrontAnswers(
  view: StoreView,
  service: Service,
  chain: Chain,
  source: AnswerSource,
): Observation | undefined {
  const { front, stores } = chain;
  const failures = failuresOf(view, source, front);
  if (failures.length === 0 || leavesVerdictToOthers(service, chain)) return undefined;

  const concurrent = concurrentWith(service, chain);
  // The same errors fail every backend that has changed. The first one's rollback must not excuse the others.
  const blamed = concurrent.filter((one) => one !== front && one.updateStatus?.failedPaths !== undefined);
  const others = concurrent.filter((one) => !blamed.includes(one));
  if ((front.id === service.id && others.length === 0) || !hasEnoughNewTasks(view, service)) return undefined;
  const unfinished = others.filter(
    (one) => isUpdating(one.updateStatus) && runningTasksOf(view, one).oldTasks.length > 0,
  );
  // A dependent's old version may not work with this one, and is replaced only once this update has ended.
  if (unfinished.some((one) => dependenciesOf(view, one).some(({ id }) => id === service.id))) return undefined;

  const changed = [service, ...others];
  const newTasks = changed.flatMap((one) => runningTasksOf(view, one).newTasks);
  const [beganAtMs, readyAtMs] = [firstTaskAtMs(view, changed), latest(newTasks, servingSinceMs)];
  const present = failures.filter(({ lastAtMs }) => lastAtMs > readyAtMs + 2 * REPORT_MS);
  if (present.length === 0) return undefined;

  const recent = samplesOf(source, front);
  // The answers between the baseline and the recent ones are gone, and must not count as lost.
  const isWhole = (recent[0]?.atMs ?? 0) <= Math.max(readyAtMs, attemptStartedAtMs(service.updateStatus));
  const samples = [...(isWhole ? source.baselineOf(front.id) : []), ...recent]
    .map((sample) => ({ ...sample, taskId: front.id }))
    .sort((a, b) => a.atMs - b.atMs);
  const storeTasks = newTasks.filter(({ serviceId }) => stores.some(({ id }) => id === serviceId));
  // Errors until the end of the previous update or rollback are not those of the version that it has left running.
  const settledAtMs = latest(changed.flatMap(formerVersions), (one) => one.updateStatus?.completedAtMs ?? 0);
  const isOld = ({ atMs, count, failedCount }: AnswerSample): boolean =>
    count > 0 && atMs <= beganAtMs - REPORT_MS && (atMs > settledAtMs || failedCount === 0);
  return {
    samples,
    old: samples.filter(isOld),
    oldFailures: failures
      .filter(({ failingSinceMs }) => failingSinceMs < beganAtMs)
      .map((failure) => ({ ...failure, lastAtMs: Math.min(failure.lastAtMs, beganAtMs) })),
    replacedAtMs: beganAtMs - REPORT_MS,
    newTasks,
    newFailures: present.map((failure) => partSince(failure, beganAtMs)),
    startsMs: new Map([[front.id, readyAtMs]]),
    sharingCount: 1,
    remark: describeChain(front, changed),
    culprits: findCulprits(service, others, chain, (one) => wasFailingBefore(view, one, samples)),
    disturbedUntilMs: (horizons) =>
      Math.max(
        unfinished.length > 0 ? Infinity : 0,
        present.every(isNotReady) ? readyAtMs + RECONNECT_MS : 0,
        latest(storeTasks, (task) => servingSinceMs(task) + RECOVERY_MS),
        ...[...new Set([front, ...changed])].map((one) => disturbedUntilMs(view, one, horizons, blamed)),
      ),
  };
}

/** The failed paths of every version that the service has tasks of. */
function failuresOf(view: StoreView, source: AnswerSource, { id }: Service): readonly FailedPath[] {
  const versions = new Set(view.tasksOfService(id).map(({ specVersion }) => specVersion));
  return [...versions].flatMap((version) => source.failedPathsOf(id, version));
}

/**
 * Whether the service keeps data, and an application in its chain is being updated too. The application is the likelier
 * cause, and its verdict can still blame this service.
 */
function leavesVerdictToOthers({ id }: Service, { front, backends, stores }: Chain): boolean {
  const isSuspect = ({ updateStatus: status }: Service): boolean =>
    isUpdating(status) || (status?.state === 'paused' && status.failedPaths !== undefined);
  const applications = [front, ...backends].filter((one) => !stores.includes(one));
  return stores.some((one) => one.id === id) && applications.some(isSuspect);
}

/** Blames the backends that were updated earlier, and a store only if no application can be the cause. */
function findCulprits(
  service: Service,
  others: readonly Service[],
  chain: Chain,
  failedBefore: (one: Service) => boolean,
): readonly Service[] {
  const { front, stores } = chain;
  const isStore = (one: Service): boolean => stores.includes(one);
  // A fault of the front itself shows in the comparison of its old and new tasks.
  if (front.id === service.id && concurrentWith(service, chain).every(isStore)) return others;
  if (!failedBefore(service)) return [];
  const earlier = others.filter((one) => one !== front && one.updateStatus?.state === 'completed');
  const applications = earlier.filter((one) => !isStore(one));
  return earlier.some(isStore) && applications.every(failedBefore) ? earlier.filter(isStore) : applications;
}

/** Whether the new tasks' share is large enough to exceed the error ratio. If not, old tasks must be failing too. */
function hasEnoughNewTasks(view: StoreView, service: Service): boolean {
  const { newTasks, oldTasks } = runningTasksOf(view, service);
  // The errors may also be those of the canary that this version is meant to fix.
  const canaries = replacedCanariesOf(service);
  if (oldTasks.some(({ specVersion }) => canaries.includes(specVersion))) return false;
  const ratio = service.spec.update?.maxErrorRatio ?? DEFAULT_MAX_ERROR_RATIO;
  return newTasks.length > ratio * (newTasks.length + oldTasks.length);
}

/** The part of a path's failures since `sinceMs`, assuming that the path was requested at an even rate. */
function partSince(failure: FailedPath, sinceMs: number): FailedPath {
  const { count, failingSinceMs, lastAtMs } = failure;
  if (failingSinceMs >= sinceMs) return failure;
  return { ...failure, count: Math.ceil((count * (lastAtMs - sinceMs)) / (lastAtMs - failingSinceMs)) };
}

function wasFailingBefore(view: StoreView, service: Service, samples: readonly AnswerSample[]): boolean {
  const startMs = firstTaskAtMs(view, [service]);
  const earlier = samples.filter(({ atMs, count }) => count > 0 && atMs <= startMs - REPORT_MS);
  return mostlyFail(latestOf(earlier, 1));
}

function describeChain(front: Service, changed: readonly Service[]): string {
  const names = changed.map(({ spec }) => spec.annotations.name).join(' and ');
  return ` (on the routes of ${front.spec.annotations.name}${changed.length > 1 ? `, since ${names} changed` : ''})`;
}

function runningTasksOf(view: StoreView, service: Service): Record<'newTasks' | 'oldTasks', readonly Task[]> {
  const running = view.tasksOfService(service.id).filter((task) => isUp(view, task));
  return {
    newTasks: running.filter(({ specVersion }) => specVersion === service.specVersion),
    oldTasks: running.filter(({ specVersion }) => specVersion !== service.specVersion),
  };
}

export function samplesOf(source: AnswerSource, { id }: Service): readonly AnswerSample[] {
  return source.answersOf(id).toSorted((a, b) => a.atMs - b.atMs);
}

function firstOf(tasks: readonly Task[]): Task | undefined {
  return tasks.toSorted((a, b) => a.meta.createdAtMs - b.meta.createdAtMs)[0];
}

/** Until when the task that `task` replaces is known to have got requests. It may take much longer to exit. */
function replacedAtMs(view: StoreView, task: Task): number {
  const former = view
    .tasksOfService(task.serviceId)
    .filter(({ specVersion }) => specVersion !== task.specVersion)
    .filter(({ slot, nodeId }) => (task.slot ? slot === task.slot : nodeId === task.nodeId));
  const endMs = latest(former, (one) => (isUp(view, one) ? Infinity : changedAtMs(one)));
  if (endMs > servingSinceMs(task)) return servingSinceMs(task);
  return endMs >= task.meta.createdAtMs ? task.meta.createdAtMs : 0;
}
