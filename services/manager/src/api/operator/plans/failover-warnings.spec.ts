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

it.each([
  ['migrate', { restart: 'no' }, true, undefined],
  ['step', { restart: 'on-failure', command: 'python manage.py migrate' }, true, 'it runs once'],
  ['import', { restart: 'no' }, false, 'By its health check'],
  ['db-migrate', { restart: 'on-failure' }, true, 'it runs once'],
  ['api-setup', { restart: 'no' }, false, 'By its health check'],
  ['create-order', { restart: 'on-failure' }, false, 'By its health check'],
  ['api', { restart: 'on-failure' }, false, undefined],
  ['shop', { restart: 'no', ports: ['80:80'] }, false, undefined],
])('with a health check, holds %s %j on a lost node: %s', async (name, keys, isHeld, warning) => {
  const world = new StackWorld();
  world.outcome = 'running';
  const warnings = await world.release({ [name]: { image: 'app', healthcheck: { test: 'true' }, ...keys } });
  expect(warnings).toEqual(warning ? [expect.stringContaining(warning)] : []);
  world.setNodeState(world.started[0].nodeId, 'down');
  await world.pass(60);
  expect(world.started).toHaveLength(isHeld ? 1 : 2);
});
