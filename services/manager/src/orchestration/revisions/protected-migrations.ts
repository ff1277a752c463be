import type { Service } from '@skep/contracts';
import { isMigration } from '@skep/objects';
import { hasCompleted, runningMigrationOf } from '@skep/orchestration';
import { servicesOfStack } from './revision-content.ts';
import type { RevisionHistory } from './revision-history.ts';

/** A migration that has run for longer may hang, and must not block its own correction. */
const MIGRATION_PROTECTED_MS = 10 * 60_000;

/** The running migrations, which a deploy and an automatic rollback wait for. */
export function protectedMigrations({ view, stack, timeline }: RevisionHistory): readonly Service[] {
  const nowMs = timeline.nowMs();
  return servicesOfStack(view, stack).filter((service) => {
    const task = runningMigrationOf(view, service);
    const status = task && timeline.convert(task).status;
    return status !== undefined && nowMs - (status.appliedAtMs ?? status.timestampMs) < MIGRATION_PROTECTED_MS;
  });
}

/** An automatic rollback restores their dependents first, and that must not end what protects a migration. */
export function keepMigrationsProtected(history: RevisionHistory): void {
  const { view, services } = history;
  const migrations = services.filter((one) => isMigration(one, view.list('service')) && !hasCompleted(view, one));
  history.updated = migrations.map((one) => ({ ...one, migrationSpecVersion: one.specVersion }));
}
