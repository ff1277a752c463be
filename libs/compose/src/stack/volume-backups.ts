import type { ServiceSpec, VolumeBackupPolicy } from '@skep/contracts';
import {
  isExternalVolume,
  isWrittenByReplicas,
  pinningOf,
  toBackupRetention,
  validateBackupPolicy,
} from '@skep/objects';
import { type DocumentPath, invalidValue } from '../document-path.ts';
import type { BackupDocument, NormalResource } from './stack-document.ts';
import type { Report } from './stack-report.ts';

const KEY = 'x-backup';
/** A script that passes a pipeline to another shell, where the managers cannot see a command's failure. */
const NESTED_PIPE = /\b(?:(?:ba|da|a)?sh|su)(?: [\w-]+){0,4} -[a-z]{0,4}c (['"])(?:(?!\1)[^|]|\|\|)*\|(?!\|)/;
/** Nor can they see into a script file. */
const SCRIPT_FILE = /(^|[\s/])[\w.-]+\.(ba)?sh($|\s)/;

/** The keys that the fields of a policy come from. */
const ORIGINS: Readonly<Record<string, DocumentPath>> = {
  'schedule.cron': ['schedule'],
  'schedule.timeZone': ['time_zone'],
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

/** The specs, by their keys in the file, with each volume's `x-backup` added to one service that mounts the volume. */
export function withBackupPolicies(
  specs: ReadonlyMap<string, ServiceSpec>,
  volumes: Iterable<VolumeEntry>,
): ReadonlyMap<string, ServiceSpec> {
  const result = new Map(specs);
  const seen = new Set<string>();
  for (const { resource, report } of volumes) {
    const { name, [KEY]: document } = resource;
    if (document === undefined) continue;
    if (seen.has(name)) report.problem([KEY], `the volume ${name} already has a backup policy. Remove one of them.`);
    seen.add(name);
    const policy = toPolicy(name, document, report);
    const key = chooseService(specs, name, document, report);
    const spec = key === undefined ? undefined : result.get(key);
    if (key === undefined || spec === undefined) continue;
    result.set(key, { ...spec, backups: { items: [...(spec.backups?.items ?? []), policy] } });
  }
  return result;
}

export function toPolicy(volume: string, document: BackupDocument, report: Report): VolumeBackupPolicy {
  const { schedule, verify, time_zone: timeZone, dump, restore, check } = document;
  if ((schedule ?? verify) === undefined && timeZone !== undefined) {
    report.ignore([KEY, 'time_zone'], 'There is no schedule');
  }
  for (const [key, command] of Object.entries({ dump, restore, check })) {
    if (typeof command !== 'string' || !NESTED_PIPE.test(command) || command.includes('pipefail')) continue;
    const problem = 'passes a pipe to another shell, which hides the failure of every command but the last';
    report.warn([KEY, key], `${problem}. Move the pipe out of the quotes.`);
  }
  const dumper = [dump ?? []].flat().join(' ');
  if (check === undefined && SCRIPT_FILE.test(dumper)) {
    const problem = 'runs a script, which can exit with 0 after a failure inside it';
    report.warn([KEY, 'dump'], `${problem}. Set its options errexit and pipefail, and add a check command.`);
  }
  const loader = [restore ?? []].flat().join(' ');
  // A dump of a whole cluster always has an error, because it creates the role that loads it.
  const isWholeCluster = dumper.includes('pg_dumpall');
  if (/\bpsql\b/.test(loader) && !/ON_ERROR_STOP|pg_restore/.test(loader) && !isWholeCluster) {
    const hasFailingDrops = /pg_dump.* (--clean|-c)\b/.test(dumper) && !dumper.includes('--if-exists');
    const remedy = hasFailingDrops
      ? 'Add "--if-exists" to pg_dump, and after the next backup, "-v ON_ERROR_STOP=1" to psql.'
      : 'Add "-v ON_ERROR_STOP=1".';
    report.warn([KEY, 'restore'], `runs psql, which exits with 0 after errors in a dump. ${remedy}`);
  }
  if (/\bmongorestore\b.* --quiet\b/.test(loader) && !loader.includes('--stopOnError')) {
    report.warn([KEY, 'restore'], 'runs mongorestore with --quiet, which hides lost documents. Add "--stopOnError".');
  }
  const [, forced] = /\b(mysql|mariadb)\b[^\n;|]*\s(--force|-[vsBNt]*f[vsBNt]*)\b/.exec(loader) ?? [];
  if (forced !== undefined) {
    report.warn([KEY, 'restore'], `runs ${forced} with --force, which exits with 0 after errors in a dump. Remove it.`);
  }
  const scheduleOf = (cron: string | undefined): Pick<VolumeBackupPolicy, 'schedule'> =>
    cron === undefined ? {} : { schedule: { cron, timeZone: timeZone ?? '' } };
  const checkCommand = toCommand(check);
  const isVerified = verify !== undefined || checkCommand.length > 0;
  const policy: VolumeBackupPolicy = {
    volume,
    method: document.method ?? (dump === undefined ? 'stop' : 'dump'),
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

/** Undefined after reporting why no service can hold the policy. */
function chooseService(
  specs: ReadonlyMap<string, ServiceSpec>,
  volume: string,
  { service, dump, check }: BackupDocument,
  report: Report,
): string | undefined {
  const refuse = (path: DocumentPath, text: string): undefined => void report.problem([KEY, ...path], text);
  const mounts = [...specs].flatMap(([key, spec]) =>
    spec.task.container.mounts
      .filter(({ type, source }) => type === 'volume' && source === volume)
      .map((mount) => ({ key, spec, mount, pinning: pinningOf(spec, mount) })),
  );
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
  if ((dump ?? check) === undefined || candidates.length === 1) return candidates[0];
  return refuse(
    [dump === undefined ? 'check' : 'dump'],
    `several services could run it. Set service to one of ${candidates.join(', ')}.`,
  );
}
