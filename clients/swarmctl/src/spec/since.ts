import { type Parsed, parseDuration, problem, value } from '@skep/compose/values';

const EXPECTED = 'a timestamp such as 2026-01-02T13:23:37Z, a Unix time in seconds, or a duration such as 42m';

/** A point in time as Docker's --since takes it, in milliseconds since the epoch. A time without a zone is local. */
export function parseSince(text: string, nowMs: number): Parsed<number> {
  if (/^\d+(\.\d+)?$/.test(text)) return value(Math.floor(Number(text) * 1000));
  if (/^\d{4}-\d{2}-\d{2}/.test(text)) {
    // A date alone is local as well, which Date.parse takes for UTC.
    const atMs = Date.parse(/^\d{4}-\d{2}-\d{2}$/.test(text) ? `${text}T00:00:00` : text);
    return Number.isNaN(atMs) ? problem(EXPECTED) : value(Math.max(0, atMs));
  }
  const duration = parseLongDuration(text);
  return duration.kind === 'value' ? value(Math.max(0, nowMs - duration.value)) : problem(EXPECTED);
}

/** A future time as a duration or a timestamp; undefined for "never". */
export function parseExpiry(text: string, nowMs: number): Parsed<number | undefined> {
  if (text === 'never') return value(undefined);
  const isDate = /^\d{4}-/.test(text);
  const parsed = isDate ? parseSince(text, nowMs) : parseLongDuration(text);
  const atMs = parsed.kind === 'value' ? parsed.value + (isDate ? 0 : nowMs) : Number.NaN;
  if (atMs > nowMs && !Number.isNaN(new Date(atMs).getTime())) return value(atMs);
  return problem('a duration such as 90d or 12h, a date in the future, or never');
}

/** As Go writes durations, with days as well: 90d, 1d12h. */
function parseLongDuration(text: string): Parsed<number> {
  return parseDuration(text.replace(/^(\d+)d/, (_, days: string) => `${Number(days) * 24}h`));
}

/** "all", or how many lines from the end; undefined for all. */
export function parseTail(text: string): Parsed<number | undefined> {
  if (text === 'all') return value(undefined);
  const lines = Number(text);
  return /^\d+$/.test(text) && lines <= 0xffff_ffff ? value(lines) : problem('"all" or a number of lines');
}
