import type { ServiceFailure, Task, WatchedChange } from '@skep/contracts';
import { isJob } from '@skep/objects';
import { STABLE_RUN_MS } from '../slots/back-off.ts';
import { hasHoldCode, hasUnknownOutcome } from '../hold.ts';
import { servingSinceMs } from '../serving.ts';
import { compareNewestFirst, isRunning, wasInterrupted } from '../task-condition.ts';
import { type Census, changedAtMs, lastOf } from './census.ts';
import { describeExit, isUpdating } from './find-wait.ts';
import { isExit, type SlotStanding } from './slot-standing.ts';

/** Exits of one replica that make a crash loop. One or two may be a slow dependency. */
const EXITS_MAX = 3;
/** A task that ends sooner never came up. It is retried until the timeout, as its peers may be starting. */
const CAME_UP_MS = 1_000;
/** Exits count towards an unstable service for this long. */
export const RECENT_MS = 5 * 60_000;

export interface Failure {
  readonly failure: ServiceFailure;
  readonly message: string;
}

/** What has gone wrong with a service other than a job, apart from a lack of progress. */
export function findFailure(
  census: Census,
  change: WatchedChange,
  sinceMs: number,
  nowMs: number,
): Failure | undefined {
  const { service, isPaused } = census.rules.context;
  const update = service.updateStatus;
  if (isPaused && change.toleratesPause !== true) {
    // A release keeps this text after it has been rolled back, so it is in the past tense.
    const what = update?.state === 'paused' ? 'update' : 'rollback';
    const reason = update?.failureReason;
    return { failure: 'paused', message: `its ${what} ${reason === undefined ? 'was paused' : `failed ${reason}`}` };
  }
  if (update?.state === 'rollback-completed' && service.specVersion > change.specVersion) {
    const cause = update.failedPaths === undefined ? findSuspect(census, change) : undefined;
    const why = update.message === '' ? '' : `: ${update.message}`;
    const reason = cause === undefined ? why : `: task ${cause.id} failed: ${describeExit(cause)}`;
    return { failure: 'rolled-back', message: `it was rolled back${reason}` };
  }
  // The update's own settings say which failures it tolerates.
  if (isUpdating(update)) return undefined;
  const givenUp = census.unsettled.find(({ isGivenUp }) => isGivenUp)?.ended;
  if (givenUp !== undefined) {
    if (hasUnknownOutcome(givenUp) || wasInterrupted(givenUp))
      return { failure: 'given-up', message: `task ${givenUp.id} was given up` };
    const isExhausted = hasHoldCode('max-attempts', givenUp.holdReason);
    const end = isExhausted ? 'has used up its restart attempts' : 'failed, and its restart condition is none';
    return { failure: 'given-up', message: `task ${givenUp.id} ${end}` };
  }
  const counts = (task: Task): boolean => census.rules.isCurrent(task) && changedAtMs(task) >= sinceMs && cameUp(task);
  const isLooping = (slot: SlotStanding): boolean =>
    !isStable(slot, nowMs) && slot.exits.filter(counts).length >= EXITS_MAX;
  if (!census.withExits.some(isLooping)) return undefined;
  return { failure: 'crash-loop', message: `a replica started and then exited ${EXITS_MAX} times` };
}

/** A task is reported as running only once it is healthy and reachable, so its life counts from when it could start. */
function cameUp(task: Task): boolean {
  const { status, meta, startNotBeforeMs = meta.createdAtMs } = task;
  return status.runningSinceMs !== undefined && changedAtMs(task) - startNotBeforeMs >= CAME_UP_MS;
}

export function isUnstable({ withExits }: Census, nowMs: number): boolean {
  return withExits.some((slot) => {
    const recentCount = slot.exits.filter((task) => nowMs - changedAtMs(task) < RECENT_MS).length;
    const inARow = (slot.current ?? slot.previous)?.restarts?.inARow ?? 0;
    return Math.max(recentCount, inARow) >= EXITS_MAX && !isStable(slot, nowMs);
  });
}

function isStable({ current, previous }: SlotStanding, nowMs: number): boolean {
  const task = current ?? previous;
  return task !== undefined && isRunning(task) && nowMs - servingSinceMs(task) >= STABLE_RUN_MS;
}

export function lastExitOf({ withExits }: Census): Task | undefined {
  return lastOf(withExits.flatMap(({ exits }) => exits));
}

/** The task whose log best explains a failure: the change's last one that exited, or else one that serves badly. */
export function findSuspect(census: Census, { specVersion, iteration }: WatchedChange): Task | undefined {
  const { view, service } = census.rules.context;
  const own = view
    .tasksOfService(service.id)
    .filter((task) =>
      iteration === undefined || !isJob(service.spec.mode)
        ? task.specVersion === specVersion
        : task.jobIteration === iteration,
    );
  const late = census.unsettled.find(
    ({ current, closedPorts }) => closedPorts.length > 0 || current?.status.state === 'starting',
  );
  if (service.updateStatus?.failedPaths !== undefined) {
    const served = own.filter(({ status }) => status.runningSinceMs !== undefined);
    return served.sort(compareNewestFirst).at(-1);
  }
  return (
    lastOf(own.filter((task) => isExit(census.rules, task))) ??
    (late?.current?.specVersion === specVersion ? late.current : undefined)
  );
}
