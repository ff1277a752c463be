import { imageNameDenial } from '@skep/access';
import { keepNameOf } from '@skep/objects';
import { anId, aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { fakePool, IMAGE, IMAGE_ID } from '../../../testing/fake-pool.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { recordNames } from '../../api/engine-operations/images/image-names.ts';
import { findImageToRemove, pruneImages, removeImage } from '../../api/engine-operations/images/removal.ts';
import { ImageKeeper } from './image-keeper.ts';

const KEEP = keepNameOf(IMAGE_ID);
const [OTHER_ID, THIRD_ID] = ['b', 'c'].map((digit) => `sha256:${digit.repeat(64)}`);
const { signal } = new AbortController();

/** A service is pinned to the image that both engines have. */
function fixture() {
  const world = fakePool();
  const { store, clock, cluster, one, two, callOf } = world;
  const service = aService({ spec: { task: { container: { image: IMAGE, imageId: IMAGE_ID } } } });
  store.seed({ action: 'create', kind: 'service', object: service });
  const keeper = new ImageKeeper({ store, clock, pool: cluster.pool, logger: silentLogger() });
  const engine = cluster.pool.engine(anId('one'));
  const kept = () => [one, two].map(({ tags }) => tags.get(KEEP));
  return {
    ...world,
    engine,
    kept,
    record: () => recordNames(callOf(), engine, { names: [IMAGE], imageId: IMAGE_ID }),
    removeService: () => store.seed({ action: 'remove', kind: 'service', id: service.id }),
    keptAfter: async (minutes) => {
      await clock.advance(minutes * 60_000);
      await keeper.reconcile(signal);
      return kept();
    },
  };
}

it('keeps an image on every engine until nothing has needed it for an hour', async () => {
  const { keptAfter, removeService } = fixture();
  expect(await keptAfter(0)).toEqual([IMAGE_ID, IMAGE_ID]);
  expect(await keptAfter(120)).toEqual([IMAGE_ID, IMAGE_ID]);
  removeService();
  expect(await keptAfter(50)).toEqual([IMAGE_ID, IMAGE_ID]);
  expect(await keptAfter(10)).toEqual([undefined, undefined]);
});

it('deletes no copy of an image that still has a name in the cluster', async () => {
  const { keptAfter, removeService, record, two } = fixture();
  await record();
  await keptAfter(0);
  removeService();
  two.tags.set(IMAGE, OTHER_ID);
  expect(await keptAfter(60)).toEqual([undefined, IMAGE_ID]);
});

it('keeps an image before a build, under a name that clients do not see and that rmi removes', async () => {
  const { cluster, engine, kept, callOf } = fixture();
  await cluster.images.prepareForBuild(engine, signal);
  expect(kept()).toEqual([IMAGE_ID, undefined]);
  const call = callOf();
  const removed = await removeImage(call, await findImageToRemove(call, IMAGE), { force: false, noprune: false });
  expect(removed).toEqual([{ Untagged: IMAGE }, { Deleted: IMAGE_ID }]);
  expect(kept()).toEqual([undefined, undefined]);
});

it('lets no operator set a keep name, which decides what other services run', () => {
  const operator = { name: 'ann', role: 'operator', stacks: [] };
  expect(imageNameDenial(fixture().store.view, operator, [KEEP])).toContain('is reserved');
});

describe('the only copy, which has another ID in its image store', () => {
  async function withOnlyCopy() {
    const world = fixture();
    await world.record();
    for (const { tags } of [world.one, world.two]) tags.clear();
    world.two.tags.set(KEEP, OTHER_ID);
    return world;
  }

  it.each([
    ['a pin', (images, engine) => images.copyPinned(engine, IMAGE, IMAGE_ID, { signal })],
    ['a name', (images, engine) => images.ensure(engine, IMAGE, { signal, isForTask: true })],
  ])('is the source for %s', async (_, supply) => {
    const { one, cluster, engine } = await withOnlyCopy();
    one.intercept(/load$/, () => {
      one.tags.set('loaded:1', THIRD_ID);
      return [200, { stream: `Loaded image ID: ${THIRD_ID}` }];
    });
    await supply(cluster.images, engine);
    expect([one.tags.get(IMAGE), one.tags.get(KEEP)]).toEqual([THIRD_ID, THIRD_ID]);
  });

  it('is pruned only when nothing needs it, and it has no name', async () => {
    const { one, two, callOf, cluster, removeService } = await withOnlyCopy();
    const prune = async () => {
      for (const engine of [one, two]) engine.intercept(/prune$/, () => [200, { SpaceReclaimed: 0 }]);
      return (await pruneImages(callOf(), new Map(), new URLSearchParams())).ImagesDeleted;
    };
    expect(await prune()).toBeNull();
    removeService();
    expect(await prune()).toBeNull();
    await cluster.api.Images.removeImageName({ name: IMAGE, staleNodeIds: [] }, callOf().context);
    two.tags.delete(IMAGE);
    expect(await prune()).toEqual([{ Deleted: OTHER_ID }]);
  });
});
