// Brings a stack's history up to date with what runs, which may have changed or recovered since its newest revision.
import type { Service } from '@skep/contracts';
import { formerVersions, normaliseOrigin } from '@skep/objects';
import {
  hasOpenWork,
  historyOf,
  judgeChanges,
  keepsData,
  toReleasedService,
  withResumedFailure,
} from '@skep/orchestration';
import { areSameServices, contentOf, nameOf, type RecordedService, recordStack } from '../../state/revision-content.ts';
import { hasUndoneUpdate, isCanary, type RevisionHistory } from './revision-history.ts';
import { ROLLBACK_TIMEOUT_MS } from './rollbacks.ts';

/**
 * Judges the newest revision by what runs now, and adds one if its services were changed in another way. `hasErrors`
 * says that a route answers 5xx. Returns the healthy services.
 */
export function recordPresent(history: RevisionHistory, hasErrors = false): readonly Service[] {
  const { services, newest } = history;
  // The stack was removed, with the secrets and networks that its revisions need.
  if (history.isRemoved) history.revisions = [];
  if (history.isRemoved) return [];
  const healthy = findHealthy(history).filter((one) => !hasErrors || keepsData(history.view, one));
  const isRunning = healthy.length === services.length;
  // Halfway through a prune, the stack is no version to return to: a rollback would remove the retiring services.
  const isPruning = history.retiring.length > 0;
  const recorded = newest && contentOf(newest);
  if (newest === undefined || recorded === undefined || !areSameServices(recorded.services, services)) {
    const undone = rolledBackSinceNewest(history).filter(hasUndoneUpdate);
    const message = undone.length > 0 ? `after the automatic rollback of ${undone.map(nameOf).join(', ')}` : undefined;
    if (addFound(history, { message }) && isRunning && !isPruning) history.succeed();
  } else if (isRunning && (newest.state === 'succeeded' || newest.state === 'converging')) {
    // A deploy that turns out to change nothing must not take away a rollback on failure.
    if (newest.unpromoted !== undefined || newest.watch?.rollbackOnFailure === false) history.succeed();
  } else if (
    isRunning &&
    !(isPruning && newest.cause === 'found') &&
    addFound(history, { commit: newest.origin?.commit })
  ) {
    if (newest.cause !== 'found') history.change(() => ({ restoredNumber: newest.number }));
    history.succeed();
  }
  return healthy;
}

/** Makes a revision of a user's rollback of single services, which the leader then judges like any other. */
export function recordServiceRollbacks(history: RevisionHistory): void {
  const { newest, services } = history;
  const rolledBack = rolledBackSinceNewest(history).filter((one) => !hasUndoneUpdate(one));
  if (rolledBack.length === 0 || newest === undefined || history.retiring.length > 0) return;
  const recorded = contentOf(newest)?.services ?? [];
  const isRecorded = (version: RecordedService): boolean => recorded.some((one) => areSameServices([one], [version]));
  const undone = rolledBack.filter((one) => !isRecorded(one));
  if (undone.length === 0 || recorded.length === 0) return;
  const left = undone.flatMap((one) => formerVersions(one).slice(0, 1));
  if (left.some(isRecorded)) history.change(() => ({ rolledBack: true }));
  if (!addFound(history, { message: `rollback of ${undone.map(nameOf).join(', ')}` })) return;
  const release = history.releaseOf(services.map(toReleasedService));
  const watch = { token: '', leasedUntilMs: 0, rollbackOnFailure: false, timeoutMs: ROLLBACK_TIMEOUT_MS, ...release };
  history.change(() => ({ state: 'converging', watch }));
}

/** A release judges each service by its present state, and not by the failure that once paused its update. */
export function resumeFailedUpdates(history: RevisionHistory): void {
  const { view, services, nowMs } = history;
  history.updated = services
    .map((one) => withResumedFailure(view, one, nowMs))
    .filter((one, at) => one !== services[at]);
}

/** A restore has stopped the stack, so there are no tasks to replace one by one. */
export function completeRollbacks(history: RevisionHistory): void {
  const ended = { state: 'rollback-completed', message: 'rollback completed', completedAtMs: history.nowMs } as const;
  history.updated = history.services.flatMap(({ updateStatus, ...service }) =>
    updateStatus?.state === 'rollback-started' ? { ...service, updateStatus: { ...updateStatus, ...ended } } : [],
  );
}

export function findHealthy({ view, services, nowMs, timeline }: RevisionHistory): readonly Service[] {
  const changes = services.map((one) => ({
    ...toReleasedService(one),
    ...(withResumedFailure(view, one, nowMs) !== one && { toleratesPause: true, unchanged: true }),
  }));
  const { states } = judgeChanges(view, { changes, timeoutMs: 0 }, nowMs, timeline);
  return services.filter((service, at) => {
    const { verdict, wait, unstable } = states[at] ?? {};
    // The next change cuts a monitor period short, unless the service has failed before.
    const isMonitored = verdict === 'progressing' && wait?.cause === 'monitoring' && !unstable;
    if (isCanary(service) || hasOpenWork(view, service, timeline)) return false;
    return verdict === 'succeeded' || (isMonitored && !changes[at]?.toleratesPause);
  });
}

function rolledBackSinceNewest({ newest, services, timeline }: RevisionHistory): readonly Service[] {
  const recordedAtMs = newest === undefined ? 0 : timeline.convert(newest).meta.createdAtMs;
  return services.filter(
    (one) => one.history?.rolledBackTo !== undefined && historyOf(timeline.convert(one)).sinceAtMs > recordedAtMs,
  );
}

/** False if the stack is too large to be recorded. */
function addFound(history: RevisionHistory, origin: Parameters<typeof normaliseOrigin>[0]): boolean {
  const recording = recordStack(history.view, history.stack, '');
  if (recording.content === '') return false;
  history.add({ cause: 'found', user: '', ...recording, state: 'superseded' }, normaliseOrigin(origin));
  history.closeOlder();
  return true;
}
