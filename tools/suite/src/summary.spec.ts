import { expect, it } from 'vitest';
import { summarize } from './summary.ts';

const file = { file: 'a.spec.ts', passedCount: 7, failedCount: 0, skipReasons: [], failures: [] };
const unit = { name: 'unit', seconds: 61, hasPassed: true, files: [{ ...file, skipReasons: ['No wg.', 'No wg.'] }] };
const lab = { name: 'real engines', seconds: 0, hasPassed: true, skipReason: 'No root.' };

it('counts what passed, and says what was skipped and why', () => {
  expect(summarize([unit, lab], { seconds: 119.6, failsOnSkip: false })).toEqual({
    hasPassed: true,
    text: `
   1:01  unit: 7 passed
   0:00  real engines: skipped
   2:00  total

Skipped 1: No root.
  real engines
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
  expect(summarize([{ ...unit, files: [file] }, step], { seconds: 1, failsOnSkip: true }).hasPassed).toBe(hasPassed);
});

it('fails if every test was skipped', () => {
  expect(summarize([lab], { seconds: 1, failsOnSkip: false }).hasPassed).toBe(false);
});

it('counts a step that failed without a failing test', () => {
  const summary = summarize([{ ...unit, files: [file], hasPassed: false }], { seconds: 1, failsOnSkip: false });
  expect(summary).toEqual({ hasPassed: false, text: expect.stringMatching(/unit: FAILED[^]*7 passed, 1 failed/) });
});
