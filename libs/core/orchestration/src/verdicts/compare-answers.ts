// Whether a new version answers clearly worse than the old one. Every doubt counts for the new version.
import { DEFAULT_MAX_ERROR_RATIO } from '@skep/objects';
import type { FailureShares } from './failure-shares.ts';

export interface AnswerCounts {
  readonly count: number;
  /** Those with a 5xx status. */
  readonly failedCount: number;
}

/** What one task answered in the second around `atMs`. */
export interface AnswerSample extends AnswerCounts {
  readonly atMs: number;
  readonly taskId: string;
  readonly specVersion: number;
}

/** Each list of samples is oldest first. */
export interface AnswerEvidence {
  readonly old: readonly AnswerSample[];
  readonly fresh: readonly AnswerSample[];
  /** How many good answers `fresh` would have at the service's earlier rate. */
  readonly expectedCount: number;
  /** The same for all answers, including those that an earlier release failed. */
  readonly usualCount: number;
  readonly failureShares: FailureShares;
  readonly maxErrorRatio: number;
}

/** `suspect`: it looks worse, but that may be chance. */
export type Comparison = 'no-worse' | 'suspect' | 'worse';

const ANSWERS_MIN = 20;
const OLD_ANSWERS_MIN = 10;
const SUSPECT_FAILURES_MIN = 3;
/** An old version that fails more is broken itself, and whatever replaces it may be the fix. */
const OLD_SHARE_MAX = 0.1;
/** The new version's share of failures must be this many times the old one's. */
const WORSE_FACTOR = 4;
/** Standard deviations that chance may explain. The usual two are too few for a test that is repeated every second. */
const DEVIATIONS = 3;
/** With this many times the expected requests, the failures may all be those of one new client. */
const SURGE_FACTOR = 1.5;

export function compareAnswers(evidence: AnswerEvidence): Comparison {
  const { old, fresh, expectedCount, failureShares, maxErrorRatio } = evidence;
  const [before, all] = [sumOf(old), sumOf(fresh)];
  if (before.count < OLD_ANSWERS_MIN || shareOf(before) > OLD_SHARE_MAX) return 'no-worse';

  // A client that hammers a broken path adds failures, but only a broken release takes good answers away.
  const lostCount = expectedCount - (all.count - all.failedCount);
  const hasLostMost = lostCount >= expectedCount / 2;
  const isSurge = all.count > SURGE_FACTOR * evidence.usualCount;
  // The loss of a smaller share cannot be told from a lull, so a strict ratio needs only the usual number of requests.
  const isUsual = maxErrorRatio < DEFAULT_MAX_ERROR_RATIO && !isSurge;
  if (!hasLostMost && !isUsual) return 'no-worse';

  // Every popular path has failed at some time, which must not excuse the loss of the good answers. A surge of paths
  // that nobody has requested before is a crawler.
  const { regressed = 0, flaky = 0, unique = 0 } = failureShares;
  const countedShare = regressed + (hasLostMost ? flaky : 0) + (isSurge ? 0 : unique);
  const counted = fresh.map((sample) => withoutFailures(sample, 1 - countedShare));
  const after = sumOf(counted);
  if (after.failedCount < SUSPECT_FAILURES_MIN || shareOf(after) <= maxErrorRatio) return 'no-worse';

  const latestCount = SUSPECT_FAILURES_MIN / shareOf(after);
  const latestShare = shareOf(latestOf(counted, latestCount));
  const meanwhile = sumOf(old.filter(({ atMs }) => atMs >= (fresh[0]?.atMs ?? 0)));
  const oldShare = Math.max(...[before, meanwhile, latestOf(old, latestCount)].map(shareOf));
  if (latestShare <= maxErrorRatio / 2 || shareOf(after) < WORSE_FACTOR * oldShare) return 'no-worse';

  const isClear =
    after.count >= ANSWERS_MIN &&
    latestShare > maxErrorRatio &&
    boundOf(after, -DEVIATIONS) > Math.max(maxErrorRatio, boundOf(before, DEVIATIONS)) &&
    (isUsual || lostCount > DEVIATIONS * Math.sqrt(expectedCount));
  return isClear ? 'worse' : 'suspect';
}

/** The latest time since which these samples are enough to show a working version. 0 if its last answers show none. */
export function provenSinceMs(samples: readonly AnswerSample[]): number {
  if (shareOf(latestOf(samples, OLD_ANSWERS_MIN)) > OLD_SHARE_MAX) return 0;
  let count = 0;
  return samples.findLast((sample) => (count += sample.count) >= OLD_ANSWERS_MIN)?.atMs ?? 0;
}

export function sumOf(samples: readonly AnswerCounts[]): AnswerCounts {
  return {
    count: samples.reduce((sum, { count }) => sum + count, 0),
    failedCount: samples.reduce((sum, { failedCount }) => sum + failedCount, 0),
  };
}

/** What "mostly 5xx" means, wherever no old version serves as a measure. */
export function mostlyFail({ count, failedCount }: AnswerCounts): boolean {
  return failedCount > count / 2;
}

function shareOf({ count, failedCount }: AnswerCounts): number {
  return count === 0 ? 0 : failedCount / count;
}

function withoutFailures(sample: AnswerSample, share: number): AnswerSample {
  const leftOut = sample.failedCount * share;
  return { ...sample, count: sample.count - leftOut, failedCount: sample.failedCount - leftOut };
}

/** The sum of the last second's samples, and of as many before as it takes to reach `countMin`. */
export function latestOf(samples: readonly AnswerSample[], countMin: number): AnswerCounts {
  const sinceMs = (samples.at(-1)?.atMs ?? 0) - 1_000;
  let [count, failedCount] = [0, 0];
  for (const sample of samples.toReversed()) {
    if (count >= countMin && sample.atMs <= sinceMs) break;
    count += sample.count;
    failedCount += sample.failedCount;
  }
  return { count, failedCount };
}

/** An end of the Wilson score interval of the share of failures: the lower one for a negative `z`. */
function boundOf({ count, failedCount }: AnswerCounts, z: number): number {
  const spread = Math.sqrt((failedCount * (count - failedCount)) / count + (z * z) / 4);
  return (failedCount + (z * z) / 2 + z * spread) / (count + z * z);
}
