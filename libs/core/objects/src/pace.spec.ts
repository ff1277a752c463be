import { expect, it } from 'vitest';
import { computePace, describeBytesDone } from './pace.ts';

/** Each reading is [seconds, done, phase]. */
const paceOf = (totalBytes, readings) =>
  readings.reduce(
    (pace, [seconds, doneBytes, phase = 'copying']) =>
      computePace(pace, { atMs: seconds * 1_000, doneBytes, totalBytes, phase }),
    undefined,
  );
const each = (count, doneAt) => Array.from({ length: count + 1 }, (_, second) => [second, doneAt(second)]);
const STEADY = each(2, (second) => 10 * second);

it.each([
  ['nothing without bytes', 0, each(5, () => 0), ''],
  ['no rate before the first byte', 900, each(5, () => 0), '0 B of 900 B'],
  ['no rate in the first second', 900, [STEADY[0], [0.9, 9]], '9 B of 900 B'],
  ['the rate and the time left', 900, STEADY, '20 B of 900 B, 10 B/s, 1m28s left'],
  ['minutes if much is left', 50_000, STEADY, '20 B of 48.8 KiB, 10 B/s, 1h24m left'],
  ['no time left without a total', 0, STEADY, '20 B, 10 B/s'],
  ['only what it saw, if it came late', 0, each(2, (second) => 500 + 10 * second), '520 B, 10 B/s'],
  ['the rate since the first byte', 0, each(7, (second) => Math.max(0, second - 5) * 10), '20 B, 10 B/s'],
  ['the rate of the last ten seconds', 0, each(30, (second) => second + Math.max(0, second - 20) * 9), '120 B, 10 B/s'],
  ['a standstill', 900, each(12, (second) => Math.min(second, 2) * 10), '20 B of 900 B, 0 B/s'],
  ['a rate from rare reports', 0, [STEADY[0], [30, 300], [60, 900]], '900 B, 20 B/s'],
  ['no rate at the end', 20, STEADY, '20 B of 20 B'],
  ['no more than the total', 15, STEADY, '20 B of 20 B'],
  ['no rate after a new phase', 900, [...STEADY, [3, 30, 'checking']], '30 B of 900 B'],
  ['no rate after the bytes went back', 900, [...STEADY, [3, 5]], '5 B of 900 B'],
  ['no rate after the clock went back', 900, [...STEADY, [1.5, 30]], '30 B of 900 B'],
])('tells %s', (_, totalBytes, readings, text) => {
  expect(describeBytesDone(paceOf(totalBytes, readings))).toBe(text);
});

it('keeps few samples of work that reports very often', () => {
  const readings = Array.from({ length: 30_000 }, (_, at) => [at / 1_000, at]);
  const { samples, bytesPerSecond } = paceOf(0, readings);
  expect(samples.length).toBeLessThan(25);
  expect(bytesPerSecond).toBeCloseTo(1_000);
});
