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
  const duration = parseDuration(text);
  return duration.kind === 'value' ? value(Math.max(0, nowMs - duration.value)) : problem(EXPECTED);
}

/** "all", or how many lines from the end; undefined for all. */
export function parseTail(text: string): Parsed<number | undefined> {
  if (text === 'all') return value(undefined);
  const lines = Number(text);
  return /^\d+$/.test(text) && lines <= 0xffff_ffff ? value(lines) : problem('"all" or a number of lines');
}
