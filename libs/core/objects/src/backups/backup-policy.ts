import type {
  BackupRetention,
  BackupSchedule,
  ServiceSpec,
  StackBackupPolicy,
  StateBackups,
  VolumeBackupPolicy,
} from '@skep/contracts';
import { deepEqual } from '../specs/spec-equality.ts';
import { findScheduleProblem } from '../services/job-schedule.ts';
import { isLocalVolume, pinningOf } from '../volumes/local-volumes.ts';
import { ProblemList, type SpecProblem } from '../validation/spec-problem.ts';

export const BACKUP_METHODS = ['stop', 'pause', 'live', 'dump'] as const;
/** The databases that have a built-in backup recipe. */
export const BACKUP_DATABASES = ['postgres', 'mariadb', 'mysql'] as const;
export type BackupDatabase = (typeof BACKUP_DATABASES)[number];
export const RETENTION_PERIODS = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;

const NO_RETENTION: BackupRetention = { last: 0, hourly: 0, daily: 0, weekly: 0, monthly: 0, yearly: 0 };
const DEFAULT_BACKUP_RETENTION: BackupRetention = { ...NO_RETENTION, last: 3, daily: 7, weekly: 4, monthly: 6 };

/** Every backup lists the volume's snapshots. */
const KEPT_COUNT_MAX = 1_000;

export function isBackupDatabase(name: string | undefined): name is BackupDatabase {
  return BACKUP_DATABASES.some((one) => one === name);
}

/** Periods that are not named keep nothing. */
export function toBackupRetention(counts: Partial<BackupRetention> | undefined): BackupRetention {
  return counts === undefined ? DEFAULT_BACKUP_RETENTION : { ...NO_RETENTION, ...counts };
}

/** The policy of a volume that has no x-backup of its own, or "x-backup: false". */
export function toDefaultPolicy(
  volume: string,
  stack: StackBackupPolicy | undefined,
  isExcluded = false,
): VolumeBackupPolicy {
  return {
    ...{ volume, method: 'pause', retention: DEFAULT_BACKUP_RETENTION, dumpCommand: [], restoreCommand: [] },
    ...(stack && { stack }),
    ...(isExcluded && { excluded: true }),
  };
}

/** Whether the policy only says if the stack's backups cover the volume. That is no reason for a pin or a refusal. */
export function isDefaultPolicy(policy: VolumeBackupPolicy): boolean {
  const { volume, stack, excluded = false } = policy;
  return (excluded || stack !== undefined) && deepEqual(policy, toDefaultPolicy(volume, stack, excluded));
}

/** The top-level x-backup, unless the volume is left out of it. */
export function stackPolicyOf(policy: VolumeBackupPolicy | undefined): StackBackupPolicy | undefined {
  return policy?.excluded === true ? undefined : policy?.stack;
}

/** The volume's own schedule of verifications, or else its stack's. */
export function verifyScheduleOf(policy: VolumeBackupPolicy | undefined): BackupSchedule | undefined {
  return policy?.verification?.schedule ?? stackPolicyOf(policy)?.verifySchedule;
}

/** Whether the service may store the policy. Any volume can be excluded, but only one with a single copy is saved. */
export function canHoldPolicy(
  spec: ServiceSpec,
  { volume, excluded }: Pick<VolumeBackupPolicy, 'volume' | 'excluded'>,
): boolean {
  return spec.task.container.mounts.some(
    (mount) =>
      mount.source === volume && (excluded === true ? isLocalVolume(mount) : pinningOf(spec, mount) !== 'ignores'),
  );
}

export function checkBackupPolicies(list: ProblemList, spec: ServiceSpec): void {
  const policies = spec.backups?.items ?? [];
  policies.forEach((policy, index) => {
    const path = `backups.items[${index}]`;
    const { volume } = policy;
    list.check(
      canHoldPolicy(spec, policy),
      `${path}.volume`,
      volume,
      'a volume that the service mounts and that can be pinned',
    );
    const isFirst = policies.findIndex((other) => other.volume === volume) === index;
    list.check(isFirst, `${path}.volume`, volume, 'one backup policy for each volume');
    checkBackupPolicy(list, `${path}.`, policy);
  });
}

