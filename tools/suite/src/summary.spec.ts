import { expect, it } from 'vitest';
import { summarize } from './summary.ts';

const times = { wallSeconds: 60.6, cpuSeconds: 99 };
const file = { file: 'a.spec.ts', passedCount: 7, failedCount: 0, skipReasons: [], failures: [], wallSeconds: 3 };
const unit = { ...times, name: 'unit', hasPassed: true, files: [{ ...file, skipReasons: ['No wg.', 'No wg.'] }] };
const lab = { name: 'lab', wallSeconds: 0, cpuSeconds: 0, hasPassed: true, skipReason: 'No root.' };
const runOf = (...steps) => ({ steps, wallSeconds: 119.6, cpuSeconds: 200 });

it('counts what passed, and says what took how long, and what was skipped and why', () => {
  expect(summarize(runOf(unit, lab), { failsOnSkip: false, overruns: ['Over budget.'] })).toEqual({
    hasPassed: true,
    text: `
wall s  CPU s
    61     99  unit: 7 passed
     3      -    a.spec.ts
     0      0  lab: skipped
   120    200  total

Over budget.

Skipped 1: No root.
  lab
Skipped 2: No wg.
  a.spec.ts

7 passed, 0 failed, 3 skipped
`,
  });
});

it.each([
  ['a skipped test', unit, false],
  ['a skipped step', lab, false],
  ['no skip', { ...unit, files: [file] }, true],
])('judges a run with %s where skips are refused', (_what, step, hasPassed) => {
  expect(summarize(runOf({ ...unit, files: [file] }, step), { failsOnSkip: true }).hasPassed).toBe(hasPassed);
});

it('fails if every test was skipped', () => {
  expect(summarize(runOf(lab), { failsOnSkip: false }).hasPassed).toBe(false);
});

it('counts a step that failed without a failing test', () => {
  const summary = summarize(runOf({ ...unit, files: [file], hasPassed: false }), { failsOnSkip: false });
  expect(summary).toEqual({ hasPassed: false, text: expect.stringMatching(/unit: FAILED[^]*7 passed, 1 failed/) });
});
