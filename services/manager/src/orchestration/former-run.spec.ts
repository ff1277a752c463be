import { describe, expect, it } from 'vitest';
import { StackWorld } from '../../testing/stack-world.ts';
import { computeProblems } from '../monitoring/problems/problems.ts';

/** The first task's node does not report, and the service is removed and deployed again. */
async function recreated(service, nodeState, others = {}, name = 'work') {
  const world = new StackWorld();
  await world.release({ work: service });
  const [first] = world.started;
  const nextState = world.nextState.bind(world);
  world.nextState = (task) => (task.id === first.id ? undefined : nextState(task));
  world.setNodeState(first.nodeId, nodeState);
  await world.run(1_000);
  await world.remove('shop_work');
  const { createService } = world.api.Control;
  world.api.Control.createService = async (...call) => {
    await world.run(1_000);
    return createService(...call);
  };
  await world.release({ [name]: service, ...others });
  return { world, nodeId: first.nodeId, report: () => Object.assign(world, { nextState }) };
}

it.each([
  ['no', 'work'],
  ['on-failure', 'work'],
  ['on-failure', 'renamed'],
])('starts work with restart %s and the name %s after the removed one has stopped', async (restart, name) => {
  const web = { image: 'web', depends_on: { [name]: { condition: 'service_completed_successfully' } } };
  const { world, report } = await recreated({ image: 'work', restart }, 'ready', { web }, name);
  expect(world.started).toHaveLength(1);
  report();
  await world.pass(5);
  expect([world.status(`shop_${name}`).runningTasks, world.peak]).toEqual([1, 1]);
});

it.each(['replicated', 'replicated-job'])('fails %s work whose removed namesake loses its node', async (mode) => {
  const work = { image: 'work', restart: 'no', deploy: { mode } };
  const { world, nodeId } = await recreated(work, 'ready');
  const [waiting] = world.store.view.tasksOfService(world.service('shop_work').id);
  expect(waiting.status.error).toContain('may still be running on node');
  world.setNodeState(nodeId, 'down');
  await world.run(1_000);
  await expect(world.release({ work })).rejects.toThrow('outcome of shop_work is unknown');
  const problems = computeProblems(world.store.view, { hasLeader: true, members: [] }, world.fixture.clock.nowMs);
  expect(problems.map(({ title }) => title)).toContainEqual(expect.stringContaining('shop_work may still be running'));
  expect(world.started).toHaveLength(1);
  await world.control.runJob({ reference: 'shop_work' });
  await world.run(1_000);
  expect(world.started).toHaveLength(2);
});

it.each([{}, { restart: 'on-failure' }, { restart: 'no', ports: ['80'] }])(
  'starts the server %j at once',
  async (more) => {
    const { world } = await recreated({ image: 'web', ...more }, 'down');
    expect(world.status('shop_work').runningTasks).toBe(1);
  },
);

describe.each([
  ['a migration', { restart: 'on-failure', command: 'rake db:migrate' }],
  ['a job', { restart: 'no', deploy: { mode: 'replicated-job' } }],
])('%s that is renamed while it runs', (_, more) => {
  /** The old task does not report its end. */
  async function renamed(options = {}) {
    const world = new StackWorld();
    world.outcome = 'running';
    await world.release({ before: { image: 'before', ...more } });
    const [first] = world.started;
    const nextState = world.nextState.bind(world);
    world.nextState = (task) => (task.id === first.id ? undefined : nextState(task));
    await world.release({ after: { image: 'after', ...more } }, { prune: true, ...options });
    return { world, nodeId: first.nodeId, report: () => Object.assign(world, { nextState }) };
  }

  it('starts when its first copy has stopped', async () => {
    const { world, report } = await renamed();
    const [waiting] = world.store.view.tasksOfService(world.service('shop_after').id);
    expect([world.started.length, waiting.status.error]).toEqual([1, expect.stringContaining('service shop_before')]);
    report();
    await world.pass(5);
    expect([world.status('shop_after').runningTasks, world.peak]).toEqual([1, 1]);
  });

  it.each([
    ['returns', (world, id) => world.setNodeState(id, 'ready')],
    ['is removed', (world, id) => world.store.seed({ action: 'remove', kind: 'node', id })],
  ])('waits until a lost node %s', async (_event, resolve) => {
    const { world, nodeId } = await renamed();
    world.setNodeState(nodeId, 'down');
    await world.run(10 * 60_000);
    await world.pass(2);
    expect(world.started).toHaveLength(1);
    resolve(world, nodeId);
    await world.pass(20);
    expect(world.started).toHaveLength(2);
  });
});

it.each([
  [{ restart: 'no' }, 1],
  [{ restart: 'no', healthcheck: { test: 'true' } }, 1],
  [{ restart: 'no', ports: ['80'] }, 2],
  [{ restart: 'on-failure' }, 2],
])('beside a stopping task of its stack, a new service with %j makes %i starts', async (more, count) => {
  const world = new StackWorld();
  await world.release({ before: { image: 'before', command: 'a', ...more } });
  const nextState = world.nextState.bind(world);
  world.nextState = (task) => (task.serviceName === 'shop_before' ? undefined : nextState(task));
  await world.remove('shop_before');
  await world.release({ after: { image: 'after', command: 'b', ...more } });
  expect(world.started).toHaveLength(count);
});

it('lets a pruned server with restart "no" serve until the release has succeeded', async () => {
  const world = new StackWorld();
  world.outcome = 'running';
  const api = { image: 'api', restart: 'no', 'x-run-once': false };
  await world.release({ api });
  await world.release({ backend: api }, { prune: true });
  expect([world.status('shop_backend').runningTasks, world.peak]).toEqual([1, 2]);
});
