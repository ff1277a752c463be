import { formatBytes } from '@skep/compose/values';
import type { LocalVolume, LocalVolumeCopy } from '@skep/contracts';
import { describeAge } from './age.ts';
import { renderPairs, renderTable } from './table.ts';

export const LOCAL_VOLUME_HEADER = ['NAME', 'NODE', 'STATE', 'SIZE', 'USED BY', 'STALE COPIES', 'LAST BACKUP'];
const COPY_HEADER = ['NODE', 'COPY', 'STATE', 'SIZE', 'CREATED'];
const NAMES_SHOWN_MAX = 3;

/** The columns of LOCAL_VOLUME_HEADER. */
export function localVolumeRow(volume: LocalVolume, nowMs: number): readonly string[] {
  const { name, hostname, copies, services, containers } = volume;
  const current = copies.filter(({ stale }) => !stale);
  return [
    name,
    hostname || someOf(current.map((copy) => copy.hostname)),
    stateOf(volume),
    totalSize(current),
    someOf([...services, ...containers]),
    someOf(copies.filter(({ stale }) => stale).map((copy) => placeOfCopy(volume, copy))),
    lastBackup(volume, nowMs),
  ];
}

export function describeLocalVolume(volume: LocalVolume, nowMs: number): string {
  const pairs = renderPairs([
    ['Name', volume.name],
    ['State', stateOf(volume)],
    ['Node', volume.hostname],
    ['Stack', volume.stack],
    ['Driver', volume.driver],
    ['Options', texts(volume.driverOptions)],
    ['Labels', texts(volume.labels)],
    ['Services', volume.services.join(', ')],
    ['Containers', volume.containers.join(', ')],
    ['Last backup', lastBackup(volume, nowMs)],
    ['Remedy', volume.remedy],
  ]);
  const rows = volume.copies.map((copy) => [
    copy.hostname,
    copy.name,
    `${copy.stale ? 'stale' : 'current'}${copy.confirmed ? '' : ', as last reported'}`,
    totalSize([copy]),
    copy.createdAtMs === undefined ? '-' : describeAge(copy.createdAtMs, nowMs),
  ]);
  return rows.length === 0 ? pairs : [pairs, renderTable(COPY_HEADER, rows)].join('\n');
}

function placeOfCopy({ name }: LocalVolume, copy: LocalVolumeCopy): string {
  return copy.name === name ? copy.hostname : `${copy.hostname} (${copy.name})`;
}

function stateOf({ state }: LocalVolume): string {
  return state.replace('-', ' ');
}

function totalSize(copies: readonly LocalVolumeCopy[]): string {
  if (copies.length === 0) return '-';
  if (copies.some(({ sizeBytes }) => sizeBytes === undefined)) return 'unknown';
  return formatBytes(copies.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0));
}

function lastBackup({ backedUpAtMs }: LocalVolume, nowMs: number): string {
  return backedUpAtMs === undefined ? 'never' : describeAge(backedUpAtMs, nowMs);
}

function someOf(names: readonly string[]): string {
  const more = names.length > NAMES_SHOWN_MAX ? ` and ${names.length - NAMES_SHOWN_MAX} more` : '';
  return `${names.slice(0, NAMES_SHOWN_MAX).join(', ')}${more}` || '-';
}

function texts(map: Readonly<Record<string, string>>): string {
  return Object.entries(map)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
}
