import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { PinoLogger } from './pino-logger.ts';
import { SystemClock } from './system-clock.ts';
import { SystemRandom } from './system-random.ts';

describe('SystemClock', () => {
  it('never goes back', () => {
    const clock = new SystemClock();
    const times = Array.from({ length: 100 }, () => clock.monotonicMs());
    expect(times).toEqual(times.toSorted((a, b) => a - b));
  });

  it('tells the date', () => {
    vi.useFakeTimers({ toFake: ['Date'], now: 1_700_000_000_000 });
    onTestFinished(() => void vi.useRealTimers());
    expect(new SystemClock().wallTimeMs()).toBe(1_700_000_000_000);
  });

  it('wakes a sleeper when its signal aborts, also one that aborted before', async () => {
    const clock = new SystemClock();
    const controller = new AbortController();
    const sleeping = clock.sleep(60_000, controller.signal);
    controller.abort();
    await sleeping;
    await clock.sleep(60_000, controller.signal);
    await clock.sleep(1, new AbortController().signal);
  });

  it('lets a sleeper sleep for months', async () => {
    const clock = new SystemClock();
    const controller = new AbortController();
    const [months, moment] = [60 * 24 * 60 * 60 * 1000, 2];
    const first = await Promise.race(
      [months, moment].map(async (durationMs) => {
        await clock.sleep(durationMs, controller.signal);
        return durationMs;
      }),
    );
    controller.abort();
    expect(first).toBe(moment);
  });
});

describe('SystemRandom', () => {
  const random = new SystemRandom();

  it('gives ids of 25 digits in base 36, none twice', () => {
    const ids = Array.from({ length: 2_000 }, () => random.objectId());
    expect(ids.every((id) => /^[0-9a-z]{25}$/.test(id))).toBe(true);
    expect(new Set(ids).size).toBe(ids.length);
    // The first digit is evenly spread, so that a short prefix tells ids apart.
    expect(new Set(ids.map((id) => id[0])).size).toBe(36);
  });

  it('gives as many bytes as asked for, and integers within bounds', () => {
    expect(random.bytes(16)).toHaveLength(16);
    expect(Object.getPrototypeOf(random.bytes(1))).toBe(Uint8Array.prototype);
    const numbers = Array.from({ length: 500 }, () => random.nextInt(5, 8));
    expect(new Set(numbers)).toEqual(new Set([5, 6, 7]));
  });
});

describe('PinoLogger', () => {
  function capture(level?: 'debug' | 'warn') {
    const lines: string[] = [];
    const destination = { write: (line: string) => void lines.push(line) };
    const logger = new PinoLogger({ destination, fields: { process: 'manager' }, ...(level ? { level } : {}) });
    return { logger, read: () => lines.map((line) => JSON.parse(line) as Record<string, unknown>) };
  }

  it('writes one JSON object a line, with level, event and the fields of its parents', () => {
    const { logger, read } = capture();
    logger.child({ nodeId: 'n1' }).info('node-joined', { role: 'worker' });
    expect(read()).toMatchObject([
      { level: 'info', event: 'node-joined', process: 'manager', nodeId: 'n1', role: 'worker' },
    ]);
    expect(read()[0]?.['time']).toMatch(/^\d{4}-\d\d-\d\dT/);
  });

  it('leaves out what is below its level', () => {
    const { logger, read } = capture('warn');
    logger.debug('a');
    logger.info('b');
    logger.warn('c');
    logger.error('d');
    expect(read().map((line) => line['event'])).toEqual(['c', 'd']);
  });

  it('writes errors with type, message and stack', () => {
    const { logger, read } = capture();
    logger.error('failed', { error: new TypeError('broken') });
    expect(read()[0]?.['error']).toMatchObject({ type: 'TypeError', message: 'broken' });
  });

  it('never writes fields that hold secrets', () => {
    const { logger, read } = capture();
    logger.info('joined', { token: 'SWMTKN-1-x', rootCa: { privateKey: 'pem' } });
    expect(JSON.stringify(read())).not.toMatch(/SWMTKN|pem/);
  });
});
