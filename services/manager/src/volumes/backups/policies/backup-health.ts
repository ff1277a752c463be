import type { BackupSchedule, QuotedOutput, VolumeBackupPolicy, VolumeOperation, VolumePin } from '@skep/contracts';
import { isBackupOverdue, isDefaultPolicy, isStateBackupElsewhere, lastBackupOf, stackPolicyOf } from '@skep/objects';
import { isInFuture } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { savedPinsOf } from './stack-volumes.ts';
import { isPolicySuspended, policyOf, volumesWithPolicies } from './volume-policies.ts';

/** How the backups of a volume, or of the cluster's state, are going. */
export interface BackupHealth {
  readonly name: string;
  /** Why the latest backup failed. Undefined if it did not. */
  readonly error: string | undefined;
  readonly quoted?: QuotedOutput | undefined;
  /** Counts only the present repository. */
  readonly succeededAtMs: number | undefined;
  /** The same by the clock of the volume's node, if that contradicts it. */
  readonly nodeAtMs?: number | undefined;
  /** All successes were in former repositories. */
  readonly isElsewhere: boolean;
  /** A change of the repository does not make a schedule late. */
  readonly isOverdue: boolean;
  /** Set if all of this is about the backups of that stack, and so may hold for its other volumes too. */
  readonly stack?: string | undefined;
}

/**
 * The health of each volume that has a policy or has been backed up, unless it is excluded. A volume with a schedule of
 * its own but no pin becomes overdue.
 */
export function volumeBackupHealth(view: StoreView, nowMs: number): readonly BackupHealth[] {
  const policies = volumesWithPolicies(view);
  const backedUp = view.list('pin').filter(({ backup }) => (backup?.succeededAtMs ?? backup?.error) !== undefined);
  const stacks = new Set(view.list('pin').flatMap(({ stack, backup }) => (backup?.stackSchedule && stack) ?? []));
  const saved = new Set([...stacks].flatMap((stack) => savedPinsOf(view, stack).map(({ id }) => id)));
  return [...new Set([...policies.keys(), ...backedUp.map(({ id }) => id)])].flatMap((name) => {
    const pin = view.get('pin', name);
    const { service, policy } = policies.get(name) ?? {};
    if (isLeftOut(policy) || (pin === undefined && policy !== undefined && isDefaultPolicy(policy))) return [];
    const { quoted, succeededAtMs, schedule, stackSchedule } = pin?.backup ?? {};
    const error = isPolicySuspended(view, name) ? undefined : pin?.backup?.error;
    const { atMs, nodeAtMs, isElsewhere } = lastBackupOf(view.cluster(), pin);
    const isLateFor = (one: BackupSchedule | undefined, sinceMs = service?.meta.updatedAtMs ?? 0): boolean =>
      isLate(one, { succeededAtMs, nodeAtMs, error }, sinceMs, nowMs);
    const ofStack = saved.has(name) ? stackPolicyOf(policy)?.schedule : undefined;
    const isOverdue = isLateFor(policy?.schedule, schedule?.sinceMs) || isLateFor(ofStack, stackSchedule?.sinceMs);
    const failure = error === undefined ? undefined : lastFailureOf(pin);
    const stack = failure ? failure.stack?.name : ofStack && policy?.schedule === undefined ? pin?.stack : undefined;
    return { name, error, quoted, succeededAtMs: atMs, nodeAtMs, isElsewhere, isOverdue, stack };
  });
}

function lastFailureOf(pin: VolumePin | undefined): VolumeOperation | undefined {
  return pin?.history?.items.find(({ kind, verifies, state }) => kind === 'backup' && !verifies && state === 'failed');
}

function isLeftOut(policy: VolumeBackupPolicy | undefined): boolean {
  return policy?.excluded === true && policy.schedule === undefined;
}

/** The health of verifications, for each volume that has a schedule for them or whose last one failed. */
export function verificationHealth(view: StoreView, nowMs: number): readonly BackupHealth[] {
  return view.list('pin').flatMap((pin) => {
    const { error, quoted, succeededAtMs, schedule: status } = pin.backup?.verification ?? {};
    if ((error === undefined && status === undefined) || isPolicySuspended(view, pin.id)) return [];
    if (status === undefined && isLeftOut(policyOf(view, pin.id)?.policy)) return [];
    const { atMs, verified } = lastBackupOf(view.cluster(), pin);
    // Without a backup, no verification is overdue: the missing backup is the problem to report.
    const schedule = atMs === undefined ? undefined : status?.schedule;
    const isElsewhere = verified !== pin.backup?.verification?.verified;
    const passedAtMs = isElsewhere ? undefined : succeededAtMs;
    const isOverdue = isLate(schedule, { succeededAtMs: passedAtMs ?? atMs, error }, status?.sinceMs ?? 0, nowMs);
    return [{ name: pin.id, error, quoted, succeededAtMs: passedAtMs, isElsewhere, isOverdue }];
  });
}

/** Empty unless the state has a schedule. */
export function stateBackupHealth(view: StoreView, nowMs: number): readonly BackupHealth[] {
  const cluster = view.cluster();
  if (cluster?.backups?.state === undefined) return [];
  const { runs, succeededAtMs, schedule, status } = cluster.backups.state;
  const error = runs[0]?.error || undefined;
  const isOverdue = isLate(schedule, { succeededAtMs, error }, status?.sinceMs ?? cluster.meta.updatedAtMs, nowMs);
  const isElsewhere = isStateBackupElsewhere(cluster);
  const last = { succeededAtMs: isElsewhere ? undefined : succeededAtMs, isElsewhere };
  return [{ name: cluster.spec.annotations.name, error, ...last, isOverdue }];
}

/**
 * Whether a schedule is overdue, counted from the last success, or from when the schedule took effect if that is later.
 * Of the leader's and the node's date of that success, the later one in the past counts. A leader's date in the future
 * counts until a run fails.
 */
function isLate(
  schedule: BackupSchedule | undefined,
  { succeededAtMs = 0, nodeAtMs = 0, error }: Pick<BackupHealth, 'succeededAtMs' | 'nodeAtMs' | 'error'>,
  sinceMs: number,
  nowMs: number,
): boolean {
  const ifPast = (atMs: number): number => (isInFuture(atMs, nowMs) ? 0 : atMs);
  const lastAtMs = Math.max(error === undefined ? succeededAtMs : ifPast(succeededAtMs), ifPast(nodeAtMs));
  return schedule !== undefined && isBackupOverdue(schedule, Math.max(lastAtMs, sinceMs), nowMs);
}
