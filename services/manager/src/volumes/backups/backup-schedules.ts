import { mustExist } from '@skep/base';
import type { BackupScheduleStatus, VolumeBackupPolicy, VolumePin } from '@skep/contracts';
import { computeScheduleStep, isLocalVolume, lastBackupOf, NO_BACKUP_REPOSITORY, volumeRemedy } from '@skep/objects';
import { placeOfPin } from '@skep/scheduling';
import type { ChangeEvent, StoreView } from '@skep/store';
import type { KeyedDecision, KeyedPlan } from '../../state/reconcile/keyed-controller.ts';
import { isAway } from '../local-volumes/moves/move-refusals.ts';
import {
  firstBusyRefusal,
  startOperation,
  withEndedOperation,
  writePins,
} from '../local-volumes/operations/operation-records.ts';
import { BACKUP_STATE, type BackupRequest, VERIFICATION_STATE } from '../local-volumes/operations/operation-state.ts';
import { kindOf } from '../local-volumes/operations/phases.ts';
import { withBackupResult } from './backup-runner.ts';
import { backupSetOf, methodOfSet, verifiedSetOf } from './backup-sets.ts';
import { withStoredPolicy } from './stored-policies.ts';
import { withVerification } from './verification-status.ts';
import { isPolicySuspended, volumesWithPolicies } from './volume-policies.ts';

const ALL = ['schedules'];
/** Limits how late a backup is after the clock has been set. */
const SLEEP_MS_MAX = 60_000;

interface Occasion {
  readonly view: StoreView;
  readonly nowMs: number;
  readonly newId: () => string;
}

/** One pass over the pins. `latest` gives a pin with the changes so far. */
interface Pass extends Occasion {
  readonly latest: (pin: VolumePin) => VolumePin;
}

/** The pins that change, and when to look again. */
interface Step {
  readonly pins?: readonly VolumePin[];
  readonly untilMs?: number;
}

/**
 * Stores each volume's policy with its pin, starts the backups and verifications that are due, and records the backups
 * that cannot start as failures.
 */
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
  const versions = event.action === 'updated' ? [event.object, event.previous] : [event.object];
  return versions.some(({ spec }) => spec.task.container.mounts.some(isLocalVolume));
}

function computeSchedules(occasion: Occasion): KeyedPlan {
  const { view, nowMs } = occasion;
  const policies = volumesWithPolicies(view);
  const changed = new Map<string, VolumePin>();
  const latest = (pin: VolumePin): VolumePin => changed.get(pin.id) ?? pin;
  let requeueAtMs: number | undefined;
  // A backup goes before a verification that is due at the same time.
  for (const compute of [computePolicy, computeBackup, computeVerification]) {
    for (const pin of view.list('pin')) {
      const { pins = [], untilMs } = compute({ ...occasion, latest }, latest(pin), policies.get(pin.id)?.policy);
      for (const after of pins) changed.set(after.id, after);
      if (untilMs !== undefined) requeueAtMs = Math.min(requeueAtMs ?? nowMs + SLEEP_MS_MAX, untilMs);
    }
  }
  // The pins of one operation change together.
  const groups = Map.groupBy(changed.values(), ({ id, operation }) => operation?.id ?? id);
  return { changes: [...groups.values()].map(writePins), ...(requeueAtMs !== undefined && { requeueAtMs }) };
}

function computePolicy({ view }: Pass, pin: VolumePin): Step {
  const after = withStoredPolicy(view, pin);
  return after === pin ? {} : { pins: [after] };
}

