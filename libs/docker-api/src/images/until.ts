import { DockerError } from '../docker-error.ts';

const UNIT_MS: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 36e5 };

/** The time of an `until` filter in ms: a Go duration before now, Unix seconds, or a date. Throws DockerError. */
export function parseUntil(text: string, nowMs: number): number {
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * 1000;
  const terms = [...text.matchAll(/(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m|h)/gy)];
  if (text !== '' && terms.map(([term]) => term).join('') === text) {
    return terms.reduce((atMs, [, count, unit = '']) => atMs - Number(count) * (UNIT_MS[unit] ?? 0), nowMs);
  }
  const [, date, hour = '00', rest = ':00', zone = 'Z'] =
    /^(\d{4}-\d\d-\d\d)(?:T(\d\d)(:[\d:.]+)?)?(Z|[+-]\d\d:\d\d)?$/.exec(text) ?? [];
  const atMs = date === undefined ? Number.NaN : Date.parse(`${date}T${hour}${rest}${zone}`);
  if (!Number.isNaN(atMs)) return atMs;
  throw new DockerError(400, `invalid filter 'until=${text}': expected a duration such as 24h, or a timestamp`);
}
