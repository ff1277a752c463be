// The one judge of services. It reads only the store and the time, so every caller gets the same answer.
import type {
  JobRun,
  JudgeServicesRequest,
  JudgeServicesResponse,
  Service,
  ServiceState,
  ServiceWait,
  WatchedChange,
} from '@skep/contracts';
import {
  compareTaskStates,
  durationText,
  isJob,
  resolveDependencies,
  resolveReplicatedJob,
  resolveUpdateConfig,
  stackOfSpec,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { restoreEndedAtMs } from '../dependencies/restore-hold.ts';
import { hasHoldCode } from '../hold.ts';
import { hasCompletedLate } from '../dependencies/completion.ts';
import { startingPeersHint } from '../dependencies/starting-peers.ts';
import { servingSinceMs } from '../serving.ts';
import { isUp } from '../task-condition.ts';
import { Moment, type Timeline } from '../time-repair/timeline.ts';
import { silentTasks } from '../node-loss/unknown-outcome.ts';
import { type Census, censusOf, latest, SLOTS_LISTED_MAX } from './census.ts';
import { type Failure, findFailure, findSuspect, isUnstable, lastExitOf, RECENT_MS } from './find-failure.ts';
import { describeExit, findWait, isUpdating, neededPins, stoppedUntilMs } from './find-wait.ts';
import { listTransfers } from './node-transfers.ts';
import { listSlots } from './slot-progress.ts';
import { findFirstStartFailure } from './first-start-failure.ts';

/** The least time that a changed service must stay settled, however short its monitor period is. */
const SETTLE_MS = 1_000;
const ADVISED_MAX = 10;

const REMOVED: Omit<ServiceState, 'serviceId'> = {
  ...{ verdict: 'superseded', message: 'it was removed', unstable: false, lastError: '', warnings: [], slots: [] },
  ...{ desiredCount: 0, settledCount: 0, servingCount: 0, completedCount: 0, surplusCount: 0 },
};

type Ruling = Pick<ServiceState, 'verdict' | 'failure' | 'message'>;

interface Trial {
  readonly view: StoreView;
  readonly nowMs: number;
  /** Tells how long tasks have been stable. */
  readonly timeline?: Timeline | undefined;
  /** Earlier exits do not count, and the timeout runs from here. */
  readonly sinceMs: number;
  readonly timeoutMs: number;
  /** Until when one of the watched services was stopped for its volume. The others may need it, declared or not. */
  readonly heldUntilMs?: number;
  readonly slotsMax: number;
  /** By service ID. An entry is undefined while it is being judged, which ends a cycle of dependencies. */
  readonly dependencies: Map<string, Judgement | undefined>;
}

interface Judgement {
  readonly state: ServiceState;
  readonly progressAtMs: number;
}

/** How a service stands now. A job is judged by its latest run. */
export function judgeService(view: StoreView, service: Service, nowMs: number): ServiceState {
  const trial = { view, nowMs, sinceMs: nowMs - RECENT_MS, timeoutMs: 0, slotsMax: 0, dependencies: new Map() };
  return judge(trial, service, asItIs(service)).state;
}

/** What has become of changes that were made at `sinceAtMs`. Only the leader has a `timeline`. */
export function judgeChanges(
  view: StoreView,
  { changes, timeoutMs, sinceAtMs }: JudgeServicesRequest,
  nowMs: number,
  timeline?: Timeline,
): JudgeServicesResponse {
  const sinceMs = Math.min(sinceAtMs ?? nowMs, nowMs);
  const slotsMax = Math.floor(SLOTS_LISTED_MAX / changes.length);
  const heldUntilMs = latest(changes, ({ serviceId }) => stoppedUntilMs(view, serviceId, nowMs));
  const trial = { view, nowMs, timeline, sinceMs, timeoutMs, heldUntilMs, slotsMax, dependencies: new Map() };
  let adviceCount = 0;
  const states = changes.map((change) => {
    const service = view.get('service', change.serviceId);
    if (service === undefined) return { ...REMOVED, serviceId: change.serviceId };
    const { state } = judge(trial, service, change);
    return state.verdict === 'failed' && (adviceCount += 1) <= ADVISED_MAX ? withAdvice(view, service, state) : state;
  });
  return { states, sinceAtMs: sinceMs };
}

/** Adds a likely cause to the message. Finding one takes a pass over all services. */
export function withAdvice(view: StoreView, service: Service, state: ServiceState): ServiceState {
  if (state.failure === 'given-up' && hasCompletedLate(view, service)) {
    return { ...state, message: 'it has completed, but its node reported that after the deadline' };
  }
  const hint = state.wait && startingPeersHint(view, service);
  return hint === undefined ? state : { ...state, message: `${state.message}; ${hint}` };
}

function asItIs({ id: serviceId, specVersion, spec, jobStatus }: Service): WatchedChange {
  const run = spec.schedule && jobStatus?.runs.findLast(({ state }) => state !== 'replaced');
  return { serviceId, specVersion, unchanged: true, ...(run && { iteration: run.iteration }) };
}

function judge(trial: Trial, service: Service, change: WatchedChange): Judgement {
  const { view, nowMs, sinceMs } = trial;
  const run = awaitedRun(service, change);
  const census = censusOf(view, service, run, change.iteration !== undefined && !isJob(service.spec.mode));
  const { counts, rules } = census;
  const ending = isJob(service.spec.mode) ? ruleOnRun(service, change, run) : undefined;
  const monitor = monitorOf(trial, census, change);
  const wait = ending === undefined ? (findWait(census) ?? monitor.wait) : undefined;
  const progressAtMs = Math.max(monitor.endsAtMs, lastProgressMs(trial, census, wait));
  const firstStart = findFirstStartFailure(census, change, sinceMs);
  const failure =
    firstStart?.failure ??
    (isJob(service.spec.mode) ? undefined : findFailure(census, change, sinceMs, nowMs)) ??
    (wait && findStandstill(trial, wait, progressAtMs));
  const ruling = ending ?? (failure ? toFailed(census, change, failure, wait) : ruleOnProgress(census, change, wait));
  const suspect = ruling.verdict === 'failed' && ruling.failure !== 'blocked' ? findSuspect(census, change) : undefined;
  const isUpdateFailure = ruling.failure === 'paused' || ruling.failure === 'rolled-back';
  const failedPaths = isUpdateFailure ? service.updateStatus?.failedPaths : undefined;
  const lastExit = lastExitOf(census);
  const outageSinceAtMs =
    rules.mustComplete || counts.completedCount >= counts.desiredCount ? undefined : census.servedUntilMs;
  const transfers = listTransfers(census, sinceMs, trial.slotsMax);
  const state: ServiceState = {
    serviceId: service.id,
    ...ruling,
    ...(wait && { wait }),
    ...counts,
    ...(outageSinceAtMs !== undefined && { outageSinceAtMs }),
    unstable: isUnstable(census, nowMs),
    lastError: lastExit === undefined ? '' : describeExit(lastExit),
    ...(suspect && { suspectTaskId: suspect.id }),
    ...(failedPaths && { failedPaths }),
    warnings: census.warnings,
    ...(firstStart && !firstStart.failure && { firstStartWarning: firstStart.text }),
    slots: listSlots(census, trial.slotsMax),
    ...(transfers.length > 0 && { transfers: { items: transfers } }),
  };
  return { state, progressAtMs };
}

function awaitedRun({ jobStatus, spec }: Service, { iteration, specVersion }: WatchedChange): JobRun | undefined {
  if (iteration !== undefined) return jobStatus?.runs.find((run) => run.iteration === iteration);
  return spec.schedule === undefined ? jobStatus?.runs.findLast((run) => run.specVersion >= specVersion) : undefined;
}

/** Undefined while the run has not ended. */
function ruleOnRun(
  { spec, jobStatus }: Service,
  { iteration }: WatchedChange,
  run: JobRun | undefined,
): Ruling | undefined {
  if (iteration === undefined && spec.schedule !== undefined) {
    return { verdict: 'succeeded', message: 'scheduled; see "swarmctl job ls"' };
  }
  if (run === undefined) {
    const isForgotten = (jobStatus?.iteration ?? 0) > (iteration ?? Infinity);
    return isForgotten ? { verdict: 'superseded', message: `run ${iteration} is no longer retained` } : undefined;
  }
  const name = `run ${run.iteration}`;
  if (run.state === 'running') return undefined;
  if (run.state === 'failed')
    return { verdict: 'failed', failure: 'given-up', message: `${name} failed: ${run.message}` };
  if (run.state === 'replaced') return { verdict: 'superseded', message: `${name} was stopped: ${run.message}` };
  if (run.skipped === true) return { verdict: 'succeeded', message: 'completed' };
  // It was scaled up just now, and goes on as soon as the orchestrator has seen that.
  if (iteration === undefined && run.completedTasks < (resolveReplicatedJob(spec.mode)?.totalCompletions ?? 0))
    return undefined;
  return {
    verdict: 'succeeded',
    message: `${name} succeeded, ${run.completedTasks} of ${run.desiredTasks} tasks completed`,
  };
}

/**
 * The planned wait after tasks have settled, such as an update's delay or its monitor period. Until `endsAtMs`, the
 * service does not count as stalled. `wait` describes what remains once every slot has its task.
 */
function monitorOf(
  { sinceMs, nowMs, timeline }: Trial,
  { rules, slots, counts }: Census,
  { unchanged }: WatchedChange,
): { readonly endsAtMs: number; readonly wait?: ServiceWait } {
  const { spec, updateStatus: update } = rules.context.service;
  const moment = new Moment(nowMs, timeline);
  const settledAtMs = latest(slots, ({ current, isSettled }) =>
    isSettled && current ? moment.timeOf(current, servingSinceMs) : -Infinity,
  );
  const sinceAtMs = Math.max(sinceMs, settledAtMs);
  if (isJob(spec.mode)) return { endsAtMs: 0, wait: { cause: 'starting', text: 'waiting for its run', sinceAtMs } };
  const isRollback = update?.state === 'rollback-started' || update?.state === 'rollback-completed';
  const { monitorMs, delayMs } = resolveUpdateConfig(isRollback ? spec.rollback : spec.update);
  if (counts.settledCount < counts.desiredCount || counts.surplusCount > 0) {
    return { endsAtMs: settledAtMs + (isUpdating(update) ? delayMs : 0) };
  }
  // This wait has its own deadline. Unlike in a monitor period, the version must not pass for a good one meanwhile.
  if (update !== undefined && hasHoldCode('answers', update.holdReason)) {
    return { endsAtMs: nowMs, wait: { cause: 'updating', text: update.message, sinceAtMs } };
  }
  const endsAtMs = Math.max(settledAtMs + monitorMs, unchanged === true ? 0 : sinceAtMs + SETTLE_MS);
  const isCompleted = counts.completedCount > 0 && counts.completedCount === counts.desiredCount;
  if (!isUpdating(update) && (isCompleted || nowMs >= endsAtMs)) return { endsAtMs };
  const text = `verifying that tasks are stable for ${durationText(Math.max(monitorMs, SETTLE_MS))}`;
  // The orchestrator needs a moment to record the end of an update.
  return { endsAtMs: endsAtMs + SETTLE_MS, wait: { cause: 'monitoring', text, sinceAtMs } };
}

function lastProgressMs(trial: Trial, census: Census, wait: ServiceWait | undefined): number {
  const { spec, updateStatus: update, jobStatus } = census.rules.context.service;
  const isWorking = census.rules.mustComplete && census.unsettled.some(({ isServing }) => isServing);
  if (isWorking || wait?.cause === 'volume-operation') return trial.nowMs;
  // That wait has its own deadline, and a better explanation than a timeout.
  if (wait?.cause === 'node-down' && silentTasks(census.rules.context).length > 0) return trial.nowMs;
  // Until the service's own tasks start, its dependencies' progress counts as its own, even once they are met.
  const isUnstarted = census.unsettled.every(
    ({ current }) => !current || compareTaskStates(current.status.state, 'starting') < 0,
  );
  const awaited = wait !== undefined && (isUnstarted || wait.cause === 'dependency') ? resolveDependencies(spec) : [];
  // The time for which a job or migration has waited for its node must not count against it once the node is back.
  const nodes = census.rules.mustComplete
    ? census.unsettled.flatMap(({ current }) => trial.view.get('node', current?.nodeId ?? '') ?? [])
    : [];
  return Math.max(
    latest(nodes, ({ status }) => (status.state === 'ready' ? (status.sinceAtMs ?? 0) : 0)),
    trial.sinceMs,
    trial.heldUntilMs ?? 0,
    census.rules.mustComplete && isUnstarted ? restoreEndedAtMs(trial.view, census.rules.context.service) : 0,
    census.progressAtMs,
    update?.startedAtMs ?? 0,
    update?.resumedAtMs ?? 0,
    update?.prepulledAtMs ?? 0,
    jobStatus?.runs.at(-1)?.endedAtMs ?? 0,
    latest(awaited, ({ service }) => judgeDependency(trial, service)?.progressAtMs ?? 0),
    latest(wait?.cause === 'volume' ? neededPins(census) : [], ({ history }) => history?.items[0]?.endedAtMs ?? 0),
  );
}

function judgeDependency(trial: Trial, name: string): Judgement | undefined {
  const { view, dependencies } = trial;
  const service = view.byName('service', name);
  if (service === undefined) return undefined;
  if (!dependencies.has(service.id)) {
    dependencies.set(service.id, undefined);
    const change = { serviceId: service.id, specVersion: service.specVersion, unchanged: true };
    dependencies.set(service.id, judge({ ...trial, slotsMax: 0 }, service, change));
  }
  return dependencies.get(service.id);
}

function findStandstill(trial: Trial, { service }: ServiceWait, progressAtMs: number): Failure | undefined {
  if (service !== undefined && judgeDependency(trial, service)?.state.verdict === 'failed') {
    return { failure: 'blocked', message: `it waits for service ${service}` };
  }
  const { nowMs, timeoutMs } = trial;
  if (timeoutMs === 0 || nowMs - progressAtMs < timeoutMs) return undefined;
  return { failure: 'timeout', message: `no progress for ${durationText(timeoutMs)}` };
}

function toFailed(
  census: Census,
  change: WatchedChange,
  { failure, message }: Failure,
  wait: ServiceWait | undefined,
): Ruling {
  if (failure === 'blocked' || failure === 'rolled-back') return { verdict: 'failed', failure, message };
  const causes = new Set([
    wait?.cause === 'monitoring' ? undefined : wait?.text,
    findSuspect(census, change)?.status.error,
  ]);
  const parts = [message, describeCounts(census), ...[...causes].flatMap((cause) => cause || [])];
  return { verdict: 'failed', failure, message: parts.map((part) => part.replace(/\.$/, '')).join('; ') };
}

function ruleOnProgress(census: Census, change: WatchedChange, wait: ServiceWait | undefined): Ruling {
  const { service, isPaused, runsOnce } = census.rules.context;
  const { name } = service.spec.annotations;
  const { image } = service.spec.task.container;
  const { completedCount, desiredCount } = census.counts;
  if (wait !== undefined) return { verdict: 'progressing', message: wait.text };
  if (change.image !== undefined && change.image.split('@')[0] !== image.split('@')[0]) {
    return { verdict: 'superseded', message: `another update changed its image to ${image}` };
  }
  if (service.updateStatus?.state === 'canary') {
    const next = `Continue with "swarmctl service update --promote ${name}", or roll back with --abort.`;
    return { verdict: 'succeeded', message: `canary tasks are running. ${next}` };
  }
  if (completedCount > 0 && completedCount === desiredCount) return { verdict: 'succeeded', message: 'completed' };
  // A deploy shows this while its release waits, so the user learns of the key before the timeout.
  if (runsOnce && desiredCount > 0 && stackOfSpec(service.spec) !== undefined) {
    return { verdict: 'succeeded', message: 'it runs once, and has not ended yet (to change that: x-run-once)' };
  }
  return {
    verdict: 'succeeded',
    message: `converged, ${describeCounts(census)}${isPaused ? '; its update is still paused' : ''}`,
  };
}

function describeCounts({
  counts: { settledCount, desiredCount, servingCount },
  rules,
  unsettled,
  slots,
}: Census): string {
  if (rules.mustComplete) return `${settledCount} of ${desiredCount} tasks completed`;
  const goal = unsettled.some(({ current }) => current && isUp(rules.context.view, current)) ? 'ready' : 'running';
  const old = servingCount > settledCount ? `, and ${servingCount - settledCount} serving the previous version` : '';
  // While an update is paused, old tasks count as settled.
  const isMixed = slots.some(({ current, isSettled }) => isSettled && current && rules.context.isOutdated(current));
  return `${settledCount} of ${desiredCount} tasks ${goal}${isMixed ? ', counting the previous version' : ''}${old}`;
}
