import type {
  BackupScheduleStatus,
  Cluster,
  JobStatus,
  Meta,
  Node,
  RouteCertificate,
  Service,
  StackRevision,
  Task,
  VolumePin,
} from '@skep/contracts';
import { resolveRestartPolicy } from '@skep/objects';
import { hasUnknownOutcome } from '../hold.ts';
import { BACK_OFF_MS_MAX } from '../slots/back-off.ts';
import { isInFuture, withPastTimes, withRepaired } from './future-times.ts';
import { repairBackupSchedule, repairJobSchedule } from './schedule-times.ts';

/** Longer than any lease that the API takes on a container's record. */
const LEASE_MS_MAX = 60_000;

/** Rebalancing, state backups and the pruning of the backup repository. */
export function repairCluster(cluster: Cluster, now: number): Cluster {
  return withRepaired(withPastTimes(cluster, now, 'rebalanceRequestedAtMs'), 'backups', (backups) =>
    withRepaired(withPastTimes(backups, now, 'prunedAtMs'), 'state', (state) =>
      withRepaired(state, 'status', (status) => repairBackupSchedule(status, now)),
    ),
  );
}

/** Drain deadlines, evacuations, rebalancing, and the delays after a node went down. */
export function repairNode(node: Node, now: number): Node {
  let repaired = withPastTimes(node, now, 'drainStartedAtMs', 'usableSinceAtMs');
  repaired = withRepaired(repaired, 'evacuation', (evacuation) => withPastTimes(evacuation, now, 'startedAtMs'));
  return withRepaired(repaired, 'status', (status) => withPastTimes(status, now, 'sinceAtMs'));
}

/** Updates, autoscaling, schedules and the removal of finished jobs. */
export function repairService(service: Service, now: number): Service {
  let repaired = withRepaired(service, 'updateStatus', (status) =>
    withPastTimes(status, now, 'startedAtMs', 'resumedAtMs', 'prepulledAtMs'),
  );
  repaired = withRepaired(repaired, 'history', (history) => withPastTimes(history, now, 'sinceAtMs'));
  repaired = withRepaired(repaired, 'autoscaleStatus', (status) =>
    withRepaired(withPastTimes(status, now, 'decidedAtMs'), 'lastChange', (last) => withPastTimes(last, now, 'atMs')),
  );
  return withRepaired(repaired, 'jobStatus', (status) => repairJobSchedule(repairRuns(status, now), now));
}

function repairRuns(status: JobStatus, now: number): JobStatus {
  const runs = status.runs.map((run) => withPastTimes(run, now, 'startedAtMs', 'endedAtMs'));
  return runs.every((run, index) => run === status.runs[index]) ? status : { ...status, runs };
}

/** Restart delays, back-off, the monitor time, delay and deadline of updates, and the window after a move. */
export function repairTask(task: Task, service: Service | undefined, now: number): Task {
  let repaired = withRepaired(task, 'status', (status) =>
    withPastTimes(status, now, 'appliedAtMs', 'runningSinceMs', 'servedUntilMs'),
  );
  repaired = withRepaired(repaired, 'status', (status) =>
    withRepaired(status, 'routePorts', (ports) => withPastTimes(ports, now, 'changedAtMs')),
  );
  repaired = withRepaired(repaired, 'relocation', (relocation) => withPastTimes(relocation, now, 'atMs'));
  if (task.status.prepull !== undefined) repaired = rewrittenIfInFuture(repaired, now);
  const startsAtMs = task.startNotBeforeMs ?? task.meta.createdAtMs;
  if (task.desiredState !== 'ready' || !isInFuture(startsAtMs, now)) return repaired;
  if (task.startNotBeforeMs === undefined) return { ...repaired, startNotBeforeMs: now };
  const delayMs = Math.max(...[task.spec, service?.spec.task ?? task.spec].map((s) => resolveRestartPolicy(s).delayMs));
  const isPossible = !isInFuture(startsAtMs, now + Math.max(delayMs, BACK_OFF_MS_MAX));
  return isPossible ? repaired : { ...repaired, startNotBeforeMs: now + delayMs };
}

/**
 * The time at which a task was given up, which tells whether its node has been back since. It must not move to before
 * the time at which the node went down, so it waits for that one's repair.
 */
export function repairUnknownOutcome(task: Task, node: Node | undefined, now: number): Task {
  if (!hasUnknownOutcome(task) || (node?.status.sinceAtMs ?? 0) > now) return task;
  return withRepaired(task, 'status', (status) => withPastTimes(status, now, 'timestampMs'));
}

export function repairPin(pin: VolumePin, now: number): VolumePin {
  const repair = (status: BackupScheduleStatus): BackupScheduleStatus => repairBackupSchedule(status, now);
  return withRepaired(pin.unused ? rewrittenIfInFuture(pin, now) : pin, 'backup', (backup) =>
    withRepaired(withRepaired(backup, 'schedule', repair), 'verification', (verification) =>
      withRepaired(verification, 'schedule', repair),
    ),
  );
}

/** The stability check and timeout of a release. */
export function repairRevision(revision: StackRevision, now: number): StackRevision {
  return withRepaired(revision, 'watch', (watch) =>
    withRepaired(watch, 'release', (release) => withPastTimes(release, now, 'appliedAtMs')),
  );
}

export function repairLease<T extends { readonly leasedUntilMs: number }>(record: T, now: number): T {
  const latestMs = now + LEASE_MS_MAX;
  return isInFuture(record.leasedUntilMs, latestMs) ? { ...record, leasedUntilMs: latestMs } : record;
}

/** Renewal, back-off, the budget of orders, DNS records, and the removal of an unused certificate. */
export function repairCertificate(certificate: RouteCertificate, now: number): RouteCertificate {
  let repaired = withRepaired(withPastTimes(certificate, now, 'unusedSinceMs'), 'issued', (issued) =>
    withPastTimes(issued, now, 'obtainedAtMs'),
  );
  repaired = withRepaired(repaired, 'challengeRecords', (records) =>
    records.items.some(({ changedAtMs }) => isInFuture(changedAtMs, now))
      ? { items: records.items.map((record) => withPastTimes(record, now, 'changedAtMs')) }
      : records,
  );
  return withRepaired(repaired, 'acme', (before) => {
    let acme = withRepaired(before, 'backoff', (backoff) => withPastTimes(backoff, now, 'failedAtMs'));
    acme = withRepaired(acme, 'failedCheck', (check) => withPastTimes(check, now, 'sinceMs'));
    acme = withRepaired(acme, 'renewal', (advice) => withPastTimes(advice, now, 'askedAtMs'));
    return withRepaired(acme, 'orderedAtMs', (times) =>
      times.some((atMs) => isInFuture(atMs, now)) ? times.map((atMs) => Math.min(atMs, now)) : times,
    );
  });
}

/** Returns a copy, which the caller treats as a change. Writing it corrects `updatedAtMs`. */
function rewrittenIfInFuture<T extends { readonly meta: Meta }>(object: T, now: number): T {
  return isInFuture(object.meta.updatedAtMs, now) ? { ...object } : object;
}
