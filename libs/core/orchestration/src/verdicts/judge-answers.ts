// Judges an update by what is answered through the proxy. This file chooses the answers that count, and
// compareAnswers weighs them. The updater stores the result, from which every other verdict follows.
import type { Service, Task } from '@skep/contracts';
import {
  attemptStartedAtMs,
  DEFAULT_MAX_ERROR_RATIO,
  formerVersions,
  sameApartFromPlacement,
  stackOfSpec,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { rollbackTarget } from '../updates/service-versions.ts';
import { servingSinceMs } from '../serving.ts';
import { chainsOf } from './backends.ts';
import { BASELINE_MS, replacedCanariesOf } from './baselines.ts';
import { latest } from './census.ts';
import { type AnswerEvidence, type AnswerSample, compareAnswers, provenSinceMs, sumOf } from './compare-answers.ts';
import { WARM_UP_MS } from './disturbances.ts';
import { commonestPathsOf, computeFailureShares } from './failure-shares.ts';
import {
  type AnswerSource,
  type Observation,
  observeFrontAnswers,
  observeOwnAnswers,
  REPORT_MS,
} from './observed-answers.ts';

/** `suspect`: the update must not end yet. */
export type AnswerVerdict = { readonly kind: 'passing' | 'suspect' } | FailedAnswers;

export interface FailedAnswers extends Pick<Observation, 'culprits'> {
  readonly kind: 'failed';
  /** It follows "update paused", and never has a path. */
  readonly reason: string;
  readonly paths: readonly string[];
}

/** How long errors must last after the warm-up. */
const LASTING_MS = 5_000;
const UNCHECKED_START_MS = 120_000;
const PRESENT_MS = 3_000;
/** How long after the warm-up a suspect update waits for enough answers, and how long with all disturbances. */
const HOLD_MS = 15_000;
export const ANSWERS_HOLD_MS_MAX = 60_000;
/** The shortest span over which a rate is measured. One page with its images is only a burst. */
const BASELINE_MS_MIN = 10_000;
/** A silence in which more answers than this were expected is not put down to chance. */
const MISSED_ANSWERS_MAX = 3;

const PASSING: AnswerVerdict = { kind: 'passing' };

/** For a service whose update is in progress or waits for promotion. Undefined if that update is not judged at all. */
export function judgeAnswers(view: StoreView, service: Service, source: AnswerSource): AnswerVerdict | undefined {
  const { timeline } = source;
  const verdict = judgeConverted(timeline.convertView(view), timeline.convert(service), source, timeline.nowMs());
  if (verdict?.kind !== 'failed') return verdict;
  // The caller changes and stores the culprits.
  return { ...verdict, culprits: verdict.culprits.flatMap(({ id }) => view.get('service', id) ?? []) };
}

function judgeConverted(
  view: StoreView,
  service: Service,
  source: AnswerSource,
  nowMs: number,
): AnswerVerdict | undefined {
  const chains = isJudged(service) ? chainsOf(view, service) : [];
  const oldVersions = chains.length > 0 ? oldVersionsOf(service) : [];
  if (oldVersions.length === 0) return undefined;
  const judge = (observation: Observation | undefined): AnswerVerdict =>
    observation ? judgeObservation(view, service, observation, nowMs) : PASSING;
  // While the service's own tasks are suspect, no backend is blamed for their errors.
  const own = judge(observeOwnAnswers(view, service, oldVersions, source));
  if (own.kind !== 'passing') return own;
  const verdicts = chains.map((chain) => judge(observeFrontAnswers(view, service, chain, source)));
  return verdicts.find(({ kind }) => kind === 'failed') ?? verdicts.find(({ kind }) => kind === 'suspect') ?? PASSING;
}

function judgeObservation(view: StoreView, service: Service, observation: Observation, nowMs: number): AnswerVerdict {
  const { samples, old, oldFailures, newTasks, newFailures, startsMs, sharingCount } = observation;
  const lastOldMs = old.at(-1)?.atMs ?? -Infinity;
  // Behind a front, an earlier canary or another backend's update may have ended the old version's answers.
  const startedAtMs = Math.min(service.updateStatus?.startedAtMs ?? nowMs, observation.replacedAtMs || nowMs);
  const isInMaintenance = view.get('maintenance', stackOfSpec(service.spec) ?? '') !== undefined;
  if (lastOldMs < startedAtMs - BASELINE_MS || isInMaintenance) return PASSING;
  if (haveVisitorsLeft(old, observation.replacedAtMs)) return PASSING;
  // Errors that began with an exempt update, such as a forced restart, are no fault of this one.
  if (observation.culprits.some((one) => !isJudged(one) || oldVersionsOf(one).length === 0)) return PASSING;

  const rates = answersPerMs(samples, lastOldMs);
  const failureShares = computeFailureShares(newFailures, {
    oldFailures,
    oldSinceMs: (old[0]?.atMs ?? 0) - 2 * REPORT_MS,
    mayBeStarting: newTasks.some((task) => mayBeStarting(task, nowMs)),
  });
  const maxErrorRatio = service.spec.update?.maxErrorRatio ?? DEFAULT_MAX_ERROR_RATIO;
  const attemptAtMs = attemptStartedAtMs(service.updateStatus);
  // A resumed update may have nothing left to do. Errors just before make it wait, but only later ones can fail it.
  const earliestMs = Math.max(attemptAtMs - LASTING_MS, samples[0]?.atMs ?? 0);
  const evidenceFrom = (countsFrom: (startMs: number) => number): AnswerEvidence => {
    const starts = new Map([...startsMs].map(([id, startMs]) => [id, Math.max(earliestMs, countsFrom(startMs))]));
    const fresh = samples.filter(({ taskId, atMs }) => atMs > (starts.get(taskId) ?? Infinity));
    const endMs = fresh.at(-1)?.atMs ?? 0;
    const servedMs = [...starts.values()].reduce((sum, startMs) => sum + Math.max(0, endMs - startMs), 0);
    const sharedMs = servedMs / sharingCount;
    const counts = { expectedCount: rates.good * sharedMs, usualCount: rates.all * sharedMs };
    return { old, fresh, ...counts, failureShares, maxErrorRatio };
  };

  const whole = evidenceFrom((startMs) => startMs);
  if (!whole.fresh.some(({ atMs, failedCount }) => failedCount > 0 && nowMs - atMs <= LASTING_MS)) return PASSING;
  const recentMs = Math.min(startedAtMs, lastOldMs) - BASELINE_MS;
  const survivedMs = Math.max(recentMs, Math.min(startedAtMs, provenSinceMs(old) - REPORT_MS));
  const calmAtMs = observation.disturbedUntilMs({ recentMs, survivedMs });
  const counted = evidenceFrom((startMs) => Math.max(startMs + WARM_UP_MS, calmAtMs, attemptAtMs));
  // Good answers that have just come back end a long warm-up, even if one client's failures outnumber them.
  const present = {
    ...evidenceFrom((startMs) => Math.max(startMs, nowMs - PRESENT_MS)),
    failureShares: { regressed: 1 },
  };
  const isWorse = compareAnswers(counted) === 'worse' && compareAnswers(present) !== 'no-worse';
  if (isWorse && haveLasted(view, counted)) return toFailed(counted, observation);

  const lastStartMs = Math.max(latest(newTasks, servingSinceMs), attemptAtMs);
  const countsFromMs = Math.max(lastStartMs + WARM_UP_MS, calmAtMs === Infinity ? 0 : calmAtMs);
  const mayWait = nowMs < Math.min(countsFromMs + HOLD_MS, lastStartMs + ANSWERS_HOLD_MS_MAX);
  return mayWait && compareAnswers(whole) !== 'no-worse' ? { kind: 'suspect' } : PASSING;
}

function isJudged({ spec, history, updateStatus }: Service): boolean {
  if (updateStatus?.state === 'rollback-started' || history?.rolledBackTo !== undefined) return false;
  return spec.update?.failureAction !== 'continue' && spec.update?.maxErrorRatio !== 1;
}

/**
 * The spec versions that the update replaces: the last good one, under all its numbers, and the unfinished ones since,
 * except canaries. None if the update only restarts or moves that version, or returns to it.
 */
function oldVersionsOf(service: Service): readonly number[] {
  const target = rollbackTarget(service, { replacesTasks: true });
  if (target === undefined) return [];
  const { task } = target.spec;
  const isSameCode = ({ spec }: Pick<Service, 'spec'>): boolean =>
    sameApartFromPlacement({ ...spec.task, forceUpdate: task.forceUpdate }, task);
  if (isSameCode(service)) return [];
  const newVersions = [service.specVersion, ...replacedCanariesOf(service)];
  return formerVersions(service)
    .filter((one) => !newVersions.includes(one.specVersion) && (one.version >= target.version || isSameCode(one)))
    .map(({ specVersion }) => specVersion);
}

/** Without a health check, an open port is all that is known of a task, and a server may open it before it is ready. */
function mayBeStarting(task: Task, nowMs: number): boolean {
  const [test = 'NONE'] = task.spec.container.health?.test ?? [];
  return test === 'NONE' && nowMs - servingSinceMs(task) < UNCHECKED_START_MS;
}

function answersPerMs(samples: readonly AnswerSample[], untilMs: number): Record<'all' | 'good', number> {
  const sinceMs = Math.max(untilMs - BASELINE_MS, samples[0]?.atMs ?? 0);
  const { count, failedCount } = sumOf(samples.filter(({ atMs }) => atMs >= sinceMs && atMs <= untilMs));
  const spanMs = Math.max(BASELINE_MS_MIN, untilMs - sinceMs);
  return { all: count / spanMs, good: (count - failedCount) / spanMs };
}

/** Whether the good answers had stopped by `untilMs`, for longer than chance or their usual pauses explain. */
function haveVisitorsLeft(old: readonly AnswerSample[], untilMs: number): boolean {
  const times = old.filter(({ count, failedCount }) => count > failedCount).map(({ atMs }) => atMs);
  const lastMs = times.at(-1) ?? 0;
  const recent = [...new Set(times)].filter((atMs) => atMs >= lastMs - BASELINE_MS);
  const pauses = recent.map((atMs, index) => atMs - (recent[index - 1] ?? atMs)).sort((a, b) => a - b);
  const usualPauseMs = pauses[Math.floor(pauses.length * 0.75)] ?? 0;
  const silenceMs = untilMs - lastMs - REPORT_MS;
  return silenceMs > usualPauseMs && silenceMs * answersPerMs(old, lastMs).good > MISSED_ANSWERS_MAX;
}

/**
 * Errors must last on one task, because the warm-ups of successive tasks add up to any length. They must also outlast
 * the time in which a database's lost node still counts as ready.
 */
function haveLasted(view: StoreView, { fresh, maxErrorRatio }: AnswerEvidence): boolean {
  const lastingMs = Math.max(LASTING_MS, view.cluster()?.spec.nodeDownGraceMs ?? 0);
  const late = sumOf(
    [...Map.groupBy(fresh, ({ taskId }) => taskId).values()].flatMap((samples) => {
      const sinceMs = failingSinceMs(samples, maxErrorRatio);
      return samples.filter(({ atMs }) => atMs - sinceMs >= lastingMs);
    }),
  );
  return late.failedCount > maxErrorRatio * late.count;
}

/** When a task's present run of errors began. A stray failure that good answers have outweighed is no part of it. */
function failingSinceMs(samples: readonly AnswerSample[], maxErrorRatio: number): number {
  let [sinceMs, excessCount] = [Infinity, 0];
  for (const { atMs, count, failedCount } of samples) {
    excessCount = Math.max(0, excessCount + failedCount - maxErrorRatio * count);
    sinceMs = excessCount === 0 ? Infinity : Math.min(sinceMs, atMs);
  }
  return sinceMs;
}

function toFailed({ old, fresh }: AnswerEvidence, { newFailures, remark, culprits }: Observation): AnswerVerdict {
  const [before, after] = [sumOf(old), sumOf(fresh)];
  const reason =
    `due to 5xx answers to ${after.failedCount} of ${after.count} requests, ` +
    `against ${before.failedCount} of ${before.count} for the previous version${remark}`;
  return { kind: 'failed', reason, culprits, paths: commonestPathsOf(newFailures) };
}
