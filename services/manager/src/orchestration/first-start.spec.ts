import { judgeChanges } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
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

describe('the automatic rollback of a release whose database still initialises its volume', () => {
  const file = (tag, more) => ({ web: { image: `web:${tag}` }, ...more });
  const db = server('pg', 'data:/data', { restart: 'always' });
  async function timedOut(before) {
    const world = new StackWorld();
    await world.release(file(1, before));
    const nextState = world.nextState.bind(world);
    world.nextState = (task) => {
      const state = nextState(task);
      if (task.spec.container.mounts.length === 0 || state !== 'running') return state;
      return task.status.state === 'starting' ? undefined : 'starting';
    };
    await world.release(file(2, { db }), { seconds: 15, rollbackOnFailure: true });
    const task = world.store.view.list('task').find(({ status }) => status.state === 'starting');
    const status = { ...task.status, firstStart: { volume: 'shop_data', hasHealthCheck: true } };
    world.store.seed({ action: 'update', kind: 'task', object: { ...task, status } });
    const finish = () =>
      (world.nextState = (one) => nextState(one) ?? (one.status.state === 'starting' ? 'running' : undefined));
    await world.pass(180);
    return { world, finish, task: () => world.store.view.get('task', task.id) };
  }
  const CUT_OFF = 'The first start of shop_db was cut off, so "shop_data" may be half initialised.';

  it('restores the others at once, and removes the new service once it is healthy', async () => {
    const { world, finish, task } = await timedOut();
    expect([world.service('shop_web').spec.task.container.image, task().desiredState]).toEqual(['web:1', 'running']);
    finish();
    await world.pass(60);
    expect([world.revisions[0].state, world.store.view.byName('service', 'shop_db')]).toEqual(['succeeded', undefined]);
    expect(world.revisions[1].error).not.toContain(CUT_OFF);
  });

  it('stops waiting after ten minutes, and says so', async () => {
    const { world } = await timedOut();
    await world.pass(600);
    expect([world.revisions[0].state, world.revisions[1].error]).toEqual([
      'succeeded',
      expect.stringContaining(CUT_OFF),
    ]);
  });

  it('does not wait for a service that has a version to return to', async () => {
    const { world } = await timedOut({ db: { image: 'pg' } });
    expect([world.revisions[0].state, world.revisions[1].error]).toEqual([
      'succeeded',
      expect.stringContaining(CUT_OFF),
    ]);
  });
});
