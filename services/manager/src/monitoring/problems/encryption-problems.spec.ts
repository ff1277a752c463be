import { aCluster, aNode } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { encryptionProblems } from './encryption-problems.ts';

it.each([
  ['a step that waits for a node', { enabled: true, stage: 2 }, 30_000, ['Encryption is not yet on']],
  ['a step that has just begun', { enabled: true, stage: 2 }, 1_000, []],
  ['a finished switch', { enabled: true, stage: 3 }, 30_000, []],
  ['a step back, which does not wait', { enabled: false, stage: 2 }, 30_000, []],
])('judges %s while a node is down', (_name, encryption, nowMs, want) => {
  const cluster = aCluster({ encryption, meta: { updatedAtMs: 0 } });
  const view = { cluster: () => cluster, list: () => [aNode({ status: { state: 'down' } })] };
  expect(encryptionProblems(view, nowMs).map(({ title }) => title)).toEqual(want);
});
