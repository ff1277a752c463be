import { describe, expect, it } from 'vitest';
import { checkMounts } from './mount-check.ts';
import { ProblemList } from './spec-problem.ts';

function problemsOf(source, pin) {
  const list = new ProblemList();
  const volume = { noCopy: false, labels: { 'com.skep.pin': pin }, driver: '', driverOptions: {}, subpath: '' };
  checkMounts(list, 'mounts', [{ type: 'volume', source, target: '/d', readOnly: false, tmpfsSizeBytes: 0, volume }]);
  return list.problems.map(({ expected }) => expected);
}

describe("a mount's pin label", () => {
  it.each([
    ['data', 'true'],
    ['data-{{.Task.Slot}}', 'true'],
    ['data-{{.Node.Hostname}}', 'false'],
    ['', 'false'],
  ])('is accepted on %j as %s', (source, pin) => {
    expect(problemsOf(source, pin)).toEqual([]);
  });

  it.each([
    ['data', 'yes', 'true or false'],
    ['', 'true', 'anonymous volume'],
    ['data-{{.Node.Hostname}}', 'true', 'depends on the node or the task'],
    ['data-{{.Task.ID}}', 'true', 'depends on the node or the task'],
  ])('is refused on %j as %s', (source, pin, reason) => {
    expect(problemsOf(source, pin)).toEqual([expect.stringContaining(reason)]);
  });
});
