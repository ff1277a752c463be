import { visibleFindings } from '@skep/access';
import { keepNameOf, STACK_LABEL } from '@skep/objects';
import { anId, aNode, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { fakePool, IMAGE, IMAGE_ID } from '../../../testing/fake-pool.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { plan as filterPlan } from '../../api/operator/pipeline/response-filters.ts';
import { imageProblems } from '../../monitoring/problems/image-problems.ts';
import { ImageReplicator } from './image-replicator.ts';
import { computeImageUses } from './running-images.ts';
import { needsCopyOn, rankCandidates } from './spare-copies.ts';

const OTHER_ID = `sha256:${'b'.repeat(64)}`;
const { signal } = new AbortController();
const userOf = (stack) => ({ name: 'ann', role: 'operator', stacks: [stack] });
const serviceOf = (name, imageId) =>
  aService({
    id: anId(name),
    spec: {
      annotations: { name, labels: { [STACK_LABEL]: 'shop' } },
      task: { container: { image: IMAGE, imageId } },
    },
  });

/** The image of the service "web" takes 100 bytes, and is on the node "one". */
function fixture() {
  const world = fakePool();
  const { store, clock, cluster, one, two } = world;
  two.tags.clear();
  store.seed({ action: 'create', kind: 'service', object: serviceOf('web', IMAGE_ID) });
  const disk = { diskBytes: 0, totalDiskBytes: 1_000 };
  const copyPinned = (engine, image, imageId, options) => {
    const target = engine.name === 'one' ? one : two;
    target.intercept(/load$/, () => {
      target.tags.set(keepNameOf(imageId), imageId);
      return [200, { stream: `Loaded image ID: ${imageId}` }];
    });
    return cluster.images.copyPinned(engine, image, imageId, options);
  };
  const parts = {
    ...cluster,
    clock,
    logger: silentLogger(),
    images: { copyPinned },
    usages: { machineOf: () => disk },
  };
  let replicator = new ImageReplicator(parts);
  return {
    ...world,
    disk,
    elect: () => (replicator = new ImageReplicator(parts)),
    change: (kind, name, fields) =>
      store.seed({ action: 'update', kind, object: { ...store.view.get(kind, anId(name)), ...fields } }),
    titles: () => imageProblems(store.view).map(({ title }) => title),
    copiesAfter: async (seconds) => {
      await clock.advance(seconds * 1_000);
      await replicator.reconcile(signal);
      return new Set(two.tags.values()).size;
    },
  };
}

describe('a second copy', () => {
  it('is made again after it was deleted, without a write to the store', async () => {
    const { copiesAfter, two, store } = fixture();
    const { versionIndex } = store.view;
    expect(await copiesAfter(0)).toBe(1);
    two.tags.clear();
    expect(await copiesAfter(60)).toBe(1);
    expect(store.view.versionIndex).toBe(versionIndex);
  });

  it('waits for an update, but not for ever', async () => {
    const { copiesAfter, change, titles } = fixture();
    change('service', 'web', { updateStatus: { state: 'updating' } });
    expect([await copiesAfter(0), await copiesAfter(299), titles()]).toEqual([0, 0, []]);
    expect(await copiesAfter(1)).toBe(1);
  });

  it('is not missed with one node, and is made as soon as another joins', async () => {
    const { copiesAfter, store, titles } = fixture();
    const object = store.view.get('node', anId('two'));
    store.seed({ action: 'remove', kind: 'node', id: object.id });
    expect([await copiesAfter(0), await copiesAfter(600), titles()]).toEqual([0, 0, []]);
    store.seed({ action: 'create', kind: 'node', object });
    expect(await copiesAfter(2)).toBe(1);
  });

  it('counts earlier copies that the report of the disk lacks', async () => {
    const { copiesAfter, store, one, disk } = fixture();
    one.tags.set('db:1', OTHER_ID);
    store.seed({ action: 'create', kind: 'service', object: serviceOf('db', OTHER_ID) });
    disk.diskBytes = 500;
    expect(await copiesAfter(0)).toBe(1);
  });

  it('is not made of an image that was pushed to a registry', async () => {
    const { copiesAfter, cluster, store } = fixture();
    await cluster.api.Images.setImageName({ name: IMAGE, imageId: IMAGE_ID, inRegistry: true }, aCall());
    expect([await copiesAfter(0), computeImageUses(store.view)]).toEqual([0, []]);
  });

  it('is also made of the image that still runs beside a canary', async () => {
    const { copiesAfter, store, one, change } = fixture();
    one.tags.set('app:0', OTHER_ID);
    const spec = { container: { image: 'app:0', imageId: OTHER_ID } };
    const object = aTask({ serviceId: anId('web'), spec, status: { state: 'running' } });
    store.seed({ action: 'create', kind: 'task', object });
    change('service', 'web', { updateStatus: { state: 'canary' } });
    expect(await copiesAfter(0)).toBe(2);
  });

  it('goes where the service could run, then where it is cheapest, and to a drained node last', () => {
    const candidate = (hostname, more = {}, availability = 'active') => ({
      ...{ roomBytes: 1, hasEarlierVersion: false, ...more },
      node: aNode({ id: anId(hostname), description: { hostname }, spec: { availability } }),
    });
    const ranked = [
      candidate('earlier', { hasEarlierVersion: true }),
      candidate('roomy', { roomBytes: 2 }),
      candidate('plain'),
      candidate('barred', { hasEarlierVersion: true }),
      candidate('drained', {}, 'drain'),
    ];
    const service = aService({ spec: { task: { placement: { constraints: ['node.hostname != barred'] } } } });
    expect(rankCandidates(ranked.toReversed(), service)).toEqual(ranked);
    const [active, drained] = [ranked[0].node, ranked[4].node];
    expect([active, drained].map((target) => needsCopyOn(target, [active, drained]))).toEqual([true, false]);
  });
});

describe('an image that stays alone', () => {
  const ALONE = ['Image app:1 of web is only on node one'];

  it.each([
    ['node two has too little disk space', ({ disk }) => (disk.diskBytes = 600)],
    ['node two does not report its free disk space', ({ disk }) => (disk.totalDiskBytes = 0)],
    ['the engine failed', ({ two }) => [1, 2].map(() => two.fail(/load$/))],
  ])("is a problem for its stack's users after a minute if %s", async (reason, obstruct) => {
    const world = fixture();
    const { copiesAfter, titles, store } = world;
    obstruct(world);
    expect([await copiesAfter(0), titles(), await copiesAfter(60), titles()]).toEqual([0, [], 0, ALONE]);
    const seenBy = (stack) => visibleFindings(store.view, imageProblems(store.view), userOf(stack));
    expect(seenBy('shop')[0].reason).toContain(reason);
    expect(seenBy('blog')).toEqual([]);
  });

  it('stays a problem under a new leader, until it is copied', async () => {
    const { copiesAfter, titles, disk, elect, two } = fixture();
    disk.diskBytes = 600;
    for (const seconds of [0, 60]) await copiesAfter(seconds);
    elect();
    two.isDown = true;
    expect([await copiesAfter(0), titles()]).toEqual([0, ALONE]);
    two.isDown = false;
    disk.diskBytes = 0;
    expect([await copiesAfter(60), titles()]).toEqual([1, []]);
  });

  it('is missed once its node has been silent for a minute', async () => {
    const { copiesAfter, titles, one } = fixture();
    one.isDown = true;
    await copiesAfter(0);
    expect(titles()).toEqual([]);
    await copiesAfter(60);
    expect(titles()).toEqual(['Image app:1 of web is on no node that answers']);
  });

  it('comes back from the backups instead, if they have it', async () => {
    const { copiesAfter, titles, cluster, store, two } = fixture();
    store.seed({ action: 'remove', kind: 'node', id: anId('one') });
    cluster.images.backups.restore = async ({ imageId }) => two.tags.set(keepNameOf(imageId), imageId) && imageId;
    expect([await copiesAfter(0), await copiesAfter(60), titles()]).toEqual([0, 1, []]);
  });

  it("is named in the plan of its node's loss", async () => {
    const { cluster, copiesAfter, store } = fixture();
    const lose = (...nodes) =>
      cluster.api.Control.planChanges(
        { changes: nodes.map((reference) => ({ kind: 'node-loss', reference })) },
        aCall(),
      );
    const plan = await lose('one');
    const seenBy = (stack) => filterPlan(plan, { view: store.view, principal: userOf(stack) }).imageLosses;
    expect(seenBy('shop').items[0].message).toContain('Image app:1 of web is on no other node.');
    expect([seenBy('blog'), (await lose('two')).imageLosses]).toEqual([undefined, undefined]);
    await copiesAfter(0);
    expect((await lose('one')).imageLosses).toBeUndefined();
    expect((await lose('one', 'two')).imageLosses.items).toHaveLength(1);
  });

  it('is named when a node that does not answer is removed', async () => {
    const { cluster, one, two } = fixture();
    one.tags.clear();
    two.isDown = true;
    const { imageLosses } = await cluster.api.Control.removeNode({ reference: 'two', force: true }, aCall());
    expect(imageLosses.items).toMatchObject([{ image: IMAGE }]);
  });
});
