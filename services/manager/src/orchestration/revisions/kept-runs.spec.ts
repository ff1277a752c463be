import { hasFailed } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
import { StackWorld } from '../../../testing/stack-world.ts';
import { RevisionHistory } from './revision-history.ts';
import { fail, noteUnfinishedRuns } from './rollbacks.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';

describe.each([
  ['a job', { image: 'export', restart: 'no', deploy: { mode: 'replicated-job' } }],
  ['a one-shot service', { image: 'export', restart: 'no' }],
])('%s that is run again before a rollback', (_, work) => {
  /** The run by hand ends as `outcome`. */
  async function rolledBack(outcome, changed = {}) {
    const world = new StackWorld();
    const nextState = world.nextState.bind(world);
    let end = 'complete';
    world.nextState = (task) => {
      const isAtWork = task.serviceName === 'shop_work' && task.status.state === 'running';
      if (isAtWork && task.desiredState === 'running') return end;
      return nextState(task);
    };
    world.outcome = 'running';
    await world.release({ web: { image: 'web:1' }, work });
    await world.release({ web: { image: 'web:2' }, work: { ...work, ...changed } });
    end = outcome;
    await world.control.runJob({ reference: 'shop_work' });
    await world.pass(5);
    const warnings = await world.rollBack();
    await world.pass(30);
    const last = world.started.findLast(({ serviceName }) => serviceName === 'shop_work');
    const [{ state }] = revisionsOf(world.store.view, 'shop');
    return { world, warnings, state, task: world.store.view.get('task', last.id) };
  }

  it('goes on, and the rollback does not wait for it', async () => {
    const { world, warnings, state, task } = await rolledBack(undefined);
    expect([warnings, state, task?.desiredState]).toEqual([[], 'succeeded', 'running']);
    expect(world.service('shop_web').spec.task.container.image).toContain('web:1');
  });

  it('stays failed, and does not fail the rollback', async () => {
    const { world, state } = await rolledBack('failed');
    expect([state, hasFailed(world.store.view, world.service('shop_work'))]).toEqual(['succeeded', true]);
  });

  it('is named if it has failed, and the rollback marks it as completed', async () => {
    const { warnings, task } = await rolledBack('failed', { command: 'all' });
    expect(warnings).toEqual([expect.stringContaining('shop_work: Its last run did not finish')]);
    expect(task?.status.state).toBe('failed');
  });

  it('is not named if it has completed', async () => {
    expect((await rolledBack('complete', { command: 'all' })).warnings).toEqual([]);
  });

  it('is stopped with a warning if the rollback changes it', async () => {
    const { warnings, state } = await rolledBack(undefined, { command: 'all' });
    expect([warnings, state]).toEqual([[expect.stringContaining('shop_work: Its run is in progress')], 'succeeded']);
  });
});

it('says that an automatic rollback cannot stop a job on a down node', async () => {
  const batch = (image) => ({ image, restart: 'on-failure', deploy: { mode: 'replicated-job' } });
  const world = new StackWorld();
  await world.release({ web: { image: 'web' }, batch: batch('once') });
  await world.release({ web: { image: 'web' }, batch: batch('batch:2') }, { rollbackOnFailure: true });
  const history = new RevisionHistory(world.store.view, 'shop', world.fixture.clock.nowMs, world.timeline);
  world.setNodeState(world.started.at(-1).nodeId, 'down');
  fail(history, 'It failed.');
  noteUnfinishedRuns(history, history.lastGood());
  expect(history.revisions[1].error).toMatch(/^It failed. shop_batch may still be running on node \w+, which is down/);
});

it("names in a failed deploy's error the jobs with retries that its rollback stops", async () => {
  const job = (image) => ({ image, restart: 'on-failure', deploy: { mode: 'replicated-job' } });
  const world = new StackWorld();
  const nextState = world.nextState.bind(world);
  world.outcome = 'running';
  world.nextState = (task) => {
    const end = { 'batch:1': 'complete', 'web:2': 'failed' }[task.spec.container.image];
    return end && task.status.state === 'running' ? end : nextState(task);
  };
  await world.release({ web: { image: 'web:1' }, batch: job('batch:1') });
  const failing = { web: { image: 'web:2' }, batch: job('batch:2'), extra: job('extra') };
  await world.release(failing, { rollbackOnFailure: true, seconds: 60 });
  expect(revisionsOf(world.store.view, 'shop').slice(0, 2)).toMatchObject([
    { cause: 'rollback', state: 'succeeded' },
    { error: expect.stringMatching(/The run of shop_extra did not finish.* The run of shop_batch did not finish/) },
  ]);
});

