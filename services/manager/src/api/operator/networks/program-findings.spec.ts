import { expect, it } from 'vitest';
import { withProgramFindings } from './program-findings.ts';

it('warns of a missing rsync always, and of a missing restic only with a backup repository', () => {
  const nodes = [
    { nodeId: 'a', hostname: 'bare', optionalPrograms: { missing: ['rsync', 'restic'] } },
    { nodeId: 'b', hostname: 'older' },
  ];
  const remedies = (hasBackups) =>
    withProgramFindings({ nodes, paths: [], findings: [] }, hasBackups, new Set()).findings.map(
      ({ severity, nodeId, remedy }) => `${severity} ${nodeId} ${remedy}`,
    );
  expect(remedies(false)).toEqual(['warning a Install the package rsync.']);
  expect(remedies(true)).toEqual(['warning a Install the package rsync.', 'warning a Install the package restic.']);
});

it('reports an unusable HAProxy on proxy nodes only', () => {
  const optionalPrograms = { missing: [], haproxyProblem: 'haproxy 2.2.9 is too old' };
  const nodes = ['edge', 'inner'].map((name) => ({ nodeId: name, hostname: name, optionalPrograms }));
  expect(withProgramFindings({ nodes, paths: [], findings: [] }, false, new Set(['edge'])).findings).toMatchObject([
    { severity: 'error', message: 'Node edge: haproxy 2.2.9 is too old, so the node serves no routes.' },
  ]);
});

it('names a node whose restic is older than 0.14, if there is a backup repository', () => {
  const nodes = ['0.9.6', '0.14.0'].map((resticVersion, at) => ({
    nodeId: `n${at}`,
    optionalPrograms: { missing: [], resticVersion },
  }));
  const findingsOf = (hasBackups) =>
    withProgramFindings({ nodes, paths: [], findings: [] }, hasBackups, new Set()).findings;
  expect(findingsOf(true)).toMatchObject([{ nodeId: 'n0', remedy: 'Install restic 0.14.0 or newer.' }]);
  expect(findingsOf(false)).toEqual([]);
});