function computeBackup(pass: Pass, pin: VolumePin, policy: VolumeBackupPolicy | undefined): Step {
  const { view, nowMs, newId } = pass;
  if (policy?.schedule === undefined)
    return pin.backup?.schedule === undefined ? {} : { pins: [withoutSchedule(view, pin)] };
  const step = computeScheduleStep(policy.schedule, pin.backup?.schedule, nowMs);
  const obstacle = backupObstacleOf(view, pin);
  const request = { volume: pin.id, method: policy.method, isScheduled: true, allowsEmpty: false };
  const failed = (error: string): VolumePin =>
    pin.operation !== undefined || pin.backup?.error === error ? pin : withFailure(pass, pin, request, error);
  const later = (...pins: readonly VolumePin[]): Step => ({
    pins: pins.filter((one) => one !== pin),
    untilMs: nowMs + SLEEP_MS_MAX,
  });
  if (step.kind === 'wait') {
    const { error, ...backup } = pin.backup ?? {};
    const cleared = error === NO_BACKUP_REPOSITORY ? { ...pin, backup } : pin;
    // A missing repository is reported at once, not at night.
    const after = obstacle === NO_BACKUP_REPOSITORY ? failed(obstacle) : cleared;
    return { ...later(after), untilMs: step.untilMs ?? nowMs + SLEEP_MS_MAX };
  }
  const set = backupSetOf(view, pin, policy.method).map((one) => (one.id === pin.id ? pin : pass.latest(one)));
  const { operation: running } = pin;
  const isCovered = running && kindOf(running) === 'backup' && set.every(({ id }) => running.volumes.includes(id));
  if (step.kind === 'begin' || isCovered === true) return later(withStatus(pin, step.status));
  if (set.some(({ operation, doubt }) => operation !== undefined || doubt?.conflict === '')) return later();
  if (step.kind === 'miss') return later(withStatus(failed(obstacle ?? step.error), step.status));
  if (view.get('node', pin.nodeId)?.status.mayBeStalled === true) return later();
  // It stays due, and starts if the obstacle goes in time.
  const refusal = obstacle ?? firstBusyRefusal(set);
  if (refusal !== undefined) return later(failed(refusal));
  const parameters = BACKUP_STATE.write({ ...request, method: methodOfSet(view, set, policy.method) });
  const { operation } = startOperation(set, { id: newId(), kind: 'backup', nowMs, parameters });
  return later(...set.map((one) => ({ ...(one === pin ? withStatus(pin, step.status) : one), operation })));
}

/** A verification stops nothing, so it runs however late it is. */
function computeVerification(pass: Pass, pin: VolumePin, policy: VolumeBackupPolicy | undefined): Step {
  const { view, nowMs, newId } = pass;
  const { schedule: before, ...results } = pin.backup?.verification ?? {};
  const schedule = policy?.verification?.schedule;
  // A failure stays, because a verification by hand ends it, and a rename suspends the schedule for a moment.
  if (policy === undefined || schedule === undefined)
    return before === undefined ? {} : { pins: [withVerification(pin, results)] };
  const step = computeScheduleStep(schedule, before, nowMs);
  const untilMs = nowMs + SLEEP_MS_MAX;
  if (step.kind === 'wait') return { untilMs: step.untilMs ?? untilMs };
  const handled = withVerification(pin, { ...pin.backup?.verification, schedule: step.status });
  const isCovered = pin.operation?.verifies === true;
  if (step.kind === 'begin' || isCovered || lastBackupOf(view.cluster(), pin).atMs === undefined)
    return { pins: [handled], untilMs };
  const set = verifiedSetOf(view, pin, policy.method).map((one) => (one.id === pin.id ? handled : pass.latest(one)));
  if (backupObstacleOf(view, pin) !== undefined || firstBusyRefusal(set) !== undefined) return { untilMs };
  const request = { id: newId(), kind: 'verification', nowMs, targetNodeId: pin.nodeId } as const;
  const { operation } = startOperation(set, { ...request, parameters: VERIFICATION_STATE.write({ volume: pin.id }) });
  return { pins: set.map((one) => ({ ...one, operation })), untilMs };
}

function withFailure({ nowMs, newId }: Occasion, pin: VolumePin, request: BackupRequest, error: string): VolumePin {
  const parameters = BACKUP_STATE.write(request);
  const { operation } = startOperation([pin], { id: newId(), kind: 'backup', nowMs, parameters });
  const ended = withEndedOperation({ ...pin, operation }, { state: 'failed', error, needsCleanup: false }, nowMs);
  return withBackupResult(ended, mustExist(ended.history?.items[0], 'the failed backup'));
}

function withStatus(pin: VolumePin, schedule: BackupScheduleStatus): VolumePin {
  return { ...pin, backup: { ...pin.backup, schedule } };
}

/** A failure of a schedule that no longer exists would raise an alert for ever. A suspended one may come back. */
function withoutSchedule(view: StoreView, pin: VolumePin): VolumePin {
  const { schedule: _, ...results } = pin.backup ?? {};
  const { error, quoted: __, ...cleared } = results;
  return { ...pin, backup: error !== NO_BACKUP_REPOSITORY && isPolicySuspended(view, pin.id) ? results : cleared };
}
