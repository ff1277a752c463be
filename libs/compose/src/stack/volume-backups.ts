import { compareText } from '@skep/base';
import type { Mount, ServiceSpec, StackBackupPolicy, VolumeBackupPolicy } from '@skep/contracts';
import {
  isExternalVolume,
  isJob,
  isWrittenByReplicas,
  pinnedVolumesOf,
  toDefaultPolicy,
  pinningOf,
  toBackupRetention,
  validateBackupPolicy,
} from '@skep/objects';
import { type DocumentPath, invalidValue } from '../document-path.ts';
import type { BackupDocument, NormalResource } from './stack-document.ts';
import type { Report } from './stack-report.ts';

const KEY = 'x-backup';
const UNKNOWN_PASSWORD = /^(MYSQL|MARIADB)_(RANDOM_ROOT_PASSWORD|ROOT_PASSWORD_HASH)(_FILE)?=./;

/** The keys that the fields of a policy come from. */
const ORIGINS: Readonly<Record<string, DocumentPath>> = {
  'schedule.cron': ['schedule'],
  'schedule.timeZone': ['time_zone'],
  database: ['database'],
  dumpCommand: ['dump'],
  restoreCommand: ['restore'],
  'verification.schedule.cron': ['verify'],
  'verification.schedule.timeZone': ['time_zone'],
  'verification.checkCommand': ['check'],
};

interface VolumeEntry {
  readonly resource: NormalResource;
  readonly report: Report;
}

interface VolumeUse {
  /** The service's key in the file. */
  readonly key: string;
  readonly spec: ServiceSpec;
  readonly mount: Mount;
  readonly pinning: ReturnType<typeof pinningOf>;
}

/** The specs, by their keys in the file, with each volume's policy added to one service that mounts the volume. */
export function withBackupPolicies(
  specs: ReadonlyMap<string, ServiceSpec>,
  volumes: readonly VolumeEntry[],
  stack: StackBackupPolicy | undefined,
): ReadonlyMap<string, ServiceSpec> {
  const result = new Map(specs);
  for (const [name, entries] of Map.groupBy(volumes, ({ resource }) => resource.name)) {
    const [first, ...others] = entries.filter(({ resource }) => resource[KEY] !== undefined);
    const { resource, report } = (first ?? entries[0]) as VolumeEntry;
    const document = resource[KEY];
    for (const other of others.filter((one) => document !== false || one.resource[KEY] !== false)) {
      other.report.problem([KEY], `the volume ${name} already has a backup policy. Remove one of them.`);
    }
    const policy = toVolumePolicy(name, document, stack, report);
    if (policy === undefined) continue;
    const key =
      typeof document === 'object' ? chooseService(specs, name, document, report) : chooseHolder(specs, policy, report);
    const spec = key === undefined ? undefined : result.get(key);
    if (key === undefined || spec === undefined) continue;
    if (policy.database !== undefined && spec.task.container.env.some((one) => UNKNOWN_PASSWORD.test(one))) {
      const remedy = 'Give the root password in its variable, or remove database, so that the files are backed up.';
      report.problem([KEY, 'database'], `the recipe cannot log in with a random or hashed root password. ${remedy}`);
    }
    result.set(key, { ...spec, backups: { items: [...(spec.backups?.items ?? []), policy] } });
  }
  return result;
}

/** Undefined if neither the volume nor the stack has an `x-backup`. */
export function toVolumePolicy(
  volume: string,
  document: BackupDocument | boolean | undefined,
  stack: StackBackupPolicy | undefined,
  report: Report,
): VolumeBackupPolicy | undefined {
  if (typeof document === 'object') return { ...toPolicy(volume, document, report), ...(stack && { stack }) };
  if (document === true) report.problem([KEY], invalidValue('true', 'false, or a mapping such as { method: pause }'));
  return document === false || stack !== undefined ? toDefaultPolicy(volume, stack, document === false) : undefined;
}

