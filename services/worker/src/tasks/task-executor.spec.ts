import type { Task, TaskState } from '@skep/contracts';
import { OPERATION_LABEL } from '@skep/objects';
import { EngineError } from '@skep/ports';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { endWorlds, task, World } from '../../testing/executor-world.ts';

afterEach(endWorlds);

describe('images that must stay', () => {
  it('are those of tasks that have not ended and those the managers name, once all is known', async () => {
    const world = await World.create();
    expect(world.executor?.collectionOrder()).toBeUndefined();
    world.executor?.takeDirectives({
      credentials: [],
      keptImages: ['web:0', 'old@1', 'test:1'],
      formerImages: { items: [{ image: 'old@1' }, { image: 'test:1' }] },
      imageCollection: { highPercent: 50 },
      measuredServices: [],
    });
    expect(world.executor?.collectionOrder()).toBeUndefined();
    world.engine.images.add('web:2');
    await world.assign(task('t1', { slot: 1 }), task('t2', { slot: 2 }, { image: 'web:2' }));
    world.engine.exit('web.2.t2', 1);
    await world.clock.settle();
    expect(world.executor?.collectionOrder()).toEqual({
      collection: { highPercent: 50 },
      references: new Set(['web:0', 'test:1']),
      former: [{ image: 'old@1' }, { image: 'test:1' }],
    });
  });
});

describe('a removed node', () => {
  it('stops the tasks of an earlier process for good, and keeps their containers', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    (await world.restart()).takeRemoval();
    await world.restart();
    await world.clock.advance(60_000);
    expect(world.state('t1')).toBe('shutdown');
    expect(world.engine.journal.map((line) => line.split(' ')[0])).toEqual(['create', 'start', 'stop']);
  });
});

describe('a new assignment', () => {
  it('becomes a container step by step, and its network is programmed before it counts as running', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    expect(world.reported.get('t1')).toEqual(['assigned', 'accepted', 'preparing', 'ready', 'starting', 'running']);
    expect(world.engine.journal).toEqual(['create web.1.t1', 'start web.1.t1']);
    expect(world.network.journal).toEqual(['prepare t1', 'started t1']);
    expect(world.engine.creationOf('web.1.t1')).toMatchObject({
      resolvConf: '/resolv/conf',
      labels: {
        'com.docker.swarm.task': '',
        'com.docker.swarm.task.id': 't1',
        'com.docker.swarm.task.name': 'web.1.t1',
        'com.docker.swarm.node.id': 'node1',
        'com.docker.swarm.service.id': 'service1',
        'com.docker.swarm.service.name': 'web',
        'com.skep.node.id': 'node1',
        'com.skep.cluster.id': 'cluster1',
      },
    });
  });

  it('is inspected once before its creation, once after each change, and once for their events', async () => {
    const world = await World.create();
    const inspect = vi.spyOn(world.engine, 'inspectContainer');
    await world.assign(task('t1'));
    expect([world.state('t1'), inspect.mock.calls.length]).toEqual(['running', 4]);
  });

  it("to an engine's own network is none of the network agent's business", async () => {
    const world = await World.create();
    const on = (target: string): Partial<Task> => ({
      spec: { ...task('t').spec, networks: [{ target, aliases: [] }] },
    });
    await world.assign(task('t1', on('host')), task('t2', { slot: 2, ...on('none') }));
    expect([world.state('t1'), world.state('t2')]).toEqual(['running', 'running']);
    expect(world.engine.creationOf('web.1.t1')?.networks).toEqual([{ name: 'host', address: '' }]);
    expect(world.engine.creationOf('web.1.t1')).not.toHaveProperty('resolvConf');
    expect(world.engine.creationOf('web.2.t2')?.networks).toEqual([]);
    await world.assign(task('t1', { ...on('host'), desiredState: 'shutdown' }));
    expect(world.network.journal.filter((line) => !line.startsWith('stopped'))).toEqual([]);
  });

  it('is rejected when a template asks for what is not there', async () => {
    const world = await World.create();
    await world.assign(task('t1', {}, { env: ['TIER={{.Service.Labels.tier}}'] }));
    expect(world.state('t1')).toBe('rejected: A template refers to the label "tier", which service web does not have.');
  });

  it('is prepared but not started while it is ordered to wait', async () => {
    const world = await World.create();
    await world.assign(task('t1', { desiredState: 'ready' }));
    expect([world.state('t1'), world.engine.statusOf('web.1.t1')]).toEqual(['ready', 'created']);
    await world.assign(task('t1', { desiredState: 'running' }));
    expect(world.state('t1')).toBe('running');
  });

  it('waits for its networks, and not beyond the order to stop', async () => {
    const world = await World.create();
    world.network.gate = new Promise(() => {});
    await world.assign(task('t1'));
    expect(world.state('t1')).toBe('preparing');
    await world.assign(task('t1', { desiredState: 'shutdown' }));
    expect([world.state('t1'), world.engine.names()]).toEqual(['shutdown', []]);
  });

  it('takes the name of its node where it has no slot', async () => {
    const world = await World.create();
    await world.assign(task('t1', { slot: 0 }));
    expect(world.engine.names()).toEqual(['web.node1.t1']);
  });
});

