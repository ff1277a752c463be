import { expect, it } from 'vitest';
import { OperationDisplay } from './operation-progress.ts';

const MIB = 1024 ** 2;
const operation = { id: 'op', phase: 'saving', volumes: ['db'] };

/** The lines of an operation that reports once a second. */
function linesOf(seconds, progressAt, sink = {}) {
  const lines = [];
  const write = (text) => lines.push(text.replace('\u001b[1A\r\u001b[J', '').trimEnd());
  let second = 0;
  const err = { isTty: false, columns: 80, write, writeRaw: write, ...sink };
  const display = new OperationDisplay({ err, now: () => second * 1_000 });
  for (; second <= seconds; second += 1) display.show({ operation, awaitedNode: '', ...progressAt(second) });
  return lines;
}
const steady = (totalBytes) => (second) => ({ doneBytes: 2 * second * MIB, totalBytes });

it.each([
  [120, `db: saving [${'='.repeat(14)}>${' '.repeat(15)}] 50 MiB of 100 MiB, 2 MiB/s, 25s left`],
  [80, `db: saving [${'='.repeat(8)}>${' '.repeat(9)}] 50 MiB of 100 MiB, 2 MiB/s, 25s left`],
  [60, 'db: saving 50 MiB of 100 MiB, 2 MiB/s, 25s left'],
])('fits the bar beside the figures in %i columns', (columns, line) => {
  expect(linesOf(25, steady(100 * MIB), { isTty: true, columns }).at(-1)).toBe(line);
});

it('logs a line for each tenth', () => {
  const lines = linesOf(50, steady(100 * MIB));
  expect(lines).toHaveLength(11);
  expect(lines[1]).toBe('db: saving 10 MiB of 100 MiB, 2 MiB/s, 45s left');
});

it('logs a line a minute without a total', () => {
  expect(linesOf(150, steady(0))).toEqual(['db: saving', 'db: saving 120 MiB, 2 MiB/s', 'db: saving 240 MiB, 2 MiB/s']);
});

it('logs a standstill once', () => {
  expect(linesOf(600, () => ({ doneBytes: MIB, totalBytes: 0 }))).toEqual([
    'db: saving 1 MiB',
    'db: saving 1 MiB, 0 B/s',
  ]);
});

it('does not log the same tenths again when the bytes start over', () => {
  expect(linesOf(50, (second) => ({ doneBytes: second % 3, totalBytes: 2 }))).toHaveLength(3);
});
