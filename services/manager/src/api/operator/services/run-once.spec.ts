import { readStackFile } from '@skep/compose';
import { expect, it } from 'vitest';
import { StackWorld } from '../../../../testing/stack-world.ts';

const RETRY = { restart: 'on-failure' };
const JOB = { deploy: { mode: 'replicated-job' } };
const awaiting = (condition) => ({ web: { image: 'web', depends_on: { work: { condition } } } });

it.each([
  [true, { 'x-run-once': true }],
  [true, { 'x-run-once': true, ...RETRY, ports: ['80:80'] }],
  [true, RETRY, awaiting('service_completed_successfully')],
  [true, { restart: 'no' }],
  [true, { restart: 'no', healthcheck: { test: 'true' } }, awaiting('service_started')],
  [true, { restart: 'no', ...JOB }],
  [true, { ...RETRY, command: 'python manage.py migrate' }],
  [true, { ...RETRY, command: ['sh', '-c', './wait-for db\n./migrate up\n'] }],
  [false, {}],
  [false, { command: 'rake db:migrate' }],
  [false, { ...RETRY, command: 'goose up' }],
  [false, { ...RETRY, command: 'sh -c "./migrate && ./serve"' }],
  [false, { ...RETRY, command: './serve --migrate', ports: ['80:80'] }],
  [false, { ...RETRY, command: 'rake db:migrate', 'x-run-once': false }],
  [false, { restart: 'no', ports: ['80:80'] }],
  [false, { restart: 'no' }, awaiting('service_healthy')],
  [false, { restart: 'no', 'x-run-once': false }],
  [false, JOB],
])('is held on a lost node (%s): %j beside %j', async (isHeld, keys, others = {}) => {
  const world = new StackWorld();
  const starts = () => world.started.filter(({ serviceName }) => serviceName === 'shop_work');
  await world.release({ work: { image: 'app', ...keys }, ...others });
  expect(world.status('shop_work').runsOnce === true).toBe(isHeld);
  // Neither its age nor anything else that it does changes the answer.
  await world.run(11 * 60_000);
  world.setNodeState(starts()[0].nodeId, 'down');
  await world.pass(60);
  expect(starts()).toHaveLength(isHeld ? 1 : 2);
});

it.each([
  ['create-thumbnails', false],
  ['db-migrator', true],
])('takes only "migrat" in a name for a sign: %s', async (name, runsOnce) => {
  const world = new StackWorld();
  await world.release({ [name]: { image: 'app', ...RETRY } }, { stack: 'migrations' });
  expect(world.status(`migrations_${name}`).runsOnce === true).toBe(runsOnce);
});

it('does not restart a service that is declared to run once, and refuses a policy that would', async () => {
  const world = new StackWorld();
  await world.release({ work: { image: 'once', 'x-run-once': true } }, { seconds: 30 });
  expect([world.started.length, world.status('shop_work').completed]).toEqual([1, true]);
  const { id: serviceId, meta, spec } = world.service('shop_work');
  const task = { ...spec.task, restart: { ...spec.task.restart, condition: 'any' } };
  const update = world.control.updateService({ serviceId, versionIndex: meta.versionIndex, spec: { ...spec, task } });
  await expect(update).rejects.toThrow('restart condition none or on-failure');
});

it('refuses a file that also restarts it always', () => {
  const bytes = Buffer.from('services:\n  work:\n    image: app\n    restart: always\n    x-run-once: true\n');
  const read = readStackFile([{ name: '/compose.yml', bytes }], {
    stack: 'shop',
    environment: {},
    readBytes: () => Buffer.alloc(0),
  });
  expect(JSON.stringify(read)).toMatch(/x-run-once.*restart condition none or on-failure/);
});

it('replaces no task when only the declaration changes', async () => {
  const world = new StackWorld();
  await world.release({ work: { image: 'app', ...RETRY } });
  await world.release({ work: { image: 'app', ...RETRY, 'x-run-once': true } });
  expect([world.started.length, world.status('shop_work').runsOnce]).toEqual([1, true]);
});