describe('a container with a health check', () => {
  const health = {
    test: ['CMD', 'true'],
    intervalMs: 0,
    timeoutMs: 0,
    startPeriodMs: 0,
    startIntervalMs: 0,
    retries: 0,
  };

  it('counts as running once it is healthy', async () => {
    const world = await World.create();
    await world.assign(task('t1', {}, { health }));
    expect(world.state('t1')).toBe('starting');
    world.engine.setHealth('web.1.t1', 'healthy');
    await world.clock.settle();
    expect(world.state('t1')).toBe('running');
  });

  it.each([
    ['healthy', true],
    ['unhealthy', undefined],
  ])('that was %s tells its successor whether its volumes are initialised', async (verdict, hasRunBefore) => {
    const world = await World.create();
    await world.assign(task('t1', {}, { health }));
    world.engine.setHealth('web.1.t1', verdict);
    await world.clock.settle();
    const create = vi.spyOn(world.engine, 'createContainer');
    await world.assign(
      task('t1', { desiredState: 'shutdown' }, { health }),
      task('t2', { replacesTaskId: 't1' }, { health }),
    );
    expect(create.mock.calls.map(([creation]) => creation.hasRunBefore)).toEqual([hasRunBefore]);
  });

  describe('on an engine without start intervals', () => {
    const labels = { 'com.skep.early-probes': '30000' };

    it('runs once a probe of the worker has passed, and is still judged by the engine', async () => {
      const world = await World.create();
      world.runHealthCheck = vi.fn().mockResolvedValueOnce(false).mockResolvedValue(true);
      await world.assign(task('t1', {}, { health, labels }));
      await world.clock.advance(250);
      expect(world.state('t1')).toBe('starting');
      await world.clock.advance(5_000);
      expect(world.state('t1')).toBe('running');
      expect(world.runHealthCheck).toHaveBeenCalledTimes(2);
      world.engine.setHealth('web.1.t1', 'unhealthy');
      await world.clock.settle();
      expect(world.state('t1')).toBe('failed: task: unhealthy container');
    });

    const socket = { type: 'bind', source: '/var/run/docker.sock', target: '/s', readOnly: true, tmpfsSizeBytes: 0 };
    it.each([
      { what: 'less and less often, until the engine probes', mounts: [], count: 36 },
      { what: 'never beside a task that reads the engine', mounts: [socket], count: 0 },
    ])('is probed $what', async ({ mounts, count }) => {
      const world = await World.create();
      world.runHealthCheck = vi.fn().mockResolvedValue(false);
      await world.assign(task('t1', {}, { health, labels }), task('t2', { slot: 2 }, { mounts }));
      await world.clock.advance(120_000);
      expect(world.state('t1')).toBe('starting');
      expect(world.runHealthCheck).toHaveBeenCalledTimes(count);
    });
  });

  it('is stopped and fails when it turns unhealthy', async () => {
    const world = await World.create();
    await world.assign(task('t1', {}, { health }));
    world.engine.setHealth('web.1.t1', 'unhealthy');
    await world.clock.settle();
    expect([world.state('t1'), world.engine.statusOf('web.1.t1')]).toEqual([
      'failed: task: unhealthy container',
      'exited',
    ]);
  });
});

