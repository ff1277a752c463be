import { expect, it } from 'vitest';
import { StackWorld } from '../../../../testing/stack-world.ts';

it('says once what it takes a service for, if the file leaves that open', async () => {
  const world = new StackWorld();
  const open = { image: 'app', restart: 'on-failure' };
  const services = { migrate: open, mailer: open, web: { ...open, ports: ['80:80'] }, db: { image: 'db' } };
  expect((await world.release(services)).sort()).toEqual([
    expect.stringContaining('shop_mailer: It is taken for a server'),
    expect.stringContaining('shop_migrate: By its name or command it runs once'),
  ]);
  expect(await world.release(services)).toEqual([]);
});
