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
  const batch = (image) => ({ image, restart: 'no', deploy: { mode: 'replicated-job' } });
  const world = new StackWorld();
  await world.release({ web: { image: 'web' }, batch: batch('once') });
  await world.release({ web: { image: 'web' }, batch: batch('batch:2') }, { rollbackOnFailure: true });
  const history = new RevisionHistory(world.store.view, 'shop', world.fixture.clock.nowMs, world.timeline);
  world.setNodeState(world.started.at(-1).nodeId, 'down');
  fail(history, 'It failed.');
  noteUnfinishedRuns(history, history.lastGood());
  expect(history.revisions[1].error).toMatch(/^It failed. shop_batch may still be running on node \w+, which is down/);
});

it("names in a failed deploy's error the jobs that its rollback stops", async () => {
  const job = (image) => ({ image, restart: 'no', deploy: { mode: 'replicated-job' } });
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
