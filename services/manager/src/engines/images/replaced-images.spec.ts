import { emptyServiceSpec, keepNameOf, withImageId } from '@skep/objects';
import { aService } from '@skep/objects/testing';
import { withSpec } from '@skep/orchestration';
import { expect, it, onTestFinished, vi } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { fakePool } from '../../../testing/fake-pool.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { BuildTagCollector } from './build-tag-collector.ts';
import { StaleNameSweeper } from './stale-name-sweeper.ts';

const idOf = (digit) => `sha256:${String(digit).repeat(64)}`;

/** A service has run app:1, and runs app:2. */
async function fixture() {
  const { store, clock, cluster, one } = fakePool();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const start = (Loop) =>
    void new Loop({ ...cluster, clock, logger: silentLogger(), failures: NO_FAILURES }).run(stop.signal);
  const push = (name, digit, scope) => {
    one.tags.set(name, idOf(digit));
    return cluster.api.Images.setImageName({ name, imageId: idOf(digit), inRegistry: false, scope }, aCall());
  };
  const specOf = (digit) => withImageId(emptyServiceSpec('web', `app:${digit}`), idOf(digit));
  const service = { ...aService(), spec: specOf(1) };
  const deploy = (digit) => {
    const object = withSpec(store.view.get('service', service.id), specOf(digit), { now: 1 });
    store.seed({ action: 'update', kind: 'service', object });
  };
  const namesLater = async () => {
    await clock.advance(125 * 60_000);
    return store.view
      .list('image')
      .flatMap(({ id, imageId }) => (imageId === '' ? [] : id))
      .sort();
  };
  const remove = () => store.seed({ action: 'remove', kind: 'service', id: service.id });
  for (const digit of [1, 2]) await push(`app:${digit}`, digit);
  store.seed({ action: 'create', kind: 'service', object: service });
  deploy(2);
  start(BuildTagCollector);
  return { one, clock, start, push, deploy, remove, namesLater };
}

it('deletes a replaced release once no rollback needs it, but not the last one or those that never ran', async () => {
  const { push, remove, namesLater, one, start, clock } = await fixture();
  await push('app:base', 3);
  await push('app:commit', 1);
  one.tags.set(keepNameOf(idOf(1)), idOf(1));
  expect(await namesLater()).toHaveLength(4);
  remove();
  expect(await namesLater()).toEqual(['app:2', 'app:base']);
  start(StaleNameSweeper);
  await clock.advance(2_000);
  await vi.waitFor(() => expect([...one.tags.keys()]).toEqual(['app:2', 'app:base']), 30_000);
});

it.each(['app:latest', 'archive:1'])('keeps the name %s of a replaced release', async (name) => {
  const { push, remove, namesLater } = await fixture();
  await push(name, 1);
  await namesLater();
  remove();
  expect(await namesLater()).toEqual(['app:2', name]);
});

it('keeps a release that the service has returned to', async () => {
  const { clock, deploy, remove, namesLater } = await fixture();
  await namesLater();
  deploy(1);
  await clock.advance(2_000);
  remove();
  expect(await namesLater()).toEqual(['app:1']);
});

it('keeps a name under which another stack has an image that never ran', async () => {
  const { push, remove, namesLater } = await fixture();
  await push('app:1', 3, { stacks: ['blog'] });
  await push('app:1', 1, { stacks: ['shop'] });
  await namesLater();
  remove();
  expect(await namesLater()).toEqual(['app:1', 'app:2']);
});

it.each([1, 3])('keeps a name that is pushed again, with image %i', async (digit) => {
  const { push, remove, namesLater } = await fixture();
  await namesLater();
  remove();
  await push('app:1', digit);
  expect(await namesLater()).toEqual(['app:1', 'app:2']);
});
