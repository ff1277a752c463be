import type { Service } from '@skep/contracts';
import { formerVersions, isMigration, runsOnce, sameTaskSpec } from '@skep/objects';
import { hasCompleted, runningMigrationOf, runningTaskOf } from '@skep/orchestration';
import { byName, nameOf, servicesOfStack } from '../../state/revision-content.ts';
import { computeRestoreSteps, firstStartOf } from './restore-steps.ts';
import type { RevisionHistory } from './revision-history.ts';

/** A first start that has taken longer may never become healthy, and must not block its own rollback. */
const FIRST_START_PROTECTED_MS = 10 * 60_000;

/**
 * The services that must not be interrupted yet. A deploy waits for running migrations. An automatic rollback also
 * waits for any other work that runs once, and while a new service fills its volume.
 */
export function protectedMigrations(history: RevisionHistory): readonly Service[] {
  const { view, stack, newest } = history;
  const isUndoing = newest?.state === 'applying' && newest.cause === 'rollback' && newest.user === '';
  return servicesOfStack(view, stack).filter(
    (service) =>
      runningMigrationOf(view, service) !== undefined ||
      (isUndoing && (isFillingVolume(history, service) || wouldStopRun(history, service))),
  );
}

function isFillingVolume({ view, timeline }: RevisionHistory, service: Service): boolean {
  const task = firstStartOf(view, service);
  if (task === undefined || formerVersions(service).length > 0) return false;
  const { appliedAtMs, timestampMs } = timeline.convert(task).status;
  return timeline.nowMs() - (appliedAtMs ?? timestampMs) < FIRST_START_PROTECTED_MS;
}

/** Work that the rollback leaves alone must not hold it up, because that work may never end. */
function wouldStopRun({ view, revisions }: RevisionHistory, service: Service): boolean {
  const [rollback, failed] = revisions;
  const target = revisions.find(({ number }) => number === rollback?.restoredNumber);
  const task = runsOnce(service, view.list('service')) ? runningTaskOf(view, service) : undefined;
  if (target === undefined || task === undefined) return false;
  const { removed, restored } = computeRestoreSteps(view, target, failed);
  const next = byName(restored).get(nameOf(service));
  return (
    removed.includes(service) || (next !== undefined && (next.skipRun || !sameTaskSpec(task.spec, next.spec.task)))
  );
}

/** Marks the unfinished migrations, so they stay protected when an automatic rollback restores their dependents. */
export function keepMigrationsProtected(history: RevisionHistory): void {
  const { view, services } = history;
  const migrations = services.filter((one) => isMigration(one, view.list('service')) && !hasCompleted(view, one));
  history.updated = migrations.map((one) => ({ ...one, migrationSpecVersion: one.specVersion }));
}
