import { afterEach, describe, expect, it } from 'vitest';
import { endWorlds, task, World } from '../../testing/executor-world.ts';

afterEach(endWorlds);

const STOPPED = 'failed: task: its container was stopped outside Skep';

describe('an engine that goes down with its containers', () => {
  it('has stopped a service, and ended a job', async () => {
    const world = await World.create();
    await world.assign(task('t1'), task('t2', { slot: 2, jobIteration: 1 }));
    await world.clock.advance(1_000);
    world.engine.becomeUnavailable();
    await world.clock.advance(100);
    for (const name of ['web.1.t1', 'web.2.t2']) world.engine.exit(name, 0, { isUnheard: true });
    await world.clock.advance(100);
    world.engine.comeBack();
    await world.clock.settle();
    expect([world.state('t1'), world.state('t2')]).toEqual([STOPPED, 'complete']);
  });

  it('has nothing to do with what ends by itself afterwards', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.engine.becomeUnavailable();
    await world.clock.advance(100);
    world.engine.comeBack();
    await world.clock.advance(100);
    world.engine.exit('web.1.t1', 0);
    await world.clock.settle();
    expect(world.state('t1')).toBe('complete');
  });

  it('leaves a job unjudged whose process has ended meanwhile, until it tells how', async () => {
    const world = await World.create();
    await world.assign(task('t1', { jobIteration: 1 }));
    world.engine.becomeUnavailable();
    world.engine.exit('web.1.t1', 0, { isUnheard: true });
    world.haveProcesses = false;
    await world.clock.advance(60_000);
    expect(world.state('t1')).toBe('running');
    world.engine.comeBack();
    await world.clock.settle();
    expect(world.state('t1')).toBe('complete');
  });
});

describe('a container that somebody stops', () => {
  it('has not completed, if it is no job', async () => {
    const world = await World.create();
    await world.assign(task('t1'), task('t2', { slot: 2, jobIteration: 1 }));
    for (const name of ['web.1.t1', 'web.2.t2']) world.engine.exit(name, 0, { isTold: true });
    await world.clock.settle();
    expect([world.state('t1'), world.state('t2')]).toEqual([STOPPED, 'complete']);
  });
});

describe('a machine that starts again', () => {
  it('has stopped what ran, however well that took it', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.clock.advance(1_000);
    await world.end();
    world.engine.exit('web.1.t1', 0);
    await world.clock.advance(60_000);
    world.bootedAtMs = world.clock.wallTimeMs();
    await world.begin();
    await world.clock.settle();
    expect(world.state('t1')).toBe(STOPPED);
  });

  it('mounts the volumes of a task anew before it starts a container that was there already', async () => {
    const world = await World.create();
    const volumes = { items: [{ target: '/data', volumeId: 'v1', readOnly: false }] };
    await world.assign(task('t1', { desiredState: 'ready', volumes }));
    await world.restart();
    await world.assign(task('t1', { volumes }));
    expect(world.state('t1')).toBe('running');
    expect(world.engine.journal).toEqual([
      'mount volumes of t1',
      'create web.1.t1',
      'mount volumes of t1',
      'start web.1.t1',
    ]);
  });
});
