import { emptyServiceSpec } from '@skep/objects';
import { anId, aNode } from '@skep/objects/testing';
import { expect, it, vi } from 'vitest';
import { fakePool, IMAGE, IMAGE_ID } from '../../../../testing/fake-pool.ts';
import { CLAIM_MS, StaleNameSweeper } from '../../../engines/images/stale-name-sweeper.ts';
import { withCheckedImage } from '../../operator/services/service-draft.ts';
import { BuildNode } from './build-node.ts';
import { addName, claimNames, recordNames, refuseForeignImage } from './image-names.ts';
import { findImageToRemove, removeImage } from './removal.ts';

function fixture() {
  const world = fakePool();
  const remove = async (reference: string, call = world.callOf()) =>
    removeImage(call, await findImageToRemove(call, reference), { force: false, noprune: false });
  return { ...world, remove, names: () => world.store.view.list('image') };
}

it('gives a new name to every copy of an image, and records it', async () => {
  const { callOf, one, two, names } = fixture();
  await addName(callOf(), IMAGE, 'app:2');
  expect([one.tags.get('app:2'), two.tags.get('app:2')]).toEqual([IMAGE_ID, IMAGE_ID]);
  expect(names()).toMatchObject([{ id: 'app:2', imageId: IMAGE_ID }]);
});

it('records no name that the engine refused', async () => {
  const { callOf, one, names } = fixture();
  one.fail(/tag$/);
  await expect(addName(callOf(), IMAGE, 'app:2')).rejects.toThrow('the engine failed');
  expect(names()).toEqual([]);
});

it('records a name that an engine has set although the client has gone', async () => {
  const { callOf, cluster, names } = fixture();
  const call = callOf();
  call.leave();
  await recordNames(call, await cluster.pool.anyEngine(call.signal), { names: [IMAGE] });
  expect(names()).toMatchObject([{ id: IMAGE, imageId: IMAGE_ID }]);
});

it('keeps others from a name that a limited user may have set, until it is set again or no engine has it', async () => {
  const { callOf, cluster, store, names, remove } = fixture();
  const userOf = (stack) => ({ ...callOf(), principal: { name: 'ci', role: 'operator', stacks: [stack] } });
  await claimNames(userOf('blog'), [IMAGE, 'absent', 'Not a name']);
  await expect(refuseForeignImage(userOf('blog'), IMAGE)).resolves.toBeUndefined();
  await claimNames(userOf('shop'), [IMAGE]);
  for (const call of [callOf(), userOf('shop')])
    await expect(refuseForeignImage(call, IMAGE)).rejects.toThrow('may have put');
  expect(() => withCheckedImage(store.view, emptyServiceSpec('db', IMAGE))).toThrow('may have put');

  const sweep = async (ageMs) => {
    for (const { id, meta } of names()) {
      const clock = { wallTimeMs: () => meta.updatedAtMs + ageMs };
      await new StaleNameSweeper({ store, clock, pool: cluster.pool }).runJob(id, callOf().signal);
    }
    return names();
  };
  expect(await sweep(CLAIM_MS - 1)).toHaveLength(2);
  expect(await sweep(CLAIM_MS)).toMatchObject([{ id: IMAGE }]);

  await recordNames(callOf(), await cluster.pool.anyEngine(callOf().signal), { names: [IMAGE] });
  await claimNames(userOf('blog'), [IMAGE]);
  await expect(refuseForeignImage(callOf(), IMAGE)).resolves.toBeUndefined();
  await remove(IMAGE, userOf('blog'));
  await expect(refuseForeignImage(callOf(), IMAGE)).rejects.toThrow('may have put');
});

it('removes an image from every node with its last name', async () => {
  const { remove, one, two } = fixture();
  expect(await remove(IMAGE)).toEqual([{ Untagged: IMAGE }, { Deleted: IMAGE_ID }]);
  expect(one.tags.size + two.tags.size).toBe(0);
});

it('removes no copy of an image that a container on one node uses', async () => {
  const { remove, create, one, two } = fixture();
  await create('web', { on: 'two' });
  await expect(remove(IMAGE)).rejects.toThrow('conflict');
  expect(one.tags.size + two.tags.size).toBe(2);
});

it('remembers the silent nodes that still have a removed name', async () => {
  const { remove, callOf, two, names } = fixture();
  await addName(callOf(), IMAGE, 'app:2');
  two.isDown = true;
  await remove('app:2');
  expect(names()).toMatchObject([{ id: 'app:2', imageId: '', staleNodeIds: [anId('two')] }]);
});

it('keeps the record of a name that an engine fails to remove', async () => {
  const { remove, callOf, two, names } = fixture();
  await addName(callOf(), IMAGE, 'app:2');
  two.fail(/^DELETE/);
  await expect(remove('app:2')).rejects.toThrow('the engine failed');
  expect(names()).toMatchObject([{ id: 'app:2', imageId: IMAGE_ID }]);
});

it('builds on another node if its own does not answer in time, and stays there while a build is open', async () => {
  const { callOf, one, clock } = fixture();
  const builder = new BuildNode();
  const [first, second] = [callOf(), callOf()];
  const { reached } = one.hold(/_ping/);
  const chosen = builder.engineFor(first);
  await reached;
  await clock.advance(5_000);
  expect([(await chosen).name, (await builder.engineFor(second)).name]).toEqual(['two', 'two']);
  first.leave();
  second.leave();
  expect((await builder.engineFor(callOf())).name).toBe('one');
});

it.each([
  ['an older manager', {}, 'two'],
  ['a younger manager', { createdAtMs: 3 }, 'one'],
  ['an older worker', { role: 'worker' }, 'one'],
  ['an older manager of another architecture', { architecture: 'arm64' }, 'one'],
  ['an older manager that does not answer', { isDown: true }, 'one'],
])("chooses the node for a stack's build when the other node is %s", async (_, other, expected) => {
  const { callOf, cluster, two } = fixture();
  const nodeOf = (hostname, { role = 'manager', architecture = 'amd64', createdAtMs = 1 }) => {
    const description = { hostname, platform: { os: 'linux', architecture } };
    const node = aNode({ id: anId(hostname), spec: { role }, description });
    return { ...node, meta: { ...node.meta, createdAtMs } };
  };
  vi.spyOn(cluster.pool, 'workers').mockReturnValue([nodeOf('one', { createdAtMs: 2 }), nodeOf('two', other)]);
  two.isDown = 'isDown' in other;
  const builder = new BuildNode();
  expect((await builder.engineFor(callOf())).name).toBe('one');
  expect((await builder.engineFor({ ...callOf(), stack: 'shop' })).name).toBe(expected);
});
