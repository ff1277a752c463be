import { expect, it } from 'vitest';
import { StackWorld } from '../../../testing/stack-world.ts';
import { findNetworkNeed } from './network-needs.ts';

const DB = 'the service "shop_db"';

it.each([
  [{ depends_on: ['db'] }, '', DB],
  [{ depends_on: { migrate: { condition: 'service_completed_successfully' } } }, '', DB],
  [{ environment: ['URL=postgres://app:word@db/app'] }, '', DB],
  [{ environment: ['DB_HOST=db'] }, '', DB],
  [{ environment: ['PEERS=shop_db:5432'] }, '', DB],
  [{}, 'getaddrinfo EAI_AGAIN db.example.com', 'the network'],
  [{ pre_start: [{ image: 'once:1' }] }, 'invalid checkpoint record', undefined],
  [{ environment: ['NAME=db', 'HOST=app', 'URL=postgres://db:word@localhost/db'] }, '', undefined],
])('finds what %j with the log %j needs: %s', async (keys, log, need) => {
  const world = new StackWorld(1);
  const others = { db: { image: 'pg:16' }, migrate: { image: 'once:1', depends_on: ['db'] } };
  await world.release({ ...others, app: { image: 'app:1', ...keys } }, { seconds: 0 });
  expect(findNetworkNeed(world.store.view, world.service('shop_app'), log)).toBe(need);
});