describe.each([
  ['a job', { restart: 'no', deploy: { mode: 'replicated-job' } }],
  ['a one-shot service', { restart: 'no' }],
  ['a service with x-run-once', { 'x-run-once': true }],
])('%s that nothing awaits', (_, keys) => {
  const file = (web, tag) => ({ web: { image: web }, ...(tag && { work: { image: `once:${tag}`, ...keys } }) });
  const options = (seconds) => ({ rollbackOnFailure: true, revision: { timeoutMs: 60_000 }, seconds });
  const statesOf = ({ revisions }) => revisions.map(({ cause, state }) => `${cause} ${state}`).reverse();
  const isAtWork = ({ store }) =>
    store.view.list('task').some((task) => task.serviceName === 'shop_work' && task.status.state === 'running');

  /** The second release has been running the work for `seconds`. */
  async function working(seconds, { web = 'web:2', formerTag = 1 } = {}) {
    const world = new StackWorld();
    await world.release(file('web:1', formerTag));
    world.outcome = 'running';
    await world.release(file(web, 2), options(seconds));
    return world;
  }

  it.each([
    ['complete', ['deploy succeeded']],
    ['failed', ['deploy failed', 'rollback succeeded']],
  ])('holds up its release, and decides it when it is %s', async (outcome, states) => {
    const world = await working(40);
    expect(world.revisions[0].state).toBe('converging');
    world.outcome = outcome;
    await world.pass(30);
    expect(statesOf(world).slice(1)).toEqual(states);
  });

  it('is awaited again by the deploy that repeats it after a failure', async () => {
    const world = new StackWorld();
    world.outcome = 'failed';
    await world.release(file('web:1', 1));
    world.outcome = 'running';
    await world.release(file('web:1', 1), options(30));
    expect([statesOf(world), isAtWork(world)]).toEqual([['deploy failed', 'deploy converging'], true]);
  });

  it('keeps running after the timeout, which fails the release without a rollback', async () => {
    const world = await working(90);
    expect([statesOf(world), isAtWork(world)]).toEqual([['deploy succeeded', 'deploy failed'], true]);
    expect(world.revisions[0].error).toContain('shop_work runs once, and has not ended within the timeout. It keeps');
  });

  it.each([
    ['web:2', 'complete', 'succeeded'],
    ['web:2', 'failed', 'failed'],
    ['web:3', 'failed', 'failed'],
  ])('is awaited by the next deploy, of %s, and decides it when it is %s', async (web, outcome, state) => {
    const world = await working(90);
    await world.release(file(web, 2), { revision: { timeoutMs: 600_000 } });
    expect(statesOf(world)).toEqual(['deploy succeeded', 'deploy failed', 'deploy converging']);
    world.outcome = outcome;
    await world.pass(15);
    expect(statesOf(world).slice(2)).toEqual([`deploy ${state}`]);
  });

  it('is neither stopped nor repeated by the rollback of a later release, which does not wait to serve', async () => {
    const world = await working(90);
    await world.release(file('bad', 2), options(90));
    expect([world.service('shop_web').spec.task.container.image, isAtWork(world)]).toEqual(['web:2', true]);
    world.outcome = 'failed';
    await world.pass(30);
    const runs = world.started.filter(({ spec }) => spec.container.image === 'once:2');
    expect([statesOf(world).at(-1), runs.length]).toEqual(['rollback succeeded', 1]);
  });

  it('is not cut off by a deploy that would replace it', async () => {
    const world = await working(90);
    await expect(world.release(file('web:2', 3))).rejects.toThrow(/is still running.*service rm shop_work/);
    expect(isAtWork(world)).toBe(true);
  });

  it.each([1, 0])(
    'is awaited by the rollback of a release that fails otherwise (former tag: %d)',
    async (formerTag) => {
      const world = await working(700, { web: 'bad', formerTag });
      expect([statesOf(world).at(-1), isAtWork(world)]).toEqual(['rollback applying', true]);
      expect(world.service('shop_web').spec.task.container.image).toBe('web:1');
      world.outcome = 'complete';
      await world.pass(30);
      expect(statesOf(world).at(-1)).toBe('rollback succeeded');
    },
  );
});

describe('a worker with restart: "no"', () => {
  const file = (tag, keys) => ({ worker: { image: `worker:${tag}`, restart: 'no', ...keys } });

  it('is told of x-run-once, with which its deploy succeeds', async () => {
    const world = new StackWorld();
    await world.release(file(1), { seconds: 40 });
    expect(world.revisions[0]).toMatchObject({ state: 'failed', error: expect.stringContaining('x-run-once: false') });
    expect(await world.release(file(2, { 'x-run-once': false }))).toEqual([]);
    expect(world.revisions[0].state).toBe('succeeded');
  });

  it('replaces one that was a server', async () => {
    const world = new StackWorld();
    await world.release(file(1, { restart: 'always' }));
    await world.release(file(2));
    expect(world.started.at(-1).spec.container.image).toBe('worker:2');
  });

  it('does not fail a rollback to a revision that succeeded with it', async () => {
    const world = new StackWorld();
    await world.docker(file(1));
    await world.release(file(2, { 'x-run-once': false }));
    await world.rollBack();
    expect(world.revisions[0]).toMatchObject({ cause: 'rollback', state: 'succeeded' });
    expect(world.started.at(-1).spec.container.image).toBe('worker:1');
  });
});
