import { type Parsed, problem, value } from './parsed.ts';

const UNITS_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};
const EXPECTED = 'a duration such as 500ms, 10s, 1m30s or 2h';

/** "1m30s" to milliseconds, as Go writes durations; "0" needs no unit. Nothing shorter than a millisecond is kept. */
export function parseDuration(text: string): Parsed<number> {
  if (text === '0') return value(0);
  if (!/^(?:\d+(?:\.\d+)?(?:ns|us|µs|ms|s|m|h))+$/.test(text)) return problem(EXPECTED);
  let totalMs = 0;
  for (const [, amount = '', unit = ''] of text.matchAll(/(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m|h)/g)) {
    totalMs += Number(amount) * (UNITS_MS[unit] ?? 0);
  }
  const roundedMs = Math.round(totalMs);
  if (!Number.isSafeInteger(roundedMs)) return problem(EXPECTED);
  if (Math.abs(roundedMs - totalMs) > 1e-6) return problem(`${EXPECTED}, in whole milliseconds`);
  return value(roundedMs);
}