describe('what goes wrong on the node', () => {
  it('shows the last output of a failed health check, on one line', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.probeOutput = 'GET /ready\n503 no database\n';
    world.engine.setHealth('web.1.t1', 'unhealthy');
    await world.clock.settle();
    expect(world.state('t1')).toBe('failed: task: unhealthy container: GET /ready 503 no database');
  });

  it('keeps a warning about a volume in the status of the running task', async () => {
    const world = await World.create();
    world.volumeWarnings = ['volume "data" differs'];
    const volume = { driver: 'nfs', driverOptions: {}, labels: {}, noCopy: false, subpath: '' };
    const mount = { type: 'volume', source: 'data', target: '/d', readOnly: false, tmpfsSizeBytes: 0, volume } as const;
    world.executor?.takeDirectives({ credentials: [], keptImages: [] });
    await world.assign(task('t1', {}, { mounts: [mount] }));
    await world.clock.advance(1_000);
    expect(world.saved[0]?.status).toMatchObject({ state: 'running', error: '', warning: 'volume "data" differs' });
  });

  it('reports the end of a task whose files cannot be removed', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    vi.spyOn(world.network, 'taskStopped').mockImplementation(() => {
      throw new Error('EROFS: read-only file system');
    });
    world.engine.exit('web.1.t1', 3);
    await world.clock.settle();
    expect(world.state('t1')).toBe('failed: task: non-zero exit (3)');
  });

  it('pauses between stops that succeed and leave the container running', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    const stop = vi.spyOn(world.engine, 'stopContainer').mockResolvedValue();
    await world.assign(task('t1', { desiredState: 'shutdown' }));
    expect(stop).toHaveBeenCalledTimes(2);
    await world.clock.advance(1_000);
    expect(stop).toHaveBeenCalledTimes(3);
  });
});

describe('the end of a container', () => {
  const ends: [string, number, TaskState, string][] = [
    ['with exit code 0 completes the task', 0, 'running', 'complete'],
    ['with another exit code fails it', 3, 'running', 'failed: task: non-zero exit (3)'],
    ['of a job completes it', 0, 'complete', 'complete'],
  ];
  for (const [title, exitCode, desiredState, want] of ends) {
    it(title, async () => {
      const world = await World.create();
      await world.assign(task('t1', { desiredState }));
      world.engine.exit('web.1.t1', exitCode);
      await world.clock.settle();
      expect([world.state('t1'), world.network.journal.at(-1)]).toEqual([want, 'stopped t1']);
    });
  }

  it('is told before the engine answers questions about it again', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.engine.becomeUnavailable();
    world.engine.exit('web.1.t1', 3);
    await world.clock.settle();
    expect([world.state('t1'), world.network.journal.at(-1)]).toEqual([
      'failed: task: non-zero exit (3)',
      'stopped t1',
    ]);
  });

  it('by the hand of someone else fails the task', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.engine.destroy('web.1.t1');
    await world.clock.settle();
    expect(world.state('t1')).toMatch(/^failed: task: (its container was removed|non-zero exit \(137\))/);
  });
});

describe('an order to stop', () => {
  it('shuts the task down and keeps its container for its log', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.assign(task('t1', { desiredState: 'shutdown' }));
    expect([world.state('t1'), world.engine.statusOf('web.1.t1')]).toEqual(['shutdown', 'exited']);
    expect(world.network.journal.at(-1)).toBe('stopped t1');
  });

  it('stops and removes what is no longer assigned, without another word to the managers', async () => {
    const world = await World.create();
    await world.assign(task('t1'), task('t2', { slot: 2 }));
    world.executor?.takeChange([], ['t1']);
    await world.clock.settle();
    expect([world.engine.names(), world.state('t1')]).toEqual([['web.2.t2'], 'running']);
    expect(world.executor?.countByState()).toEqual(new Map([['running', 1]]));
  });

  it('is not taken back', async () => {
    const world = await World.create();
    await world.assign(task('t1', { desiredState: 'shutdown' }));
    await world.assign(task('t1', { desiredState: 'running' }));
    expect([world.state('t1'), world.engine.names()]).toEqual(['shutdown', []]);
  });

  it('comes also as a verdict of the managers', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    const verdict = { state: 'rejected', timestampMs: 1, message: '', error: 'node no longer suits' } as const;
    await world.assign(task('t1', { status: verdict }));
    expect([world.state('t1'), world.engine.statusOf('web.1.t1')]).toEqual([
      'rejected: node no longer suits',
      'exited',
    ]);
  });
});

