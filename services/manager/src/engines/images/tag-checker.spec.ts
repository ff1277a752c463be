import { expect, it } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { UpgradeWorld } from '../../../testing/upgrade-world.ts';
import { TagChecker } from './tag-checker.ts';

const SERVICES = { web: { image: 'app:1' }, worker: { image: 'app:1' }, db: { image: 'other.example/pg:17' } };

async function aWorld(services = SERVICES) {
  const world = new UpgradeWorld();
  await world.releasePinned(services);
  const { store, logger, api, fixture } = world;
  const parts = { store, logger, clock: fixture.clock, failures: NO_FAILURES, resolveImage: api.Images.resolveImage };
  const checker = new TagChecker(parts);
  /** Returns the tags that were asked for. */
  const pass = async (hours) => {
    fixture.clock.nowMs += hours * 3_600_000;
    world.inquiries.length = 0;
    await checker.runJob('', new AbortController().signal);
    return world.inquiries.filter(({ onlyDigest }) => onlyDigest).map(({ image }) => image);
  };
  const list = async () => (await api.Upgrades.listImageUpdates({ stack: '' }, aCall())).updates;
  await pass(0);
  return { world, pass, list };
}

it('asks once a day for each tag, and compares a new image once', async () => {
  const { world, pass, list } = await aWorld();
  expect(await list()).toMatchObject(Array(3).fill({ note: 'Its registry has not been asked yet.' }));
  expect((await pass(0)).sort()).toEqual(['app:1', 'other.example/pg:17']);
  world.registry['app:1'] = '2';
  expect([await pass(23), await list()]).toEqual([[], []]);
  await pass(1);
  const outdated = ['shop_web', 'shop_worker'].map((service) => ({ service, sinceAtMs: world.fixture.clock.nowMs }));
  await pass(24);
  expect(world.inquiries.filter(({ comparison }) => comparison)).toEqual([]);
  expect(await list()).toMatchObject(outdated);
  const { outdatedServiceCount, problems } = await world.api.Problems.listProblems({}, aCall());
  expect([outdatedServiceCount, problems.filter(({ stack }) => stack === 'shop')]).toEqual([2, []]);
});

it("takes a rebuild for another platform for the same image, and a silent registry's for unknown", async () => {
  const { world, pass, list } = await aWorld();
  Object.assign(world.registry, { 'app:1': 'foreign' });
  await pass(0);
  expect(await list()).toEqual([]);
  world.registry['other.example/pg:17'] = { error: 'i/o timeout' };
  await pass(24);
  const [unknown, ...others] = await list();
  expect([unknown.sinceAtMs, unknown.note, others]).toEqual([undefined, expect.stringContaining('i/o timeout'), []]);
});

it('leaves a registry alone for as long as its 429 asks, even for a refresh', async () => {
  const { world, pass, list } = await aWorld();
  world.registry['app:1'] = { foundImage: { digest: '', platforms: [], retryAfterMs: 2 * 3_600_000 } };
  await pass(0);
  await world.releasePinned({ ...SERVICES, cache: { image: 'redis:7' } });
  expect(await pass(1)).toEqual([]);
  await world.api.Upgrades.checkImageUpdates({ stack: '' }, aCall());
  expect(world.inquiries.map(({ image }) => image)).toEqual(['other.example/pg:17']);
  expect(await list()).toMatchObject(Array(3).fill({ note: expect.stringContaining('HTTP 429') }));
  delete world.registry['app:1'];
  expect([(await pass(1)).sort(), await list()]).toEqual([['app:1', 'redis:7'], []]);
});

it('can be turned off, and forgets a tag that no service has', async () => {
  const { world, pass } = await aWorld();
  await pass(0);
  const cluster = world.store.view.cluster();
  const spec = { ...cluster.spec, checkImages: false };
  await world.api.Control.updateCluster({ versionIndex: cluster.meta.versionIndex, spec }, aCall());
  await world.remove('shop_db');
  expect([await pass(48), world.store.view.list('tag').map(({ id }) => id)]).toEqual([[], ['app:1']]);
});

it('does not ask for a service without a digest, and does not call it up to date', async () => {
  const { world, pass, list } = await aWorld({ web: { image: 'app:1' } });
  await world.release({ web: { image: 'local:1' } });
  expect([await pass(1), await list()]).toMatchObject([[], [{ note: expect.stringContaining('without a digest') }]]);
});
