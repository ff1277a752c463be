import { aCluster, aNode } from '@skep/objects/testing';
import { VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { aCall, failureOf } from '../../../../testing/control-fixture.ts';
import { MemoryReplicatedStore } from '../../../../testing/memory-replicated-store.ts';
import { createImageHandlers } from './image-handlers.ts';

const [FIRST, SECOND] = [`sha256:${'a'.repeat(64)}`, `sha256:${'b'.repeat(64)}`];
const NODE = aNode();

function cluster() {
  const store = new MemoryReplicatedStore();
  store.seed(
    { action: 'create', kind: 'cluster', object: aCluster() },
    { action: 'create', kind: 'node', object: NODE },
  );
  const api = createImageHandlers({
    store,
    clock: new VirtualClock(),
    askNode: () => Promise.reject(new Error('asked')),
  });
  const set = (name: string, imageId: string) => api.setImageName({ name, imageId, inRegistry: false }, aCall());
  const list = async (...names: string[]) => (await api.listImageNames({ names }, aCall())).names;
  return { api, set, list };
}

it('keeps one record for all spellings of a name, and lets the later of two concurrent writes win', async () => {
  const { set, list } = cluster();
  await Promise.all([set('app', FIRST), set('docker.io/library/app:latest', SECOND), set('app:Latest', FIRST)]);
  expect(await list('index.docker.io/app')).toMatchObject([{ id: 'app:latest', imageId: SECOND }]);
  expect(await list()).toHaveLength(2);
});

it('keeps a removed name only while a node of the cluster has missed the removal', async () => {
  const { api, set, list } = cluster();
  await set('app', FIRST);
  await api.removeImageName({ name: 'app', staleNodeIds: [NODE.id, 'gone'] }, aCall());
  expect(await list()).toMatchObject([{ imageId: '', staleNodeIds: [NODE.id] }]);
  await api.removeImageName({ name: 'app', staleNodeIds: [] }, aCall());
  expect(await list()).toEqual([]);
});

it('does not ask a registry for a name of the cluster', async () => {
  const { api, set } = cluster();
  await set('app', FIRST);
  const { message } = await failureOf(api.resolveImage({ image: 'app:latest', serviceName: '' }, aCall()));
  expect(message).toContain('built or loaded in the cluster');
});

it.each([
  { name: `app@${FIRST}`, id: FIRST, code: 'invalid-argument' },
  { name: FIRST, id: FIRST, code: 'invalid-argument' },
  { name: 'app', id: 'aaaa', code: 'invalid-argument' },
])('refuses $name as $id', async ({ name, id, code }) => {
  const { set, list } = cluster();
  expect([(await failureOf(set(name, id))).code, await list()]).toEqual([code, []]);
});
