import { describe, expect, it } from 'vitest';
import { ENTRY_OVERHEAD_BYTES } from './entry-bytes.ts';
import { InflightWindow } from './inflight-window.ts';
import { Progress, type ProgressState } from './progress.ts';
import type { Entry } from './types.ts';

function entriesTo(last: number, first = last, bytes = 0): Entry[] {
  const data = new Uint8Array(bytes);
  return Array.from({ length: last - first + 1 }, (_, i) => ({ term: 1, index: first + i, kind: 'normal', data }));
}

function aProgress(state: ProgressState, match: number, next: number): Progress {
  const progress = new Progress({ next, maxInflightAppends: 4, maxInflightBytes: 1000 });
  progress.match = match;
  progress.state = state;
  return progress;
}

describe('Progress', () => {
  const decreases = [
    {
      name: 'replicate: falls back to probing after the match',
      state: 'replicate',
      match: 5,
      next: 10,
      rejected: 9,
      hint: 7,
      want: 6,
    },
    {
      name: 'replicate: ignores a rejection the match has overtaken',
      state: 'replicate',
      match: 5,
      next: 10,
      rejected: 5,
      hint: 4,
      want: 10,
    },
    { name: 'probe: goes to the hint', state: 'probe', match: 0, next: 10, rejected: 9, hint: 3, want: 4 },
    {
      name: 'probe: goes back one when the hint is no help',
      state: 'probe',
      match: 0,
      next: 10,
      rejected: 9,
      hint: 20,
      want: 9,
    },
    {
      name: 'probe: never goes to the match or below',
      state: 'probe',
      match: 5,
      next: 10,
      rejected: 9,
      hint: 1,
      want: 6,
    },
    {
      name: 'probe: ignores the answer to an earlier probe',
      state: 'probe',
      match: 0,
      next: 10,
      rejected: 8,
      hint: 3,
      want: 10,
    },
    { name: 'snapshot: ignores all', state: 'snapshot', match: 0, next: 10, rejected: 9, hint: 3, want: 10 },
  ] as const;
  for (const { name, state, match, next, rejected, hint, want } of decreases) {
    it(`${name}`, () => {
      const progress = aProgress(state, match, next);
      expect(progress.maybeDecreaseTo(rejected, hint)).toBe(want !== next);
      expect(progress.next).toBe(want);
    });
  }

  const updates = [
    { name: 'a newer answer raises match and next', index: 12, match: 12, next: 13, hasAdvanced: true },
    { name: 'an answer behind what was sent leaves next', index: 7, match: 7, next: 10, hasAdvanced: true },
    { name: 'an old answer changes nothing', index: 5, match: 5, next: 10, hasAdvanced: false },
  ];
  for (const { name, index, match, next, hasAdvanced } of updates) {
    it(name, () => {
      const progress = aProgress('replicate', 5, 10);
      expect(progress.maybeUpdate(index)).toBe(hasAdvanced);
      expect(progress).toMatchObject({ match, next });
    });
  }

  it('probes behind a snapshot that was streamed, and behind the match after a failure', () => {
    const streamed = aProgress('probe', 1, 2);
    streamed.becomeSnapshot(9, 10);
    streamed.becomeProbe();
    expect(streamed).toMatchObject({ state: 'probe', next: 10, pendingSnapshot: 0 });
    const failed = aProgress('probe', 1, 2);
    failed.becomeSnapshot(9, 10);
    failed.snapshotFailed(10);
    expect(failed).toMatchObject({ state: 'probe', next: 2, pendingSnapshot: 0 });
  });

  it('waits twice as long after each snapshot that did not help, up to a bound, and not at all after progress', () => {
    const progress = aProgress('probe', 1, 2);
    const waits = Array.from({ length: 7 }, () => {
      progress.becomeSnapshot(9, 10);
      progress.snapshotFailed(10);
      return progress.snapshotWaitTicks;
    });
    expect(waits).toEqual([10, 20, 40, 80, 160, 160, 160]);
    progress.maybeUpdate(5);
    expect(progress).toMatchObject({ snapshotWaitTicks: 0, snapshotTries: 0 });
  });
});

describe('InflightWindow', () => {
  it('is full at its number of appends, and frees all that end at or before an answer', () => {
    const window = new InflightWindow(3, 10_000);
    for (const last of [2, 4, 6]) window.add(entriesTo(last));
    expect(window.isFull).toBe(true);
    window.freeTo(1);
    expect(window.count).toBe(3);
    window.freeTo(5);
    expect(window.count).toBe(1);
    expect(window.isFull).toBe(false);
  });

  it('is full at its bytes, which the last append may overshoot', () => {
    const window = new InflightWindow(100, 1000);
    window.add(entriesTo(1, 1, 900 - ENTRY_OVERHEAD_BYTES));
    expect(window.isFull).toBe(false);
    window.add(entriesTo(2, 2, 900));
    expect(window.isFull).toBe(true);
    window.freeTo(1);
    expect(window.isFull).toBe(false);
    window.clear();
    expect(window.count).toBe(0);
  });

  it('refuses an append when full, and an empty one', () => {
    const window = new InflightWindow(1, 1000);
    expect(() => window.add([])).toThrow();
    window.add(entriesTo(1));
    expect(() => window.add(entriesTo(2))).toThrow();
  });
});
