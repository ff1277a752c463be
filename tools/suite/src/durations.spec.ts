import { describe, expect, it } from 'vitest';
import { describeOverruns } from './budget.ts';
import { parseTable, toRecord, toTable, withLabFiles } from './durations.ts';
import { runProgram } from './program.ts';

const filesOf = (seconds) =>
  Object.entries(seconds).map(([file, wallSeconds]) => ({ file, wallSeconds, failures: [], skipReasons: [] }));

const runOf = (labSeconds) => ({
  wallSeconds: 500,
  cpuSeconds: 900,
  steps: [
    { name: 'unit', wallSeconds: 30, cpuSeconds: 50, files: filesOf({ u: 1, v: 2, w: 3, x: 4, y: 5, z: 6 }) },
    { name: 'lab', wallSeconds: 400, cpuSeconds: 700, files: filesOf(labSeconds) },
  ],
});

const RECORD = parseTable(toTable(toRecord(runOf({ a: 100, b: 300, c: 200 }))).join('\n'));
const rowsOf = (record) => record.map(({ name, wallSeconds }) => `${name}=${wallSeconds}`).join(', ');

describe('a record', () => {
  const STEPS = 'total=500, unit=30, unit z=6, unit y=5, unit x=4, unit w=3, unit v=2, lab=400';

  it('has each step with its slowest files, and every file of the lab', () => {
    expect(rowsOf(RECORD)).toBe(`${STEPS}, lab b=300, lab c=200, lab a=100`);
    expect(RECORD.slice(0, 3).map(({ cpuSeconds }) => cpuSeconds)).toEqual([900, 50, undefined]);
  });

  it('takes only the files that have run whole from a run of some subjects', () => {
    const run = runOf({ a: 400, b: 1, d: 5 });
    run.steps[1].files[1].skipReasons = ['No root.'];
    expect(rowsOf(withLabFiles(RECORD, run))).toBe(`${STEPS}, lab a=400, lab b=300, lab c=200, lab d=5`);
  });
});

describe('the budget', () => {
  const overrunsOf = (labSeconds) => describeOverruns(runOf(labSeconds), RECORD).join('\n');

  it.each([[{ a: 170, b: 310, c: 220 }], [{ a: 100 }], [{}]])('allows %j', (labSeconds) => {
    expect(overrunsOf(labSeconds)).toBe('');
  });

  it('blames no file for a slow machine', () => {
    expect(overrunsOf({ a: 300, b: 900, c: 600 })).toMatch(/^Over.* 1800 s .* 770 s.\nThe median .* 3.0 times.*$/);
  });

  it('names a file that has grown, and a long one without a record', () => {
    expect(overrunsOf({ a: 250, b: 200, c: 150, d: 60 })).toMatch(
      /^Over budget: lab d took 60 s, and has no record.*\nOver budget: lab a took 250 s, and 100 s are recorded.*$/,
    );
  });
});

it("measures the CPU time of a program's children, and keeps its exit code", async () => {
  const work = 'while (process.cpuUsage().user < 300_000);';
  const { exitCode, cpuSeconds } = await runProgram(['sh', '-c', '"$0" -e "$1"; exit 7', process.execPath, work]);
  expect(exitCode).toBe(7);
  expect(cpuSeconds).toBeGreaterThan(0.25);
});