/** What is wrong with the parts of a policy that do not depend on its service. */
export function validateBackupPolicy(policy: VolumeBackupPolicy): readonly SpecProblem[] {
  const list = new ProblemList();
  checkBackupPolicy(list, '', policy);
  return list.problems;
}

export function validateStateBackups({ schedule, retention }: StateBackups): readonly SpecProblem[] {
  const list = new ProblemList();
  checkBackupSchedule(list, 'state.schedule', schedule);
  checkBackupRetention(list, 'state.retention', retention);
  return list.problems;
}

function checkBackupPolicy(list: ProblemList, prefix: string, policy: VolumeBackupPolicy): void {
  const { method, schedule, retention, database, dumpCommand, restoreCommand, verification } = policy;
  if (schedule !== undefined) checkBackupSchedule(list, `${prefix}schedule`, schedule);
  checkBackupRetention(list, `${prefix}retention`, retention);
  if (policy.stack !== undefined) checkStackPolicy(list, `${prefix}stack.`, policy.stack);
  if (database !== undefined) {
    list.check(isBackupDatabase(database), `${prefix}database`, database, `one of ${BACKUP_DATABASES.join(', ')}`);
    const isAlone = dumpCommand.length + restoreCommand.length === 0;
    list.check(isAlone, `${prefix}database`, database, 'either this, or your own dump and restore commands');
  }
  const needsDump = database === undefined && (method === 'dump' || restoreCommand.length > 0);
  list.check(!needsDump || dumpCommand.length > 0, `${prefix}dumpCommand`, '', 'a command that prints the dump');
  if (verification?.schedule !== undefined) {
    checkBackupSchedule(list, `${prefix}verification.schedule`, verification.schedule);
  }
  const commands = { dumpCommand, restoreCommand, 'verification.checkCommand': verification?.checkCommand ?? [] };
  for (const [field, words] of Object.entries(commands)) {
    const isValid = words[0] !== '' && !words.some((word) => word.includes('\0'));
    list.check(isValid, `${prefix}${field}`, '', 'a program and its arguments, without NUL characters');
  }
}

function checkStackPolicy(list: ProblemList, prefix: string, policy: StackBackupPolicy): void {
  for (const field of ['schedule', 'verifySchedule'] as const) {
    const schedule = policy[field];
    if (schedule !== undefined) checkBackupSchedule(list, `${prefix}${field}`, schedule);
  }
  checkBackupRetention(list, `${prefix}retention`, policy.retention);
}

function checkBackupSchedule(list: ProblemList, path: string, schedule: BackupSchedule): void {
  const problem = findScheduleProblem(schedule);
  if (problem !== undefined) list.add(`${path}.${problem.field}`, schedule[problem.field], problem.wanted);
}

function checkBackupRetention(list: ProblemList, path: string, retention: BackupRetention): void {
  for (const period of RETENTION_PERIODS) {
    list.integer(`${path}.${period}`, retention[period], { low: 0, high: KEPT_COUNT_MAX });
  }
  const keepsAny = RETENTION_PERIODS.some((period) => retention[period] !== 0);
  list.check(keepsAny, path, '', `a count above 0 for one of ${RETENTION_PERIODS.join(', ')}`);
}

/**
 * The spec with the policies that it asks for. Clients may not know about policies, so a spec without the field keeps
 * the stored ones, and a policy ends with its mount.
 */
export function withRequestedPolicies(spec: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const { backups = stored?.backups, ...rest } = spec;
  if (backups === undefined) return spec;
  const mounts = (one: ServiceSpec | undefined, volume: string): boolean =>
    one?.task.container.mounts.some(({ source }) => source === volume) === true;
  const items = backups.items.filter(({ volume }) => mounts(spec, volume) || !mounts(stored, volume));
  return items.length === 0 ? rest : { ...rest, backups: { items } };
}
