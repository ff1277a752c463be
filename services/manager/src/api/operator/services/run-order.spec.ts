import { describe, expect, it } from 'vitest';
import { unrecorded } from '../../../../testing/deploy-world.ts';
import { StackWorld } from '../../../../testing/stack-world.ts';
import { computeProblems } from '../../../monitoring/problems/problems.ts';
import { createDecisions } from '../../../orchestration/controllers.ts';

const migration = { image: 'app:1', restart: 'on-failure', command: 'rake db:migrate' };
const job = { image: 'app:1', restart: 'no', command: 'bill', deploy: { mode: 'replicated-job' } };
const oneShot = { image: 'app:1', restart: 'no', command: 'backfill' };

/** The tasks of "old" run until `finish`, and stop only then. */
async function afterRename(old, next, deploy = 'docker', world = new StackWorld()) {
  world.outcome = 'running';
  await world[deploy]({ old });
  const nextState = world.nextState.bind(world);
  let end;
  world.nextState = (task) => {
    if (task.serviceName !== 'shop_old' || task.status.state !== 'running') return nextState(task);
    return end;
  };
  await world[deploy](next);
  const finish = () => {
    end = 'complete';
    return world.pass(20);
  };
  return { world, finish, nodeId: world.started[0]?.nodeId };
}

const startsOf = (world) => world.started.filter(({ serviceName }) => serviceName === 'shop_new').length;
const reasonsOf = (world) =>
  computeProblems(world.store.view, { hasLeader: true, members: [] }, world.fixture.clock.nowMs).map(
    ({ reason }) => reason,
  );

describe.each([
  ['a migration', migration, { ...migration, image: 'app:2', command: 'goose up', 'x-run-once': true }],
  ['a job', job, { ...job, image: 'report', command: 'bill --all' }],
  ['a service without retries', oneShot, { ...oneShot, image: 'app:2' }],
])('%s that is renamed without pruning', (_, old, renamed) => {
  it.each(['docker', 'release'])('starts when its first copy has ended, deployed by %s', async (deploy) => {
    const { world, finish } = await afterRename(old, { new: renamed }, deploy);
    await world[deploy]({ new: renamed });
    await world.run(10 * 60_000);
    expect(startsOf(world)).toBe(0);
    expect(reasonsOf(world)).toContainEqual(expect.stringContaining('waiting for service shop_old'));
    await finish();
    expect([startsOf(world), world.peak]).toEqual([1, 1]);
  });

  it('waits until the removed copy has stopped', async () => {
    const { world, finish } = await afterRename(old, { new: renamed });
    await world.remove('shop_old');
    await world.pass(15);
    expect(startsOf(world)).toBe(0);
    await finish();
    expect(startsOf(world)).toBe(1);
  });

  it.each([[[]], [['shop_old']]])(
    'waits for a lost node, and for the grace period, after removing %j',
    async (names) => {
      const { world, nodeId } = await afterRename(old, { new: renamed });
      await world.remove(...names);
      world.setNodeState(nodeId, 'down');
      for (const _minute of Array(10)) await world.run(60_000);
      world.setNodeState(nodeId, 'ready');
      await world.pass(8);
      expect(startsOf(world)).toBe(0);
      await world.pass(20);
      expect(startsOf(world)).toBe(1);
    },
  );

  it.each([
    ['first', { new: renamed, old }],
    ['last', { old, new: renamed }],
  ])('runs at once if the file has both, and the new one comes %s', async (_order, file) => {
    expect(startsOf((await afterRename(old, file)).world)).toBe(1);
  });

  it('is announced by a plan', async () => {
    const { world } = await afterRename(old, {});
    expect(await world.preview({ new: renamed })).toContainEqual(
      expect.stringContaining('waiting for service shop_old'),
    );
  });
});

it.each([
  ['a worker that may be repeated', oneShot, { ...oneShot, 'x-run-once': false }],
  ['a copy of a job that may be retried', { ...job, restart: 'on-failure' }, job],
  ['a server beside a migration', migration, { image: 'app:1', restart: 'no', ports: ['80:80'] }],
])('starts %s from another file at once', async (_, old, other) => {
  expect(startsOf((await afterRename(old, { new: other })).world)).toBe(1);
});

it('holds a renamed schedule while a run of the old one is active', async () => {
  const nightly = { image: 'app:1', command: 'bill', 'x-schedule': '* * * * *' };
  const world = new StackWorld();
  await world.release({ old: nightly });
  await world.release({ new: { ...nightly, environment: { RELEASE: '2' } } });
  await world.pass(130);
  expect([world.started.length > 0, startsOf(world)]).toEqual([true, 0]);
  await world.remove('shop_old');
  await world.pass(70);
  expect(startsOf(world)).toBeGreaterThan(0);
});

it('removes a pruned migration first, also between two of its attempts', async () => {
  const world = new StackWorld();
  world.outcome = 'failed';
  await world.docker({ old: { ...migration, deploy: { restart_policy: { condition: 'on-failure', delay: '1m' } } } });
  world.outcome = 'running';
  await world.release({ new: migration }, { prune: true, seconds: 90 });
  expect([startsOf(world), world.peak]).toEqual([1, 1]);
});

describe('a migration that only its dependent has shown to be one', () => {
  const step = { image: 'app:1', restart: 'on-failure', command: 'backfill' };
  const fileWith = (name) => ({
    [name]: step,
    web: { image: 'web', depends_on: { [name]: { condition: 'service_completed_successfully' } } },
  });
  async function renamedTo(...names) {
    const world = new StackWorld(2);
    world.outcome = 'running';
    // Without a revision, because a release would wait for the one before it.
    for (const name of ['old', ...names])
      await world.release(fileWith(name), { revision: { stacks: unrecorded(world.control) } });
    return world;
  }

  it('is not replaced on a lost node after its dependent has turned to the new name', async () => {
    const world = await renamedTo('new');
    world.setNodeState(world.started[0].nodeId, 'down');
    await world.pass(90);
    expect(world.started.map(({ serviceName }) => serviceName)).toEqual(['shop_old']);
  });

  it('holds a third name after the second is removed', async () => {
    const world = await renamedTo('second', 'new');
    await world.remove('shop_second');
    await world.pass(15);
    expect(world.started.map(({ serviceName }) => serviceName)).toEqual(['shop_old']);
  });
});

it("reconciles the new name when the old one's node returns", async () => {
  const { world, nodeId } = await afterRename(job, { new: job });
  world.setNodeState(nodeId, 'down');
  for (const _minute of Array(10)) await world.run(60_000);
  const { view } = world.store;
  const orchestrator = createDecisions(() => '').find(({ name }) => name === 'orchestrator');
  orchestrator.allKeys(view);
  const previous = view.get('node', nodeId);
  const object = { ...previous, status: { ...previous.status, state: 'ready' } };
  const keys = orchestrator.keysOf({ action: 'updated', kind: 'node', object, previous }, view);
  expect([...keys]).toContain(world.service('shop_new').id);
});
