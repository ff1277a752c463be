// Judges the release that follows one that has broken a site. Its updates have no working version to be compared with,
// so they go through. The release must still not pass for a good one while the same errors go on.
import type { Service, StackRevision } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { historyOf } from '../updates/service-versions.ts';
import { isFront } from './backends.ts';
import { BASELINE_MS } from './baselines.ts';
import { latest } from './census.ts';
import { latestOf, sumOf } from './compare-answers.ts';
import { commonestPathsOf, isNotReady } from './failure-shares.ts';
import { UNCHECKED_START_MS } from './judge-answers.ts';
import type { ReleaseVerdict } from './judge-release.ts';
import { type AnswerSource, failuresOf, RECONNECT_MS, samplesOf } from './observed-answers.ts';

/** The site counts as failing if most of this many latest answers are 5xx. */
const ANSWERS_MIN = 5;
/** A failure counts as going on if it came this shortly before the site's last answer. */
const PRESENT_MS = 10_000;

/**
 * For a stack whose services have converged. Undefined unless a site mostly answers 5xx, on paths that worked until it
 * was broken. The verdict is `progressing` while a task may be starting, or a front may be avoiding its backend.
 */
export function judgeFix(
  view: StoreView,
  services: readonly Service[],
  source: AnswerSource,
  breakingRelease: StackRevision,
): ReleaseVerdict | undefined {
  const { timeline } = source;
  const [nowMs, brokenAtMs] = [timeline.nowMs(), timeline.convert(breakingRelease).meta.createdAtMs];
  const converted = services.map((one) => timeline.convert(one));
  const changedAtMs = latest(converted, (one) => one.updateStatus?.completedAtMs ?? historyOf(one).sinceAtMs);
  for (const front of services.filter(isFront)) {
    if (view.get('maintenance', stackOfSpec(front.spec) ?? '') !== undefined) continue;
    const samples = samplesOf(source, front).filter(({ count }) => count > 0);
    const last = latestOf(samples, ANSWERS_MIN);
    if (last.failedCount <= Math.max(last.count, ANSWERS_MIN) / 2) continue;
    const sinceMs = Math.max(samples.at(-1)?.atMs ?? 0, Math.min(nowMs, changedAtMs + RECONNECT_MS)) - PRESENT_MS;
    const failures = failuresOf(view, source, front).filter(
      ({ workedAtMs, lastAtMs }) =>
        lastAtMs >= sinceMs && workedAtMs >= brokenAtMs - BASELINE_MS && workedAtMs <= changedAtMs,
    );
    if (failures.length === 0) continue;
    const waitMs = failures.every(isNotReady) ? UNCHECKED_START_MS : RECONNECT_MS;
    if (nowMs < changedAtMs + waitMs) return { verdict: 'progressing', error: '' };
    const { count, failedCount } = sumOf(samples.filter(({ atMs }) => atMs >= sinceMs));
    const error =
      `Service ${front.spec.annotations.name} still answers 5xx, to ${failedCount} of the last ${count} requests. ` +
      'The site was already failing, so there is no automatic rollback.';
    return { verdict: 'failed', error, failedPaths: { items: commonestPathsOf(failures) }, staysDeployed: true };
  }
  return undefined;
}
