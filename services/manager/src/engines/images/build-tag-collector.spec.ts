import { emptyServiceSpec } from '@skep/objects';
import { aCluster, aService, aTask } from '@skep/objects/testing';
import { withSpec } from '@skep/orchestration';
import { expect, it } from 'vitest';
import { computeUnusedBuildTags } from './build-tag-collector.ts';

const ID = `sha256:${'a'.repeat(64)}`;
const TAG = 'app:build-aaaaaaaaaaaa';
const NOW_MS = 24 * 3_600_000;

const record = (more = {}) => ({ id: TAG, imageId: ID, inRegistry: false, meta: { updatedAtMs: 0 }, ...more });
const service = { ...aService(), spec: emptyServiceSpec('web', TAG) };
const task = (state) => aTask({ spec: { container: { image: TAG } }, status: { state } });

function unusedAmong(objects) {
  const lists = { image: [record()], ...objects };
  const view = { cluster: () => aCluster(), list: (kind) => lists[kind] ?? [] };
  return computeUnusedBuildTags(view, NOW_MS).map(({ id }) => id);
}

it('collects a tag that only an ended task names', () => {
  expect(unusedAmong({ task: [task('shutdown')] })).toEqual([TAG]);
});

it.each([
  ['a service names', { service: [service] }],
  ['a former version names', { service: [withSpec(service, emptyServiceSpec('web', 'other'), { now: 1 })] }],
  ['a revision names', { revision: [{ images: [TAG] }] }],
  ['a revision is pinned to', { revision: [{ images: ['app:latest', ID] }] }],
  ['a live task names', { task: [task('running')] }],
  ['a standalone container names', { container: [{ spec: { image: TAG } }] }],
  ['is the latest build', { image: [record(), record({ id: 'app:latest' })] }],
  ['is new', { image: [record({ meta: { updatedAtMs: NOW_MS - 60_000 } })] }],
  ['was pushed', { image: [record({ inRegistry: true })] }],
  ["only looks like a build's", { image: [record({ id: 'app:build-202612271030' })] }],
])('keeps a tag that %s', (_, objects) => {
  expect(unusedAmong(objects)).toEqual([]);
});