export function toPolicy(volume: string, document: BackupDocument, report: Report): VolumeBackupPolicy {
  const { schedule, verify, time_zone: timeZone, database, dump, restore, check } = document;
  if ((schedule ?? verify) === undefined && timeZone !== undefined) {
    report.ignore([KEY, 'time_zone'], 'There is no schedule');
  }
  const scheduleOf = (cron: string | undefined): Pick<VolumeBackupPolicy, 'schedule'> =>
    cron === undefined ? {} : { schedule: { cron, timeZone: timeZone ?? '' } };
  const checkCommand = toCommand(check);
  const isVerified = verify !== undefined || checkCommand.length > 0;
  const policy: VolumeBackupPolicy = {
    volume,
    method: document.method ?? ((database ?? dump) === undefined ? 'pause' : 'dump'),
    ...(database !== undefined && { database }),
    ...scheduleOf(schedule),
    retention: toBackupRetention(document.keep),
    dumpCommand: toCommand(dump),
    restoreCommand: toCommand(restore),
    ...(isVerified && { verification: { ...scheduleOf(verify), checkCommand } }),
  };
  for (const { path, given, expected } of validateBackupPolicy(policy)) {
    // Both schedules have the same time zone.
    if (path === 'verification.schedule.timeZone' && schedule !== undefined) continue;
    const origin = ORIGINS[path] ?? ['keep', ...path.split('.').slice(1)];
    report.problem([KEY, ...origin], invalidValue(given, expected));
  }
  return policy;
}

/** As in a health check, a string is for the container's shell. */
function toCommand(given: string | readonly string[] | undefined): readonly string[] {
  if (typeof given !== 'string') return given ?? [];
  return given.trim() === '' ? [''] : ['/bin/sh', '-c', given];
}

/** The service for a policy without commands. If there is none, a volume that is written to gets a warning. */
function chooseHolder(
  specs: ReadonlyMap<string, ServiceSpec>,
  { volume, excluded }: VolumeBackupPolicy,
  report: Report,
): string | undefined {
  const mounts = mountsOf(specs, volume).sort(
    (a, b) => Number(isJob(a.spec.mode)) - Number(isJob(b.spec.mode)) || compareText(a.key, b.key),
  );
  const pinning = mounts.find(({ spec }) => pinnedVolumesOf(spec).includes(volume));
  if (pinning !== undefined) return pinning.key;
  const writer = mounts.find(({ mount }) => !mount.readOnly);
  // An external volume that the stack only reads is not excluded, because another stack may give it a policy.
  if (excluded === true) return (writer ?? mounts.find(({ spec, mount }) => !isExternalVolume(spec.task, mount)))?.key;
  if (writer !== undefined) {
    report.warn(
      [],
      "is left out of the stack's backups, because the stack does not pin it to one node. " +
        'If that is intended, set "x-backup: false".',
    );
  }
  return undefined;
}

function mountsOf(specs: ReadonlyMap<string, ServiceSpec>, volume: string): VolumeUse[] {
  return [...specs].flatMap(([key, spec]) =>
    spec.task.container.mounts
      .filter(({ type, source }) => type === 'volume' && source === volume)
      .map((mount) => ({ key, spec, mount, pinning: pinningOf(spec, mount) })),
  );
}

/** Undefined after reporting why no service can hold the policy. */
function chooseService(
  specs: ReadonlyMap<string, ServiceSpec>,
  volume: string,
  document: BackupDocument,
  report: Report,
): string | undefined {
  const { service } = document;
  const refuse = (path: DocumentPath, text: string): undefined => void report.problem([KEY, ...path], text);
  const mounts = mountsOf(specs, volume);
  if (mounts.length === 0) return refuse([], 'no service mounts the volume. Mount it, or remove the key.');
  const users = mounts.filter(({ pinning }) => pinning !== 'ignores');
  const claimants = users.filter(({ pinning }) => pinning === 'claims');
  // A deploy pins the volume of replicas, and another stack may pin an external one.
  const mayBePinned = users.some(
    (one) => isWrittenByReplicas(one.spec, one.mount) || isExternalVolume(one.spec.task, one.mount),
  );
  if (claimants.length === 0 && !mayBePinned) {
    return refuse(
      [],
      'the volume is not pinned to one node, so there is no single copy to back up. ' +
        'Set "x-pin: true", and use a name that does not depend on the node or the task.',
    );
  }
  const keysOf = (items: typeof mounts): readonly string[] => [...new Set(items.map(({ key }) => key))].sort();
  if (service !== undefined) {
    if (keysOf(users).includes(service)) return service;
    return refuse(['service'], invalidValue(service, `a service that mounts the volume: ${keysOf(users).join(', ')}`));
  }
  const candidates = keysOf(claimants.length > 0 ? claimants : users);
  const key = (['database', 'dump', 'check'] as const).find((one) => document[one] !== undefined);
  if (key === undefined || candidates.length === 1) return candidates[0];
  return refuse([key], `several services could run it. Set service to one of ${candidates.join(', ')}.`);
}
