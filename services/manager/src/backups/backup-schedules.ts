import { mustExist } from '@skep/base';
import type { BackupSchedule, BackupScheduleStatus, VolumeBackupPolicy, VolumePin } from '@skep/contracts';
import { computeScheduleStep, NO_BACKUP_REPOSITORY, volumeRemedy } from '@skep/objects';
import { pinWrite, placeOfPin } from '@skep/scheduling';
import type { ChangeEvent, StoreView } from '@skep/store';
import type { KeyedDecision, KeyedPlan } from '../reconcile/keyed-controller.ts';
import { isAway } from '../volume-data/moves/move-refusals.ts';
import { startOperation, withEndedOperation } from '../volume-data/operations/operation-records.ts';
import { withBackupResult } from './backup-runner.ts';
import { fromBackupParameters } from './operation-parameters.ts';
import { volumesWithPolicies } from './volume-policies.ts';

const ALL = ['schedules'];
/** Limits how late a backup is after the clock has been set. */
const SLEEP_MS_MAX = 60_000;

interface Occasion {
  readonly view: StoreView;
  readonly nowMs: number;
  readonly newId: () => string;
}

/** Starts the backups of volumes that are due, and records those that cannot start as failures. */
export function backupSchedules(newId: () => string): KeyedDecision {
  return {
    name: 'backup-schedules',
    keysOf: (event) => (concerns(event) ? ALL : []),
    allKeys: () => ALL,
    compute: (view, _key, nowMs) => computeSchedules({ view, nowMs, newId }),
  };
}

/** Why a volume's files cannot be read now; undefined if they can. */
export function backupObstacleOf(view: StoreView, pin: VolumePin): string | undefined {
  if (view.cluster()?.backups === undefined) return NO_BACKUP_REPOSITORY;
  if (pin.nodeId === '') return `The volume "${pin.id}" was released, and has no data yet. Start a task with it first.`;
  const node = view.get('node', pin.nodeId);
  const subject = `The volume "${pin.id}" is on node ${placeOfPin(view, pin)}`;
  if (node === undefined) return `${subject}, which has left the cluster. ${volumeRemedy(pin.id, 'removed')}`;
  return isAway(node) ? `${subject}, which is ${node.status.state}. Wait for the node.` : undefined;
}

function concerns(event: ChangeEvent): boolean {
  if (event.kind === 'node')
    return event.action !== 'updated' || event.previous.status.state !== event.object.status.state;
  if (event.kind !== 'service') return event.kind === 'pin' || event.kind === 'cluster';
  return (
    (event.object.spec.backups ?? (event.action === 'updated' ? event.previous.spec.backups : undefined)) !== undefined
  );
}

function computeSchedules(occasion: Occasion): KeyedPlan {
  const { view, nowMs } = occasion;
  const policies = volumesWithPolicies(view);
  const changed: VolumePin[] = [];
  let requeueAtMs: number | undefined;
  for (const pin of view.list('pin')) {
    const policy = policies.get(pin.id)?.policy;
    if (policy?.schedule === undefined) {
      if (pin.backup?.schedule !== undefined) changed.push(withoutSchedule(pin));
      continue;
    }
    const { after, untilMs = Number.POSITIVE_INFINITY } = computePin(occasion, pin, policy, policy.schedule);
    if (after !== pin) changed.push(after);
    requeueAtMs = Math.min(requeueAtMs ?? nowMs + SLEEP_MS_MAX, untilMs);
  }
  return { changes: changed.map(pinWrite), ...(requeueAtMs !== undefined && { requeueAtMs }) };
}

function computePin(
  occasion: Occasion,
  pin: VolumePin,
  policy: VolumeBackupPolicy,
  schedule: BackupSchedule,
): { readonly after: VolumePin; readonly untilMs?: number | undefined } {
  const step = computeScheduleStep(schedule, pin.backup?.schedule, occasion.nowMs);
  const obstacle = backupObstacleOf(occasion.view, pin);
  const failed = (error: string): VolumePin =>
    pin.operation !== undefined || pin.backup?.error === error ? pin : withFailure(occasion, pin, policy, error);
  if (step.kind === 'wait') {
    // A missing repository is reported at once, not at night.
    if (obstacle === NO_BACKUP_REPOSITORY) return { after: failed(obstacle), untilMs: step.untilMs };
    const { error, ...backup } = pin.backup ?? {};
    return { after: error === NO_BACKUP_REPOSITORY ? { ...pin, backup } : pin, untilMs: step.untilMs };
  }
  if (step.kind === 'begin' || pin.operation?.kind === 'backup') return { after: withStatus(pin, step.status) };
  if (pin.operation !== undefined) return { after: pin };
  if (step.kind === 'miss') return { after: withStatus(failed(obstacle ?? step.error), step.status) };
  // It stays due, and starts if the obstacle goes in time.
  if (obstacle !== undefined) return { after: failed(obstacle) };
  return { after: withStatus(withBackup(occasion, pin, policy), step.status) };
}

function withBackup({ nowMs, newId }: Occasion, pin: VolumePin, { method }: VolumeBackupPolicy): VolumePin {
  const parameters = fromBackupParameters({ method, isScheduled: true, allowsEmpty: false });
  return { ...pin, operation: startOperation([pin], { id: newId(), kind: 'backup', nowMs, parameters }).operation };
}

function withFailure(occasion: Occasion, pin: VolumePin, policy: VolumeBackupPolicy, error: string): VolumePin {
  const result = { state: 'failed', error, needsCleanup: false } as const;
  const ended = withEndedOperation(withBackup(occasion, pin, policy), result, occasion.nowMs);
  return withBackupResult(ended, mustExist(ended.history?.items[0], 'the failed backup'));
}

function withStatus(pin: VolumePin, schedule: BackupScheduleStatus): VolumePin {
  return { ...pin, backup: { ...pin.backup, schedule } };
}

/** A failure of a schedule that no longer exists would raise an alert for ever. */
function withoutSchedule(pin: VolumePin): VolumePin {
  const { schedule: _, error: __, ...backup } = pin.backup ?? {};
  return { ...pin, backup };
}
