import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { fakePool, IMAGE, IMAGE_ID } from '../../../testing/fake-pool.ts';
import { checkRestoredImages } from './successor-images.ts';

it('refuses a rollback to a build that neither a node nor a backup has', async () => {
  const { cluster, store, one, two } = fakePool();
  const restored = [aService({ spec: { task: { container: { image: IMAGE, imageId: IMAGE_ID } } } })];
  const check = () => checkRestoredImages(cluster, store.view, { removed: [], restored }, new AbortController().signal);
  one.tags.clear();
  await expect(check()).resolves.toBeUndefined();
  two.tags.clear();
  await expect(check()).rejects.toThrow(/no node has it any more.*Nothing was changed/);
});
