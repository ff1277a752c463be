import { Gauge, type Registry } from '@skep/adapter-prometheus';
import type { Clock } from '@skep/ports';
import type { StoreView } from '@skep/store';
import {
  type BackupHealth,
  stateBackupHealth,
  volumeBackupHealth,
} from '../../volumes/backups/policies/backup-health.ts';

/** Gauges for each volume that has a policy or has been backed up, and for the cluster's state if it has a schedule. */
export function registerBackupMetrics(registry: Registry, view: StoreView, clock: Clock): void {
  const subjects = [
    { prefix: 'skep_volume_backup', label: 'volume', subject: 'a volume', read: volumeBackupHealth },
    { prefix: 'skep_state_backup', label: 'cluster', subject: "the cluster's state", read: stateBackupHealth },
  ];
  for (const { prefix, label, subject, read } of subjects) {
    const gauge = (suffix: string, help: string, valueOf: (facts: BackupHealth) => number): void => {
      new Gauge({
        name: `${prefix}_${suffix}`,
        help,
        labelNames: [label],
        registers: [registry],
        collect() {
          this.reset();
          for (const facts of read(view, clock.wallTimeMs())) this.set({ [label]: facts.name }, valueOf(facts));
        },
      });
    };
    gauge('failed', `1 if the latest backup of ${subject} failed, otherwise 0.`, ({ error }) =>
      Number(error !== undefined),
    );
    gauge('overdue', `1 if a scheduled backup of ${subject} is overdue, otherwise 0.`, (one) => Number(one.isOverdue));
    gauge(
      'success_timestamp_seconds',
      `When the latest successful backup of ${subject} ended; 0 if the repository has none.`,
      ({ succeededAtMs = 0 }) => succeededAtMs / 1000,
    );
  }
}
