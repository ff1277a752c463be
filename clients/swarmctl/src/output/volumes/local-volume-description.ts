import { nameSome } from '@skep/base';
import type { BackupSchedule, LocalVolume, LocalVolumeCopy, VerifiedBackup } from '@skep/contracts';
import { formatCompactBytes, shortSnapshotId } from '@skep/objects';
import { describeAge } from '../formatting/age.ts';
import { renderPairs, renderTable } from '../formatting/table.ts';

export const LOCAL_VOLUME_HEADER = [
  'NAME',
  'KEY',
  'NODE',
  'STATE',
  'SIZE',
  'USED BY',
  'STALE COPIES',
  'LAST BACKUP',
  'SCHEDULE',
  'VERIFIED',
];
const COPY_HEADER = ['NODE', 'COPY', 'STATE', 'SIZE', 'CREATED', 'CURRENT UNTIL'];
const NAMES_SHOWN_MAX = 3;

/** The columns of LOCAL_VOLUME_HEADER. */
export function localVolumeRow(volume: LocalVolume, nowMs: number): readonly string[] {
  const { name, hostname, copies, services, containers, verified } = volume;
  const current = copies.filter(({ stale }) => !stale);
  // Only the first few are shown, so those that may have newer data come first.
  const stale = copies.filter((copy) => copy.stale).sort((a, b) => Number(b.newer === true) - Number(a.newer === true));
  return [
    name,
    volume.key ?? '-',
    hostname || someOf(current.map((copy) => copy.hostname)),
    stateOf(volume),
    totalSize(current),
    someOf([...services, ...containers]),
    someOf(stale.map((copy) => placeOfCopy(volume, copy))),
    describeLastBackup(volume, nowMs),
    volume.backupSchedule?.cron ?? '-',
    withFailure(
      volume,
      verified === undefined ? 'never' : `${describeAge(verified.takenAtMs, nowMs)} (${proofOf(verified)})`,
    ),
  ];
}

export function describeLocalVolume(volume: LocalVolume, nowMs: number): string {
  const pairs = renderPairs([
    ['Name', volume.name],
    ['State', stateOf(volume)],
    ['Node', volume.hostname],
    ['Stack', volume.stack],
    ['Key', volume.key],
    ['Driver', volume.driver],
    ['Options', texts(volume.driverOptions)],
    ['Labels', texts(volume.labels)],
    ['Services', volume.services.join(', ')],
    ['Containers', volume.containers.join(', ')],
    ['Last backup', describeLastBackup(volume, nowMs)],
    ['Backup schedule', describeSchedule(volume.backupSchedule) ?? 'none'],
    ['Verified backup', withFailure(volume, lastVerified(volume, nowMs))],
    ['Verify schedule', describeSchedule(volume.verifySchedule)],
    ['Doubt', volume.doubt],
    ['Remedy', volume.remedy],
  ]);
  const rows = volume.copies.map((copy) => [
    copy.hostname,
    copy.name,
    stateOfCopy(copy),
    totalSize([copy]),
    copy.createdAtMs === undefined ? '-' : describeAge(copy.createdAtMs, nowMs),
    copy.currentUntilMs === undefined ? '-' : describeAge(copy.currentUntilMs, nowMs),
  ]);
  return rows.length === 0 ? pairs : [pairs, renderTable(COPY_HEADER, rows)].join('\n');
}

export function placeOfCopy({ name }: LocalVolume, copy: LocalVolumeCopy): string {
  const facts = [...(copy.name === name ? [] : [copy.name]), ...(copy.newer === true ? ['may be newer'] : [])];
  return facts.length === 0 ? copy.hostname : `${copy.hostname} (${facts.join(', ')})`;
}

function stateOf({ state, verifying, doubt }: LocalVolume): string {
  const remarks = `${verifying === true ? ', verifying' : ''}${doubt === undefined ? '' : ', in doubt'}`;
  return `${state.replace('-', ' ')}${remarks}`;
}

function stateOfCopy({ stale, newer, confirmed }: LocalVolumeCopy): string {
  const remarks = `${newer === true ? ', may be newer' : ''}${confirmed ? '' : ', as last reported'}`;
  return `${stale ? 'stale' : 'current'}${remarks}`;
}

function describeSchedule(schedule: BackupSchedule | undefined): string | undefined {
  return schedule && `${schedule.cron} (${schedule.timeZone || 'UTC'})`;
}

function lastVerified({ verified }: LocalVolume, nowMs: number): string {
  if (verified === undefined) return 'none';
  const { snapshotId, takenAtMs, verifiedAtMs } = verified;
  const times = `taken ${describeAge(takenAtMs, nowMs)}, verified ${describeAge(verifiedAtMs, nowMs)}`;
  return `${shortSnapshotId(snapshotId)}, ${times} (${proofOf(verified)})`;
}

function withFailure({ verificationFailed }: LocalVolume, text: string): string {
  return verificationFailed === true ? `${text}; the last try failed` : text;
}

function proofOf({ passedHealthCheck, passedCheckCommand }: VerifiedBackup): string {
  if (passedHealthCheck) return passedCheckCommand ? 'health check and check command' : 'health check';
  return passedCheckCommand ? 'check command' : 'no check';
}

function totalSize(copies: readonly LocalVolumeCopy[]): string {
  if (copies.length === 0) return '-';
  if (copies.some(({ sizeBytes }) => sizeBytes === undefined)) return 'unknown';
  return formatCompactBytes(copies.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0));
}

export function describeLastBackup({ backedUpAtMs, backedUpAtNodeMs }: LocalVolume, nowMs: number): string {
  if (backedUpAtMs === undefined) return 'never';
  const byLeader = describeAge(backedUpAtMs, nowMs);
  const byNode = describeAge(backedUpAtNodeMs ?? backedUpAtMs, nowMs);
  return byLeader === byNode ? byLeader : `${byLeader} or ${byNode} (clocks differed)`;
}

function someOf(names: readonly string[]): string {
  return nameSome(names, NAMES_SHOWN_MAX) || '-';
}

function texts(map: Readonly<Record<string, string>>): string {
  return Object.entries(map)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
}
