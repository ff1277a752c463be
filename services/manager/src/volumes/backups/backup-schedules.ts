import { mustExist } from '@skep/base';
import type {
  BackupMethod,
  BackupSchedule,
  BackupScheduleStatus,
  VolumeBackupPolicy,
  VolumeBackupStatus,
  VolumeOperation,
  VolumePin,
} from '@skep/contracts';
import { computeScheduleStep, isLocalVolume, lastBackupOf, NO_BACKUP_REPOSITORY, volumeRemedy } from '@skep/objects';
import { placeOfPin } from '@skep/scheduling';
import type { ChangeEvent, StoreView } from '@skep/store';
import type { KeyedDecision, KeyedPlan } from '../../state/reconcile/keyed-controller.ts';
import { isAway } from '../local-volumes/moves/move-refusals.ts';
import {
  firstBusyRefusal,
  groupIdOf,
  startOperation,
  wholeOperation,
  withEndedOperation,
  writePins,
} from '../local-volumes/operations/operation-records.ts';
import { VERIFICATION_STATE } from '../local-volumes/operations/operation-state.ts';
import { kindOf } from '../local-volumes/operations/phases.ts';
import { compactPins } from '../local-volumes/operations/pin-writes.ts';
import { withBackupResult } from './backup-runner.ts';
import { backupSetOf, methodOfSet, verifiedSetOf } from './policies/backup-sets.ts';
import {
  type BackupPart,
  backupPartsOf,
  savedPinsOf,
  withBackup,
  withoutVerification,
} from './policies/stack-volumes.ts';
import { withStoredPolicy } from './policies/stored-policies.ts';
import { withVerification } from './verdicts/verification-status.ts';
import { isPolicySuspended, volumesWithPolicies } from './policies/volume-policies.ts';

const ALL = ['schedules'];
/** Limits how late a backup is after the clock has been set. */
const SLEEP_MS_MAX = 60_000;
/** How long a scheduled backup waits before it ends a verification. It is skipped if it cannot start within an hour. */
const VERIFICATION_WAIT_MS_MAX = 30 * 60_000;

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
  // Of what is due at the same time, a stack's backup goes before a volume's, which it covers. Verifications come last.
  for (const compute of [computePolicy, computeStackBackup, computeVolumeBackup, computeVerification]) {
    for (const pin of view.list('pin')) {
      const { pins = [], untilMs } = compute({ ...occasion, latest }, latest(pin), policies.get(pin.id)?.policy);
      for (const after of pins) changed.set(after.id, after);
      if (untilMs !== undefined) requeueAtMs = Math.min(requeueAtMs ?? nowMs + SLEEP_MS_MAX, untilMs);
    }
  }
  // The pins of one operation change together.
  const groups = Map.groupBy(changed.values(), ({ id, operation }) => (operation ? groupIdOf(operation) : id));
  const changes = [...groups.values()].map((pins) => compactPins(view, writePins(pins)));
  return { changes, ...(requeueAtMs !== undefined && { requeueAtMs }) };
}

function computePolicy({ view }: Pass, pin: VolumePin): Step {
  const after = withStoredPolicy(view, pin);
  return after === pin ? {} : { pins: [after] };
}

/** One of the two schedules that a volume can be on. */
interface Series {
  readonly status: 'schedule' | 'stackSchedule';
  readonly schedule: BackupSchedule | undefined;
  readonly stack?: string | undefined;
  readonly method: BackupMethod;
  readonly parts: () => readonly BackupPart[];
}

function computeVolumeBackup(pass: Pass, pin: VolumePin, policy: VolumeBackupPolicy | undefined): Step {
  const { view } = pass;
  const { schedule, method = 'pause' } = policy ?? {};
  const parts = (): readonly BackupPart[] => {
    const pins = backupSetOf(view, pin, method);
    return [{ pins, method: methodOfSet(view, pins, method) }];
  };
  return computeBackup(pass, pin, { status: 'schedule', schedule, method, parts });
}

/** Each volume follows its stack's schedule. The first one that is due starts the backup, which covers the others. */
function computeStackBackup(pass: Pass, pin: VolumePin, policy: VolumeBackupPolicy | undefined): Step {
  const { stack } = pin;
  const { excluded, method = 'pause' } = policy ?? {};
  const schedule = excluded === true || stack === undefined ? undefined : policy?.stack?.schedule;
  const parts = (): readonly BackupPart[] => backupPartsOf(pass.view, savedPinsOf(pass.view, stack ?? ''));
  return computeBackup(pass, pin, { status: 'stackSchedule', schedule, stack, method, parts });
}

