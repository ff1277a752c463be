import { DockerError } from '../docker-error.ts';

const UNIT_MS: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
const DURATION_PART = /(\d{1,12}(?:\.\d{1,12})?)(ns|us|ms|s|m|h)/g;

/** Unix seconds, an RFC 3339 date or time, or a Go duration before now. Throws DockerError. */
export function parseMoment(name: string, given: string, nowMs: number): number {
  const [, seconds, fraction = ''] = /^(\d{1,12})(?:\.(\d*))?$/.exec(given) ?? [];
  if (seconds !== undefined) return Number(seconds) * 1_000 + Number(fraction.slice(0, 3).padEnd(3, '0'));
  if (given !== '' && given.replace(DURATION_PART, '') === '') {
    const parts = [...given.matchAll(DURATION_PART)].map(
      ([, count, unit = '']) => Number(count) * (UNIT_MS[unit] ?? 0),
    );
    return Math.floor(nowMs - parts.reduce((sum, part) => sum + part, 0));
  }
  const atMs = /^\d{4}-\d\d-\d\d/.test(given) ? Date.parse(given) : Number.NaN;
  if (!Number.isNaN(atMs)) return atMs;
  throw new DockerError(400, `invalid value for "${name}": expected Unix seconds, an RFC 3339 time or a duration`);
}
