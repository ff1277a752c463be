import { expect, it } from 'vitest';
import { withProgramFindings } from './program-findings.ts';

it('warns of a missing rsync always, and of a missing restic only with a backup repository', () => {
  const nodes = [
    { nodeId: 'a', hostname: 'bare', optionalPrograms: { missing: ['rsync', 'restic'] } },
    { nodeId: 'b', hostname: 'older' },
  ];
  const remedies = (hasBackups) =>
    withProgramFindings({ nodes, paths: [], findings: [] }, hasBackups).findings.map(
      ({ severity, nodeId, remedy }) => `${severity} ${nodeId} ${remedy}`,
    );
  expect(remedies(false)).toEqual(['warning a Install the package rsync.']);
  expect(remedies(true)).toEqual(['warning a Install the package rsync.', 'warning a Install the package restic.']);
});
