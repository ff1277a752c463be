// When a rollback starts, and where it goes. The stack's operation applies it.
import { nameSome } from '@skep/base';
import type { RevisionOrigin, StackRevision } from '@skep/contracts';
import { normaliseOrigin } from '@skep/objects';
import { toReleasedService } from '@skep/orchestration';
import { computePartialUndo } from './partial-undo.ts';
import { keepMigrationsProtected, protectedMigrations } from './protected-migrations.ts';
import { computeRestoreSteps, describeUnfinishedRuns } from './restore-steps.ts';
import {
  areSameServices,
  contentOf,
  nameOf,
  type RecordedService,
  servicesOfStack,
} from '../../state/revision-content.ts';
import { type RevisionHistory, shortened, withoutWatch } from './revision-history.ts';

/** How long a rollback may make no progress. The default of "stack deploy --timeout". */
export const ROLLBACK_TIMEOUT_MS = 2 * 60_000;
const NAMED_MAX = 10;

/** Starts the revision that restores `target`. */
export function beginRollback(
  history: RevisionHistory,
  user: string,
  target: StackRevision,
  timeoutMs = ROLLBACK_TIMEOUT_MS,
  given?: RevisionOrigin,
): void {
  history.revisions = history.revisions.map((revision) =>
    revision.number > target.number ? { ...withoutWatch(revision), rolledBack: true } : revision,
  );
  const left = servicesOfStack(history.view, history.stack).filter((service) => !history.retired.includes(service));
  const found = history.releaseOf(left.map(toReleasedService));
  const watch = { token: '', leasedUntilMs: 0, rollbackOnFailure: false, timeoutMs, ...found };
  const origin = normaliseOrigin({ ...given, commit: target.origin?.commit });
  history.add({ cause: 'rollback', user, restoredNumber: target.number, watch }, origin);
  history.recordVariables(target.variables);
}

/** Fails the newest revision. A requested rollback starts in the same change, so no other deploy comes between. */
export function fail(history: RevisionHistory, error: string, file = ''): void {
  const { newest } = history;
  if (newest?.state === 'applying') {
    const before = history.revisions[1] && contentOf(history.revisions[1]);
    if (newest.cause === 'deploy' && areSameServices(before?.services ?? [], history.services))
      return history.dropNewest();
    history.markApplied(file);
    if (newest.cause === 'deploy') history.change(() => ({ incomplete: true }));
  }
  history.end({ state: 'failed', error: shortened(error) });
  if (newest?.watch?.rollbackOnFailure === true) rollBackFailed(history, error, newest.watch.timeoutMs);
}

/** Starts the automatic rollback of the newest revision, unless there is nothing to return to. */
export function rollBackFailed(history: RevisionHistory, error: string, timeoutMs: number): void {
  const target = history.lastGood();
  if (target === undefined) return;
  const later = history.revisions.filter(({ number }) => number > target.number);
  const undone = computePartialUndo(history.view, target, later)?.names;
  if (undone?.size === 0) return;
  if (undone)
    history.change(() => ({
      error: shortened(`${error} The rollback is limited to ${nameSome([...undone], NAMED_MAX)}.`),
    }));
  beginRollback(history, '', target, Math.max(ROLLBACK_TIMEOUT_MS, timeoutMs));
  keepMigrationsProtected(history);
}

/**
 * Adds to a failed deploy's error the runs that its automatic rollback is about to stop or hide. One may fail long
 * after the deploy, while the rollback waits for it. False if there is nothing to add.
 */
export function noteUnfinishedRuns(
  history: RevisionHistory,
  target: StackRevision,
  awaited = protectedMigrations(history),
): boolean {
  const [rollback, failed, ...older] = history.revisions;
  if (rollback?.user !== '' || failed?.state !== 'failed') return false;
  const steps = computeRestoreSteps(history.view, target, failed);
  const notes = describeUnfinishedRuns(history.view, steps, awaited.map(nameOf));
  const error = shortened([failed.error, ...notes.filter((note) => !failed.error.includes(note))].join(' '));
  if (error !== failed.error) history.revisions = [rollback, { ...failed, error }, ...older];
  return error !== failed.error;
}

/** Ends an automatic rollback that waits for a migration, because a user's rollback to `target` stops that. */
export function handOver(history: RevisionHistory, target: StackRevision): void {
  noteUnfinishedRuns(history, target, []);
  history.supersede('Another rollback has taken over.');
}

/**
 * Where a rollback goes by default: one step back. Changes since the newest revision are such a step, unless they
 * were rollbacks of single services. A rollback stands where the revision that it restored stood.
 */
export function defaultTarget(history: RevisionHistory): StackRevision | undefined {
  const { newest, services, revisions } = history;
  const recorded = (newest && contentOf(newest)?.services) ?? [];
  const hasChanged = !areSameServices(recorded, services);
  const undone = new Set(services.flatMap(({ history, spec }) => (history?.rolledBackTo ? [nameOf({ spec })] : [])));
  const isKept = (service: RecordedService): boolean => !undone.has(nameOf(service));
  if (!areSameServices(recorded.filter(isKept), services.filter(isKept))) return history.lastGood();
  let position = newest?.number;
  for (const { number, restoredNumber } of revisions) if (number === position) position = restoredNumber ?? number;
  return history.lastGood(position) ?? (hasChanged || newest?.state === 'failed' ? history.lastGood() : undefined);
}
