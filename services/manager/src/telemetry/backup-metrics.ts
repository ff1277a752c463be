import { Gauge, type Registry } from '@skep/adapter-prometheus';
import type { BackupSchedule } from '@skep/contracts';
import { isBackupOverdue } from '@skep/objects';
import type { Clock } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { volumesWithPolicies } from '../backups/volume-policies.ts';

interface BackupFacts {
  readonly name: string;
  readonly hasFailed: boolean;
  readonly succeededAtMs: number | undefined;
  readonly schedule: BackupSchedule | undefined;
  /** When the schedule took effect. */
  readonly sinceMs: number;
}

/** Gauges for each volume that has a policy or has been backed up, and for the cluster's state if it has a schedule. */
export function registerBackupMetrics(registry: Registry, view: StoreView, clock: Clock): void {
  const subjects = [
    { prefix: 'skep_volume_backup', label: 'volume', subject: 'a volume', read: volumeFacts },
    { prefix: 'skep_state_backup', label: 'cluster', subject: "the cluster's state", read: stateFacts },
  ];
  const isOverdue = ({ schedule, succeededAtMs = 0, sinceMs }: BackupFacts): boolean =>
    schedule !== undefined && isBackupOverdue(schedule, Math.max(succeededAtMs, sinceMs), clock.wallTimeMs());
  for (const { prefix, label, subject, read } of subjects) {
    const gauge = (suffix: string, help: string, valueOf: (facts: BackupFacts) => number): void => {
      new Gauge({
        name: `${prefix}_${suffix}`,
        help,
        labelNames: [label],
        registers: [registry],
        collect() {
          this.reset();
          for (const facts of read(view)) this.set({ [label]: facts.name }, valueOf(facts));
        },
      });
    };
    gauge('failed', `1 if the latest backup of ${subject} failed, otherwise 0.`, (facts) => Number(facts.hasFailed));
    gauge('overdue', `1 if a scheduled backup of ${subject} is overdue, otherwise 0.`, (one) => Number(isOverdue(one)));
    gauge(
      'success_timestamp_seconds',
      `When the latest successful backup of ${subject} ended; 0 before the first.`,
      ({ succeededAtMs = 0 }) => succeededAtMs / 1000,
    );
  }
}

/** A volume with a schedule but no pin is never backed up, and becomes overdue. */
function volumeFacts(view: StoreView): readonly BackupFacts[] {
  const policies = volumesWithPolicies(view);
  const backedUp = view.list('pin').filter(({ backup }) => (backup?.succeededAtMs ?? backup?.error) !== undefined);
  return [...new Set([...policies.keys(), ...backedUp.map(({ id }) => id)])].map((name) => {
    const { backup } = view.get('pin', name) ?? {};
    const { service, policy } = policies.get(name) ?? {};
    return {
      name,
      hasFailed: backup?.error !== undefined,
      succeededAtMs: backup?.succeededAtMs,
      schedule: policy?.schedule,
      sinceMs: backup?.schedule?.sinceMs ?? service?.meta.updatedAtMs ?? 0,
    };
  });
}

function stateFacts(view: StoreView): readonly BackupFacts[] {
  const cluster = view.cluster();
  if (cluster?.backups?.state === undefined) return [];
  const { runs, succeededAtMs, schedule, status } = cluster.backups.state;
  const hasFailed = (runs[0]?.error ?? '') !== '';
  const sinceMs = status?.sinceMs ?? cluster.meta.updatedAtMs;
  return [{ name: cluster.spec.annotations.name, hasFailed, succeededAtMs, schedule, sinceMs }];
}