function computeBackup(pass: Pass, pin: VolumePin, series: Series): Step {
  const { view, nowMs, newId } = pass;
  const { schedule, stack } = series;
  const before = pin.backup?.[series.status];
  if (schedule === undefined) return before === undefined ? {} : { pins: [withoutSchedule(view, pin, series)] };
  const step = computeScheduleStep(schedule, before, nowMs);
  const failed = (error: string): VolumePin =>
    pin.operation !== undefined || pin.backup?.error === error ? pin : withFailure(pass, pin, series, error);
  const later = (...pins: readonly VolumePin[]): Step => ({
    pins: pins.filter((one) => one !== pin),
    untilMs: nowMs + SLEEP_MS_MAX,
  });
  if (step.kind === 'wait') {
    const { error, ...backup } = pin.backup ?? {};
    const cleared = error === NO_BACKUP_REPOSITORY ? { ...pin, backup } : pin;
    // A missing repository is reported at once, not at night.
    const after = view.cluster()?.backups === undefined ? failed(NO_BACKUP_REPOSITORY) : cleared;
    return { ...later(after), untilMs: step.untilMs ?? nowMs + SLEEP_MS_MAX };
  }
  const handled = (one: VolumePin): VolumePin => withStatus(one, series, step.status);
  const parts = series
    .parts()
    .map((part) => ({ ...part, pins: part.pins.map((one) => (one.id === pin.id ? pin : pass.latest(one))) }));
  const set = parts.flatMap(({ pins }) => pins);
  const { operation: running } = pin;
  const covers = (operation: VolumeOperation): boolean =>
    operation.stack !== undefined || (stack === undefined && set.every(({ id }) => operation.volumes.includes(id)));
  const isCovered = running !== undefined && kindOf(running) === 'backup' && covers(wholeOperation(view, running));
  if (step.kind === 'begin' || isCovered || !set.includes(pin)) return later(handled(pin));
  const hasWaited = computeScheduleStep(schedule, before, nowMs - VERIFICATION_WAIT_MS_MAX).kind !== 'wait';
  const taken = hasWaited ? set.map(withoutVerification) : set;
  if (taken.some(({ operation, doubt }) => operation !== undefined || doubt?.conflict === '')) return later();
  const obstacle = set.map((one) => backupObstacleOf(view, one)).find(Boolean);
  if (step.kind === 'miss') return later(handled(failed(obstacle ?? step.error)));
  if (set.some(({ nodeId }) => view.get('node', nodeId)?.status.mayBeStalled === true)) return later();
  // It stays due, and starts if the obstacle goes in time.
  const refusal = obstacle ?? firstBusyRefusal(taken);
  if (refusal !== undefined) return later(failed(refusal));
  const started = withBackup(view, parts, { isScheduled: true }, { id: newId(), nowMs, stack });
  return later(...started.map((one) => (one.id === pin.id ? handled(one) : one)));
}

/** A verification stops nothing, so it runs however late it is. */
function computeVerification(pass: Pass, pin: VolumePin, policy: VolumeBackupPolicy | undefined): Step {
  const { view, nowMs, newId } = pass;
  const { schedule: before, ...results } = pin.backup?.verification ?? {};
  const own = policy?.verification?.schedule;
  const schedule = own ?? (policy?.excluded === true ? undefined : policy?.stack?.verifySchedule);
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
  const parameters = VERIFICATION_STATE.write({ volume: pin.id, isOfStack: own === undefined });
  const { operation } = startOperation(set, { ...request, parameters });
  return { pins: set.map((one) => ({ ...one, operation })), untilMs };
}

function withFailure(
  { view, nowMs, newId }: Occasion,
  pin: VolumePin,
  { stack, method }: Series,
  error: string,
): VolumePin {
  const [started = pin] = withBackup(
    view,
    [{ pins: [pin], method }],
    { isScheduled: true },
    { id: newId(), nowMs, stack },
  );
  const ended = withEndedOperation(started, { state: 'failed', error, needsCleanup: false }, nowMs);
  return withBackupResult(ended, mustExist(ended.history?.items[0], 'the failed backup'));
}

function withStatus(pin: VolumePin, { status }: Series, value: BackupScheduleStatus): VolumePin {
  return { ...pin, backup: { ...pin.backup, [status]: value } };
}

/** Drops a schedule's status. Its error would alert for ever, so it goes too, unless the policy is only suspended. */
function withoutSchedule(view: StoreView, pin: VolumePin, { status }: Series): VolumePin {
  const { [status]: _, ...results }: VolumeBackupStatus = pin.backup ?? {};
  const { error, quoted: __, ...cleared } = results;
  return { ...pin, backup: error !== NO_BACKUP_REPOSITORY && isPolicySuspended(view, pin.id) ? results : cleared };
}
