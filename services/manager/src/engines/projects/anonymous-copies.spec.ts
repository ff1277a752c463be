import { aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { findHolder } from './anonymous-copies.ts';

const container = { containerId: 'c', pid: 0, hasAnonymousVolumes: true };
const ran = (nodeId, state = 'shutdown') => ({ nodeId, status: { state, runningSinceMs: 1, container } });

it.each([
  ['the task that ran elsewhere', [ran('a')], 'a'],
  ['that task behind one that never ran', [ran('a'), { nodeId: 'b', status: { state: 'failed', container } }], 'a'],
  ['the last one that ran', [ran('a'), ran('here')], 'here'],
  ['none that still runs', [ran('a'), ran('b', 'running')], undefined],
  ['none of another slot', [{ ...ran('a'), slot: 2 }], undefined],
])('copies from %s', (_, earlier, expected) => {
  const tasks = [...earlier, { nodeId: 'here', keepsAnonymousVolumes: true }].map((one, at) =>
    aTask({ id: `t${at}`, slot: 1, meta: { createdAtMs: at }, ...one }),
  );
  expect(findHolder(tasks.at(-1), tasks)?.nodeId).toBe(expected);
});
