import type { BackupSchedule, PortConfig } from '@skep/contracts';
import { formatBytes as formatKnownBytes } from '@skep/objects';

const UNKNOWN = '–';
// Making a format takes far longer than using it.
const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium' });
const DATE_AND_TIME = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' });

export function formatBytes(bytes: number | undefined): string {
  return bytes === undefined ? UNKNOWN : formatKnownBytes(bytes);
}

export function formatRate(bytesPerSecond: number | undefined): string {
  return bytesPerSecond === undefined ? UNKNOWN : `${formatBytes(bytesPerSecond)}/s`;
}

/** In percent of one core, as "docker stats" has it. */
export function formatCpu(nanoCpus: number | undefined): string {
  return nanoCpus === undefined ? UNKNOWN : `${Number((nanoCpus / 1e7).toFixed(1))}%`;
}

/** A machine's CPU use as a number of cores, because a percentage could be of one core or of all. */
export function formatCores(nanoCpus: number | undefined): string {
  return nanoCpus === undefined ? UNKNOWN : countOf(toCores(nanoCpus), 'core');
}

export function toCores(nanoCpus: number): number {
  return Number((nanoCpus / 1e9).toFixed(2));
}

export function formatPerSecond(rate: number | undefined): string {
  return rate === undefined ? UNKNOWN : `${rounded(rate)}/s`;
}

export function formatShare(share: number | undefined): string {
  return share === undefined ? UNKNOWN : `${rounded(100 * share)}%`;
}

export function formatDuration(durationMs: number | undefined): string {
  if (durationMs === undefined) return UNKNOWN;
  return durationMs < 1_000 ? `${rounded(durationMs)} ms` : `${rounded(durationMs / 1_000)} s`;
}

/** Never turns a small figure into zero. */
function rounded(value: number): number {
  return value >= 10 ? Math.round(value) : Number(value.toPrecision(2));
}

/** The date and time, or only the time if the date is today. */
export function formatTime(atMs: number): string {
  if (atMs === 0) return UNKNOWN;
  const date = new Date(atMs);
  const isToday = date.toDateString() === new Date().toDateString();
  return Number.isNaN(date.getTime()) ? UNKNOWN : (isToday ? TIME : DATE_AND_TIME).format(date);
}

/** Such as `3 hours ago`. */
export function formatAge(atMs: number): string {
  const minutes = Math.max(0, Math.floor((Date.now() - atMs) / 60_000));
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return `${countOf(Math.floor(hours / 24), 'day')} ago`;
  if (hours >= 2) return `${hours} hours ago`;
  return minutes === 0 ? 'less than a minute ago' : `${countOf(minutes, 'minute')} ago`;
}

export function formatPorts(ports: readonly PortConfig[]): string {
  return ports
    .map(({ publishedPort, targetPort, protocol = 'tcp', publishMode, hostAddress, hostInterface }) => {
      const place = hostAddress?.includes(':') ? `[${hostAddress}]` : (hostAddress ?? hostInterface);
      const published = `${place === undefined ? '' : `${place}:`}${publishedPort || '*'}`;
      return `${published} → ${targetPort}/${protocol}${publishMode === 'host' ? ' (host)' : ''}`;
    })
    .join(', ');
}

export function describeSchedule(schedule: BackupSchedule | undefined): string {
  return schedule === undefined ? 'none' : `${schedule.cron} (${schedule.timeZone || 'UTC'})`;
}

export function countOf(count: number, noun: string): string {
  return `${count.toLocaleString()} ${noun}${count === 1 ? '' : 's'}`;
}

const NAMES = new Intl.Collator(undefined, { numeric: true });

export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return NAMES.compare(a.name, b.name);
}
