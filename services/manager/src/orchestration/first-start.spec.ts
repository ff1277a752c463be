import { judgeChanges } from '@skep/orchestration';
import { expect, it } from 'vitest';
import { server, StackWorld } from '../../testing/stack-world.ts';

const web = (condition) => ({ web: { image: 'web', depends_on: { db: { condition } } } });

/** The database's first task fails as a worker reports it, and its replacement runs. */
async function afterFailedFirstStart(keys, others, hasHealthCheck) {
  const world = new StackWorld();
  const sinceAtMs = world.fixture.clock.nowMs;
  await world.release({ db: server('pg', 'data:/data', keys), ...others }, { seconds: 0 });
  const nextState = world.nextState.bind(world);
  world.nextState = (task) => (task.status.state === 'starting' ? undefined : nextState(task));
  await world.pass(2);
  const { id: serviceId, specVersion } = world.service('shop_db');
  const [task] = world.store.view.tasksOfService(serviceId);
  const end = { state: 'failed', appliedAtMs: world.fixture.clock.nowMs, container: { exitCode: 3 } };
  const status = { ...task.status, ...end, firstStart: { volume: 'shop_data', hasHealthCheck } };
  world.store.seed({ action: 'update', kind: 'task', object: { ...task, status } });
  world.nextState = nextState;
  await world.pass(20);
  const request = { changes: [{ serviceId, specVersion, unchanged: true }], timeoutMs: 0, sinceAtMs };
  const [state] = judgeChanges(world.store.view, request, world.fixture.clock.nowMs).states;
  return { world, task, state };
}

it.each([
  ['has no restart policy', {}, {}],
  ['is awaited to be healthy', { restart: 'always' }, web('service_healthy')],
])('fails the release of a service that %s', async (_, keys, others) => {
  const { world, task } = await afterFailedFirstStart(keys, others, true);
  expect(world.revisions[0]).toMatchObject({
    state: 'failed',
    error: expect.stringContaining('"shop_data" failed, so the volume may be half initialised'),
    suspectTaskId: task.id,
  });
  await world.release({ db: server('pg:2', 'data:/data', keys), ...others }, { seconds: 30 });
  expect(world.revisions[0].state).toBe('succeeded');
});

it.each([
  ['has a restart policy', { restart: 'always' }, web('service_started'), true],
  ['has one under deploy', { deploy: { restart_policy: { delay: '1s' } } }, {}, true],
  ['has no health check', {}, {}, false],
])('only names the failed first start of a service that %s', async (_, keys, others, hasHealthCheck) => {
  const { world, state } = await afterFailedFirstStart(keys, others, hasHealthCheck);
  expect(world.revisions[0].state).toBe('succeeded');
  expect(state.firstStartWarning).toContain('may be half initialised');
});
