import type { Service, Task } from '@skep/contracts';
import { formerVersions, isMigration } from '@skep/objects';
import { hasCompleted, runningMigrationOf } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { servicesOfStack } from '../../state/revision-content.ts';
import type { RevisionHistory } from './revision-history.ts';

/** A migration that has run for longer may hang, and must not block its own correction. */
const MIGRATION_PROTECTED_MS = 10 * 60_000;

/**
 * The services that must not be interrupted yet. A deploy waits for running migrations. An automatic rollback also
 * waits while a new service fills its volume.
 */
export function protectedMigrations({ view, stack, timeline, newest }: RevisionHistory): readonly Service[] {
  const nowMs = timeline.nowMs();
  const isUndoing = newest?.state === 'applying' && newest.cause === 'rollback' && newest.user === '';
  return servicesOfStack(view, stack).filter((service) => {
    const isNew = isUndoing && formerVersions(service).length === 0;
    const task = runningMigrationOf(view, service) ?? (isNew ? firstStartOf(view, service) : undefined);
    const status = task && timeline.convert(task).status;
    return status !== undefined && nowMs - (status.appliedAtMs ?? status.timestampMs) < MIGRATION_PROTECTED_MS;
  });
}

/** The task that may be initialising a new volume. */
export function firstStartOf(view: StoreView, { id }: Service): Task | undefined {
  return view.tasksOfService(id).find(({ status }) => status.state === 'starting' && status.firstStart);
}

/** Marks the unfinished migrations, so they stay protected when an automatic rollback restores their dependents. */
export function keepMigrationsProtected(history: RevisionHistory): void {
  const { view, services } = history;
  const migrations = services.filter((one) => isMigration(one, view.list('service')) && !hasCompleted(view, one));
  history.updated = migrations.map((one) => ({ ...one, migrationSpecVersion: one.specVersion }));
}
