import { afterEach, describe, expect, it, vi } from 'vitest';
import fc from 'fast-check';
import { parseJobSchedule, type ScheduleTimes } from './job-schedule.ts';

function timesOf(cron: string, timeZone = 'UTC'): ScheduleTimes {
  const parsed = parseJobSchedule({ cron, timeZone });
  if (parsed.kind === 'problem') throw new Error(parsed.wanted);
  return parsed.times;
}

function timesFrom(times: ScheduleTimes, from: string, count: number): string[] {
  const found: string[] = [];
  let atMs: number | undefined = Date.parse(from);
  while (found.length < count) {
    atMs = times.firstAfter(atMs);
    if (atMs === undefined) break;
    found.push(new Date(atMs).toISOString().replace(':00.000Z', 'Z'));
  }
  return found;
}

afterEach(() => {
  vi.useRealTimers();
});

describe('the times of a schedule', () => {
  it.each([
    {
      name: 'come each at its minute',
      cron: '*/20 * * * *',
      from: '2026-05-01T00:00:00Z',
      want: ['2026-05-01T00:20Z', '2026-05-01T00:40Z', '2026-05-01T01:00Z'],
    },
    {
      name: 'may have seconds',
      cron: '*/30 * * * * *',
      from: '2026-05-01T00:00:00.500Z',
      want: ['2026-05-01T00:00:30.000Z', '2026-05-01T00:01Z'],
    },
    {
      name: 'are those of the time zone',
      cron: '30 6 * * *',
      timeZone: 'Asia/Kolkata',
      from: '2026-05-01T00:00:00Z',
      want: ['2026-05-01T01:00Z', '2026-05-02T01:00Z'],
    },
    {
      name: 'of a fixed hour come right after the gap when the clock skips them, once, and as usual the day after',
      cron: '30 2 * * *',
      timeZone: 'Europe/Berlin',
      from: '2026-03-28T00:00:00Z',
      want: ['2026-03-28T01:30Z', '2026-03-29T01:00Z', '2026-03-30T00:30Z'],
    },
    {
      name: 'of several fixed hours lose none to the gap',
      cron: '30 2,14 * * *',
      timeZone: 'Europe/Berlin',
      from: '2026-03-29T00:00:00Z',
      want: ['2026-03-29T01:00Z', '2026-03-29T12:30Z'],
    },
    {
      name: 'of intervals go on over the gap as the clock shows them',
      cron: '*/30 * * * *',
      timeZone: 'Europe/Berlin',
      from: '2026-03-29T00:20:00Z',
      want: ['2026-03-29T00:30Z', '2026-03-29T01:00Z', '2026-03-29T01:30Z'],
    },
    {
      name: 'of a fixed hour that the clock passes twice come once, the first time',
      cron: '30 2 * * *',
      timeZone: 'Europe/Berlin',
      from: '2026-10-24T12:00:00Z',
      want: ['2026-10-25T00:30Z', '2026-10-26T01:30Z'],
    },
    {
      name: 'of intervals come in both of the hours that the clock repeats',
      cron: '*/30 * * * *',
      timeZone: 'Europe/Berlin',
      from: '2026-10-25T00:10:00Z',
      want: ['2026-10-25T00:30Z', '2026-10-25T01:00Z', '2026-10-25T01:30Z', '2026-10-25T02:00Z'],
    },
    { name: 'are none for a day that never is', cron: '0 0 30 2 *', from: '2026-01-01T00:00:00Z', want: [] },
    {
      name: 'include the leap day alone',
      cron: '0 0 29 2 *',
      from: '2026-01-01T00:00:00Z',
      want: ['2028-02-29T00:00Z', '2032-02-29T00:00Z'],
    },
  ])('$name', ({ cron, timeZone, from, want }) => {
    expect(timesFrom(timesOf(cron, timeZone), from, Math.max(1, want.length))).toEqual(want);
  });

  it('count the present instant as past when looking back, and not when looking on', () => {
    const times = timesOf('0 * * * *');
    const hour = Date.parse('2026-05-01T03:00:00Z');
    expect(times.lastUntil(hour)).toBe(hour);
    expect(times.lastUntil(hour - 1)).toBe(hour - 3_600_000);
    expect(times.lastUntil(hour + 1)).toBe(hour);
    expect(times.firstAfter(hour)).toBe(hour + 3_600_000);
    expect(times.firstAfter(hour - 1)).toBe(hour);
  });

  it('do not depend on what the clock of the machine shows', () => {
    const from = Date.parse('2026-05-01T00:00:00Z');
    const before = [timesOf('5 4 * * *').firstAfter(from), timesOf('5 4 * * *').lastUntil(from)];
    vi.useFakeTimers({ now: Date.parse('2040-12-31T23:59:59Z') });
    expect([timesOf('5 4 * * *').firstAfter(from), timesOf('5 4 * * *').lastUntil(from)]).toEqual(before);
  });

  it('are the same whether one looks on or back', () => {
    const aPattern = fc.constantFrom('*/7 * * * *', '0 3 * * *', '30 2 * * *', '15,45 1-3 * * 0', '*/20 * * * * *');
    const aZone = fc.constantFrom('UTC', 'Europe/Berlin', 'America/New_York', 'Australia/Lord_Howe', 'Asia/Kolkata');
    // Around both changes of the clock in either hemisphere.
    const anInstant = fc
      .tuple(fc.constantFrom('2026-03-08', '2026-03-29', '2026-04-05', '2026-10-04', '2026-10-25', '2026-11-01'))
      .chain(([day]) => fc.integer({ min: -20, max: 44 * 3_600 }).map((seconds) => Date.parse(day) + seconds * 1_000));
    fc.assert(
      fc.property(aPattern, aZone, anInstant, (cron, timeZone, atMs) => {
        const times = timesOf(cron, timeZone);
        const next = times.firstAfter(atMs);
        if (next === undefined) throw new Error('there is always another time');
        expect(next).toBeGreaterThan(atMs);
        expect(times.lastUntil(next)).toBe(next);
        expect(times.lastUntil(next - 1)).toBeLessThanOrEqual(atMs);
      }),
      { numRuns: 300 },
    );
  });
});

describe('a schedule that cannot be read', () => {
  it.each([
    ['a field too few', '* * * *', 'UTC', 'cron'],
    ['years', '0 0 0 1 1 * 2030', 'UTC', 'cron'],
    ['a minute that is none', '60 * * * *', 'UTC', 'cron'],
    ['a date', '2030-01-01T00:00:00', 'UTC', 'cron'],
    ['a field that depends on when it is read', '? * * * *', 'UTC', 'cron'],
    ['nothing', '', 'UTC', 'cron'],
    ['a pattern without end', `${'1,'.repeat(200)}1 * * * *`, 'UTC', 'cron'],
    ['a place without a time zone', '* * * * *', 'Mars/Base', 'timeZone'],
  ])('is refused for %s', (_name, cron, timeZone, field) => {
    expect(parseJobSchedule({ cron, timeZone })).toMatchObject({ kind: 'problem', field });
  });
});