describe('an engine that is away', () => {
  it('leaves the states as they are, and work goes on when it is back', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.engine.becomeUnavailable();
    await world.assign(task('t1'), task('t2', { slot: 2 }));
    await world.clock.advance(60_000);
    expect([world.state('t1'), world.state('t2')]).toEqual(['running', 'accepted']);
    expect(world.engineReaches).toBe(1);
    world.engine.comeBack();
    await world.clock.settle();
    expect([world.state('t1'), world.state('t2')]).toEqual(['running', 'running']);
    expect(world.network.journal).toContain('resynchronise');
    expect(world.engineReaches).toBe(2);
  });

  it('for long, keeps what runs and gives up what does not', async () => {
    const world = await World.create();
    await world.assign(task('t1'), task('t2', { slot: 2 }));
    world.engine.becomeUnavailable();
    await world.assign(task('t1'), task('t2', { slot: 2 }), task('t3', { slot: 3 }));
    await world.clock.advance(10 * 60_000);
    expect([world.state('t1'), world.state('t3')]).toEqual([
      'running',
      'rejected: the container engine has been unavailable for 120 s',
    ]);
    world.haveProcesses = false;
    await world.clock.advance(1_000);
    expect(world.state('t2')).toBe('failed: task: its process exited while the container engine was unavailable');
  });

  it('is asked again after a while that grows', async () => {
    const world = await World.create();
    const away = new EngineError('unavailable', 'the engine is starting', 'temporary');
    for (let times = 0; times < 3; times += 1) world.engine.failNext('createContainer', away);
    await world.assign(task('t1'));
    expect(world.state('t1')).toBe('preparing: the engine is starting');
    await world.clock.advance(6_900);
    expect(world.state('t1')).toBe('preparing: the engine is starting');
    await world.clock.advance(200);
    expect(world.state('t1')).toBe('running');
  });

  it('did not tell of an end, which the next look finds', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    world.engine.becomeUnavailable();
    world.engine.exit('web.1.t1', 1);
    await world.clock.advance(100);
    world.engine.comeBack();
    await world.clock.settle();
    expect(world.state('t1')).toBe('failed: task: non-zero exit (1)');
  });
});

describe('a worker that starts again', () => {
  it('adopts what runs, without a manager, and programs its network again', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.restart();
    await world.clock.settle();
    expect(world.engine.journal).toEqual(['create web.1.t1', 'start web.1.t1']);
    expect(world.network.journal).toEqual(['started t1']);
    expect(world.state('t1')).toBe('running');
  });

  it('adopts what runs when its files are lost, once the managers have spoken', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.end();
    world.saved = [];
    await world.begin();
    await world.clock.settle();
    expect(world.engine.statusOf('web.1.t1')).toBe('running');
    await world.assign(task('t1'));
    expect([world.state('t1'), world.engine.journal.length]).toEqual(['running', 2]);
  });

  it('says what ended while it was away', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.clock.advance(1_000);
    await world.end();
    world.engine.exit('web.1.t1', 7);
    await world.begin();
    await world.clock.settle();
    expect(world.state('t1')).toBe('failed: task: non-zero exit (7)');
  });

  it.each([
    [true, 'complete'],
    [false, 'shutdown'],
  ])('reports the outcome of a task that the managers gave up; it had ended: %s', async (hasEnded, state) => {
    const world = await World.create();
    await world.assign(task('t1'));
    if (hasEnded) world.engine.exit('web.1.t1', 0);
    const status = { ...task('t1').status, state: 'failed' };
    await world.assign({ ...task('t1'), desiredState: 'shutdown', holdReason: 'outcome-unknown: x', status });
    await world.clock.advance(20_000);
    expect(world.state('t1')).toBe(state);
  });

  it('removes orphans of its own only after the managers have said what it must hold', async () => {
    const world = await World.create();
    await world.assign(task('t1'), task('t2', { slot: 2 }));
    await world.engine.createContainer({
      name: 'foreign',
      spec: task('t9').spec.container,
      labels: { 'com.docker.swarm.task.id': 't9', 'com.docker.swarm.node.id': 'node1' },
      env: [],
      networks: [],
      hostPorts: [],
    });
    await world.end();
    world.saved = [];
    const executor = await world.begin();
    await world.clock.advance(90_000);
    expect(world.engine.names()).toEqual(['foreign', 'web.1.t1', 'web.2.t2']);
    executor.takeSet([task('t1')]);
    await world.clock.settle();
    expect(world.engine.names()).toEqual(['foreign', 'web.1.t1']);
  });

  it('removes a helper container that nobody has started for two minutes, and no other', async () => {
    const world = await World.create();
    await world.assign();
    const create = (name, labels = { [OPERATION_LABEL]: 'o1' }) =>
      world.engine.createContainer({
        name,
        labels,
        spec: task('t').spec.container,
        env: [],
        networks: [],
        hostPorts: [],
      });
    await create('late');
    await create('foreign', {});
    await world.engine.startContainer(await create('working'));
    await world.clock.advance(90_000);
    await create('new');
    expect(world.engine.names().toSorted()).toEqual(['foreign', 'late', 'new', 'working']);
    await world.clock.advance(40_000);
    expect(world.engine.names().toSorted()).toEqual(['foreign', 'new', 'working']);
  });
});

describe('a worker that ends', () => {
  it('leaves its containers running', async () => {
    const world = await World.create();
    await world.assign(task('t1'));
    await world.end();
    expect(world.engine.statusOf('web.1.t1')).toBe('running');
  });
});
