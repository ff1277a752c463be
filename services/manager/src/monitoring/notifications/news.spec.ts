import { expect, it } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { UpgradeWorld } from '../../../testing/upgrade-world.ts';
import { toWebRequest } from './formats.ts';
import { computeNews } from './news.ts';
import { withNews } from './outbox.ts';

it('tells each newer image once to the receivers that ask, and a scheduled success to all', async () => {
  const world = new UpgradeWorld();
  await world.releasePinned({
    web: { image: 'app:1', deploy: { labels: { 'com.skep.upgrade.schedule': '0 4 * * 0' } } },
  });
  const empty = { meta: { createdAtMs: 0 }, outbox: [], droppedCount: 0 };
  let receivers = [{ ...empty, imageUpdates: true }, empty, { ...empty, meta: { createdAtMs: Infinity } }];
  const check = async (build) => {
    world.registry['app:1'] = build;
    await world.api.Upgrades.checkImageUpdates({ stack: '' }, aCall());
    receivers = receivers.map((one) => withNews(one, computeNews(world.store.view), 'id', 0));
  };
  for (const build of ['1', '2', '2', '3']) await check(build);
  await world.begin({}, world.api, aCall({ caller: { kind: 'internal' } }));
  await world.finish();
  for (const build of ['3', '3']) await check(build);

  const [image, upgrade] = [
    'NEW IMAGE: app:1, for shop_web',
    'UPGRADED: shop. Revision 2 has newer images for shop_web.',
  ];
  const told = receivers.map(({ outbox }) => outbox.flatMap(({ news }) => news.items));
  expect(told).toEqual([[image, image, upgrade], [upgrade], []]);
  const { body } = toWebRequest(
    { url: 'http://hook', format: 'json' },
    receivers[0].outbox[0],
    world.store.view.cluster(),
  );
  expect(JSON.parse(body)).toMatchObject({ event: 'news', text: expect.stringContaining(image) });
});
