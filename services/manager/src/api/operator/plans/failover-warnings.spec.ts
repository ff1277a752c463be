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
  ['migrate', { restart: 'no' }, true, true],
  ['step', { restart: 'on-failure', command: 'python manage.py migrate' }, true, true],
  ['db-migrate', { restart: 'on-failure' }, true, true],
  ['import', { restart: 'no' }, false, true],
  ['import', { restart: 'no' }, 'starting', true],
  ['api', { restart: 'no' }, true, false],
  ['api', { restart: 'no' }, undefined, false],
  ['api-setup', { restart: 'on-failure' }, false, true],
  ['api-setup', { restart: 'on-failure' }, true, false],
  ['mailer', { restart: 'on-failure' }, false, false],
  ['shop', { restart: 'no', ports: ['80:80'] }, false, false],
])('with a health check, %s %j that listens (%s) is held on a lost node: %s', async (name, keys, listens, isHeld) => {
  const world = new StackWorld();
  world.outcome = 'running';
  await world.release({ [name]: { image: 'app', healthcheck: { test: 'true' }, ...keys } });
  const task = world.store.view.get('task', world.started[0].id);
  const seen = listens === 'starting' ? { state: listens } : { observations: { listens, dataPaths: [] } };
  world.store.seed({ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, ...seen } } });
  world.setNodeState(task.nodeId, 'down');
  await world.pass(60);
  expect(world.started).toHaveLength(isHeld ? 1 : 2);
});
