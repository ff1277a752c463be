import { EngineError } from '@skep/ports';
import { afterEach, describe, expect, it } from 'vitest';
import { endWorlds, task, World } from '../../testing/executor-world.ts';

afterEach(endWorlds);

const STOPPED = 'failed: task: it exited with 0, but may have been stopped outside Skep';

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

  it.each([
    [false, 'complete'],
    [true, STOPPED],
  ])('has, with live-restore, stopped only what it says that it has: %s', async (hasStopped, state) => {
    const world = await World.create();
    const job = task('t1', { jobIteration: 1 });
    await world.assign({ ...job, spec: { ...job.spec, restart: { condition: 'none' } } });
    world.engine.mayHaveStopped = async (_container, _signal, wasKept) => hasStopped || !wasKept;
    world.engine.becomeUnavailable({ keepsContainers: true });
    await world.clock.advance(100);
    world.engine.exit('web.1.t1', 0, { isUnheard: true });
    await world.clock.advance(100);
    world.engine.comeBack();
    await world.clock.settle();
    expect(world.state('t1')).toBe(state);
  });

  it('reports no exit code if it has lost that, because the job may have finished', async () => {
    const world = await World.create();
    await world.assign(task('t1', { jobIteration: 1 }));
    world.engine.becomeUnavailable();
    await world.clock.advance(100);
    world.engine.exit('web.1.t1', 255, { isUnheard: true });
    world.engine.comeBack();
    await world.clock.settle();
    expect(world.state('t1')).toBe('failed: task: its process exited while the container engine was unavailable');
  });

  it('has stopped a job that may not be retried', async () => {
    const world = await World.create();
    const job = task('t1', { jobIteration: 1 });
    await world.assign({ ...job, spec: { ...job.spec, restart: { condition: 'none' } } });
    world.engine.exit('web.1.t1', 0, { isTold: true });
    await world.clock.settle();
    expect(world.state('t1')).toBe(STOPPED);
  });

  it.each([
    [true, STOPPED],
    [false, 'complete'],
  ])('is noticed by a worker that was away: %s', async (hasRestarted, state) => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.clock.advance(1_000);
    await world.end();
    world.engine.exit('web.1.t1', 0);
    await world.clock.advance(1_000);
    if (hasRestarted) world.engine.restartedAtMs = world.clock.wallTimeMs();
    await world.begin();
    await world.clock.settle();
    expect(world.state('t1')).toBe(state);
  });

  it.each([
    [true, 8_000, STOPPED],
    [false, 8_000, 'complete'],
    [true, 60_000, STOPPED],
    [undefined, 60_000, 'complete'],
  ])('may have begun a stop before a worker started: %s, with the exit %i ms later', async (isMarked, ms, state) => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.clock.advance(1_000);
    await world.end();
    world.engine.mayHaveStopped = async () => isMarked;
    world.engine.wasSignalled = async () => isMarked;
    await world.begin();
    await world.clock.advance(ms);
    world.engine.exit('web.1.t1', 0);
    await world.clock.settle();
    expect(world.state('t1')).toBe(state);
  });

  it.each([
    [{ signals: ['10'], wasStopped: false }, 'complete'],
    [{ signals: ['10'], wasStopped: true }, STOPPED],
    [{ signals: ['10', '15'], wasStopped: false }, STOPPED],
  ])('tells a restarted worker which signals a container has had: %j', async (history, state) => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.engine.wasSignalled = async () => true;
    world.engine.signalHistory = async () => history;
    await world.restart();
    await world.clock.advance(60_000);
    world.engine.exit('web.1.t1', 0);
    await world.clock.settle();
    expect(world.state('t1')).toBe(state);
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

describe('a migration that ends while its engine is away', () => {
  const UNKNOWN = 'failed: task: its process exited while the container engine was unavailable';

  async function endUnheard({ condition = 'none', keepsContainers = true, exitCode = 0, awaited = ['service1'] } = {}) {
    const world = await World.create();
    world.executor.takeDirectives({ credentials: [], endingServices: { serviceIds: awaited } });
    const migration = task('t1');
    await world.assign({ ...migration, spec: { ...migration.spec, restart: { condition } } });
    world.engine.mayHaveStopped = async (_container, _signal, wasKept) => !wasKept;
    world.engine.becomeUnavailable({ keepsContainers });
    await world.clock.advance(100);
    world.engine.exit('web.1.t1', exitCode, { isUnheard: true });
    world.haveProcesses = false;
    await world.clock.advance(60_000);
    return world;
  }

  it.each([
    [{ condition: 'none' }, 'complete'],
    [{ condition: 'on-failure' }, 'complete'],
    [{ exitCode: 1 }, 'failed: task: non-zero exit (1)'],
    [{ exitCode: 255 }, UNKNOWN],
  ])('waits for its exit code with live-restore: %j', async (parts, state) => {
    const world = await endUnheard(parts);
    expect(world.state('t1')).toBe('running');
    world.engine.comeBack();
    await world.clock.settle();
    expect(world.state('t1')).toBe(state);
  });

  it('has not completed if the engine may have stopped it', async () => {
    const world = await endUnheard();
    world.engine.mayHaveStopped = async () => true;
    world.engine.comeBack();
    await world.clock.settle();
    expect(world.state('t1')).toBe(STOPPED);
  });

  it('fails without an exit code if the engine stays away', async () => {
    const world = await endUnheard();
    await world.clock.advance(120_000);
    expect(world.state('t1')).toBe(UNKNOWN);
  });

  async function order(world, desiredState = 'shutdown') {
    await world.assign({ ...world.executor.allTasks()[0], desiredState });
    await world.clock.advance(2_000);
  }

  it.each([
    [0, 'complete'],
    [1, 'failed: task: non-zero exit (1)'],
    [255, UNKNOWN],
  ])('goes on waiting after a drain, which has stopped nothing: exit code %i', async (exitCode, state) => {
    const world = await endUnheard({ exitCode });
    await order(world);
    expect(world.state('t1')).toBe('running');
    world.engine.comeBack();
    await world.clock.settle();
    expect(world.state('t1')).toBe(state);
  });

  it('is shut down after a drain if the engine stays away', async () => {
    const world = await endUnheard();
    await order(world);
    await world.clock.advance(120_000);
    expect(world.state('t1')).toBe('shutdown');
  });

  it('does not delay its removal', async () => {
    const world = await endUnheard();
    await order(world, 'remove');
    expect(world.state('t1')).toBe('shutdown');
  });

  it('does not wait if a stop may have reached it before the outage', async () => {
    const world = await World.create();
    await world.assign(task('t1', { jobIteration: 1 }));
    world.engine.stopContainer = async () => {
      world.engine.becomeUnavailable({ keepsContainers: true });
      throw new EngineError('unavailable', 'it is gone', 'temporary');
    };
    await order(world);
    world.engine.exit('web.1.t1', 0, { isUnheard: true });
    world.haveProcesses = false;
    await world.clock.advance(10_000);
    expect(world.state('t1')).toBe('shutdown');
  });

  it('waits until a restarted worker has heard from the managers', async () => {
    const world = await endUnheard();
    await world.restart();
    await world.clock.advance(2_000);
    expect(world.state('t1')).toBe('running');
  });

  it.each([
    { keepsContainers: false },
    { condition: 'any' },
    { awaited: [] },
    { condition: 'on-failure', awaited: [] },
  ])('does not delay the replacement of what may be a server: %j', async (parts) =>
    expect((await endUnheard(parts)).state('t1')).toBe(UNKNOWN),
  );
});

describe('a worker that restarts while its engine is away', () => {
  async function leave({ keepsContainers = true, spec = {} } = {}) {
    const world = await World.create();
    const migration = task('t1');
    await world.assign({ ...migration, spec: { ...migration.spec, restart: { condition: 'none' }, ...spec } });
    world.engine.mayHaveStopped = async (_container, _signal, wasKept) => !wasKept;
    await world.clock.advance(1_000);
    world.engine.becomeUnavailable({ keepsContainers });
    await world.clock.advance(1_000);
    await world.end();
    world.engine.exit('web.1.t1', 0, { isUnheard: true });
    world.haveProcesses = false;
    await world.clock.advance(1_000);
    return world;
  }

  async function finish(world) {
    await world.begin();
    await world.clock.advance(20_000);
    world.engine.comeBack();
    await world.clock.advance(1_000);
    return world.state('t1');
  }

  it('remembers that the engine has live-restore', async () => {
    const world = await leave();
    expect([await finish(world), world.savedOutage]).toEqual(['complete', undefined]);
  });

  it('ends that outage if the engine is back already', async () => {
    const world = await leave();
    world.engine.comeBack();
    await world.begin();
    await world.clock.advance(1_000);
    expect([world.state('t1'), world.savedOutage]).toEqual(['complete', undefined]);
  });

  it.each([{ keepsContainers: false }, { spec: { fenceAfterMs: 60_000 } }])(
    'does not complete what the engine or fencing may have stopped: %j',
    async (parts) => expect(await finish(await leave(parts))).toMatch(/^failed/),
  );

  it('forgets it after a reboot', async () => {
    const world = await leave();
    world.bootedAtMs = world.clock.wallTimeMs();
    expect(await finish(world)).toMatch(/^failed/);
  });

  it('forgets it after an absence in which the engine may have run with other settings', async () => {
    const world = await leave();
    await world.clock.advance(60_000);
    expect(await finish(world)).toMatch(/^failed/);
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

  it.each([
    ['', '15', STOPPED],
    ['SIGQUIT', '3', STOPPED],
    ['SIGRTMIN+3', '37', STOPPED],
    ['', '2', STOPPED],
    ['', '3', 'complete'],
  ])('with the stop signal %j, ends long after signal %s', async (stopSignal, signal, state) => {
    const world = await World.create();
    const { spec } = task('t1');
    await world.assign(task('t1', { spec: { ...spec, container: { ...spec.container, stopSignal } } }));
    world.engine.signal('web.1.t1', signal);
    await world.clock.advance(60_000);
    world.engine.exit('web.1.t1', 0);
    await world.clock.settle();
    expect(world.state('t1')).toBe(state);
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

describe("a task's end", () => {
  it("is the node's doing after a stop signal, and the task's own after a crash or a kill", async () => {
    const world = await World.create();
    await world.assign(task('t1'), task('t2', { slot: 2 }), task('t3', { slot: 3 }));
    world.engine.exit('web.1.t1', 143, { isTold: true });
    world.engine.exit('web.2.t2', 1);
    world.engine.exit('web.3.t3', 137, { isTold: true, signal: '9' });
    await world.clock.settle();
    expect(['t1', 't2', 't3'].map((id) => world.state(id)?.split(':')[0])).toEqual(['failed', 'failed', 'failed']);
    expect([...world.causedByNode]).toEqual(['t1']);
  });

  it("is the node's doing after a power cut, which the engine dates to its own start", async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.clock.advance(1_000);
    await world.end();
    world.bootedAtMs = world.clock.wallTimeMs();
    await world.clock.advance(10_000);
    world.engine.exit('web.1.t1', 255);
    await world.begin();
    await world.clock.settle();
    expect([world.state('t1'), [...world.causedByNode]]).toEqual(['failed: task: non-zero exit (255)', ['t1']]);
  });

  it("is the node's doing if the engine refuses a start that its own restart interrupted", async () => {
    const world = await World.create();
    const errors = [new EngineError('unavailable', 'it is gone', 'temporary')];
    const refusal = new EngineError('conflict', 'already exists', 'terminal');
    world.engine.startContainer = () => Promise.reject(errors.shift() ?? refusal);
    await world.assign(task('t1'));
    await world.clock.advance(5_000);
    await world.assign(task('t1'), task('t2', { slot: 2 }));
    expect([world.state('t1'), world.state('t2')]).toEqual(['failed: already exists', 'failed: already exists']);
    expect([...world.causedByNode]).toEqual(['t1']);
  });

  it('is a success with exit code 0, also when a child was killed for memory', async () => {
    const world = await World.create();
    await world.assign(task('t1', { jobIteration: 1 }));
    await world.clock.advance(1_000);
    await world.end();
    world.engine.exit('web.1.t1', 0, { oomKilled: true });
    await world.begin();
    await world.clock.settle();
    expect(world.state('t1')).toBe('complete');
  });

  it("names the host's OOM killer, also without a memory limit", async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.engine.exit('web.1.t1', 137, { oomKilled: true });
    await world.clock.settle();
    expect(world.state('t1')).toBe('failed: task: non-zero exit (137): out of memory');
  });
});

it('counts the kills of child processes, and reports a burst of them later', async () => {
  const world = await World.create();
  await world.assign(task('t1'));
  for (let kill = 0; kill < 9; kill += 1) {
    world.engine.killChild('web.1.t1');
    await world.clock.advance(500);
  }
  await world.clock.advance(30_000);
  expect([...world.killCounts]).toEqual([1, 2, 3, 9]);
  expect(world.state('t1')).toBe('running');
});

describe('a node that cannot prepare tasks', () => {
  it('gives up those that another node could run, with the cause', async () => {
    const world = await World.create();
    world.network.prepareTask = () => Promise.reject(new Error('no rules'));
    await world.assign(task('t1'), task('global', { slot: 0 }));
    await world.clock.advance(29_000);
    expect(world.state('t1')).toBe('preparing: no rules');
    await world.clock.advance(3_000);
    expect([world.state('t1'), world.state('global')]).toEqual(['rejected: no rules', 'preparing: no rules']);
    expect([...world.causedByNode]).toEqual(['t1']);
  });
});
