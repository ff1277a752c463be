import { anonymousVolumeWarning } from '@skep/objects';
import { afterEach, describe, expect, it } from 'vitest';
import { endWorlds, task, World } from '../../../testing/executor-world.ts';

afterEach(endWorlds);

const PLAIN = { noCopy: false, labels: {}, driver: 'local', driverOptions: {}, subpath: '' };
const NFS = { ...PLAIN, labels: { team: 'a' }, driverOptions: { type: 'nfs', device: ':/srv' } };
const HOST_PATH = { type: 'bind', source: '/srv', project: { pin: { volume: 'srv', path: '/srv' } } };
const mounts = [{ type: 'volume', source: 'data', target: '/d', readOnly: false, tmpfsSizeBytes: 0 }];

async function worldKnowing(...items) {
  const world = await World.create();
  world.executor.takeDirectives({ credentials: [], keptImages: [], knownVolumes: { items } });
  return world;
}

async function assign(world, ...tasks) {
  await world.assign(...tasks);
  await world.clock.advance(1_000);
}

describe('a task with a local volume', () => {
  it('is rejected if the volume has vanished, which is not created again', async () => {
    const world = await worldKnowing({ name: 'data', mustExist: true });
    await assign(world, task('t1', {}, { mounts }));
    expect(world.state('t1')).toMatch(/^rejected: .*"data" has vanished from this node.*volume release data/);
    expect(world.engine.volumes.size).toBe(0);
  });

  it('is not created before a manager has said what it knows of the volume', async () => {
    const world = await World.create();
    await assign(world, task('t1', {}, { mounts }));
    expect(world.engine.names()).toEqual([]);
    world.executor.takeDirectives({ credentials: [], keptImages: [] });
    await world.clock.advance(1_000);
    expect(world.state('t1')).toBe('running');
  });

  it('creates the volume with the options that it has in the cluster', async () => {
    const world = await worldKnowing({ name: 'data', mustExist: false, definition: NFS });
    await assign(world, task('t1', {}, { mounts }));
    expect(world.engine.volumes.get('data')).toEqual(NFS);
  });

  it('is rejected if the node has a plain volume in the place of one with options', async () => {
    const world = await worldKnowing({ name: 'data', mustExist: false, definition: NFS });
    world.engine.volumes.set('data', PLAIN);
    await assign(world, task('t1', {}, { mounts }));
    expect(world.state('t1')).toMatch(/^rejected: .*this node has a plain volume of that name/);
  });

  it.each([
    ['told to stop', [task('t1', { desiredState: 'shutdown' }, { mounts })], {}],
    ['forgotten', [], { serviceName: 'renamed' }],
  ])('starts only after a predecessor that was %s has stopped', async (_how, old, change) => {
    const world = await worldKnowing();
    await assign(world, task('t1', {}, { mounts }));
    const stopped = Promise.withResolvers();
    const stop = world.engine.stopContainer.bind(world.engine);
    world.engine.stopContainer = (id) => stopped.promise.then(() => stop(id));
    await assign(world, ...old, task('t2', change, { mounts }));
    expect(world.state('t2')).toBe('starting');
    stopped.resolve();
    await world.clock.advance(1_000);
    expect(world.state('t2')).toBe('running');
  });

  it('starts beside a predecessor that is meant to run, as in a start-first update', async () => {
    const world = await worldKnowing();
    await assign(world, task('t1', {}, { mounts }), task('t2', {}, { mounts }));
    expect([world.state('t1'), world.state('t2')]).toEqual(['running', 'running']);
  });
});

describe("the warning about an image's volumes", () => {
  it('names those without a mount at exactly their path', () => {
    expect(anonymousVolumeWarning(mounts, ['/d', '/d/data'])).toContain(
      'a volume at /d/data, which has no named mount',
    );
    expect(anonymousVolumeWarning([{ ...mounts[0], target: '/d/' }], ['/d'])).toBe('');
  });
});

describe('the first task on a new volume', () => {
  const health = { test: ['CMD', 'true'] };
  async function started(container = { health }, existing = undefined) {
    const world = await worldKnowing();
    if (existing) world.engine.volumes.set('data', existing);
    await assign(world, task('t1', {}, { mounts, ...container }));
    return world;
  }
  const turn = async (world, state, name = 'web.1.t1') => {
    world.engine.setHealth(name, state);
    await world.clock.advance(1_000);
  };
  const firstStartOf = (world) => world.executor.allTasks().find(({ id }) => id === 't1').status.firstStart;
  const firstStartAfterExit = async (world) => {
    world.engine.exit('web.1.t1', 3);
    await world.clock.advance(1_000);
    return firstStartOf(world);
  };

  it('is not stopped for its health check until it has been healthy, also by a restarted worker', async () => {
    const world = await started();
    world.probeOutput = 'no response';
    await turn(world, 'unhealthy');
    await world.restart();
    await world.clock.advance(60_000);
    expect(world.state('t1')).toBe('starting: task: unhealthy container: no response');
    expect(firstStartOf(world)).toEqual({ volume: 'data', hasHealthCheck: true });
    await turn(world, 'healthy');
    expect([world.state('t1'), firstStartOf(world)]).toEqual(['running', undefined]);
    await turn(world, 'unhealthy');
    expect(world.engine.statusOf('web.1.t1')).toBe('exited');
  });

  it.each([
    ['existed', { health }, PLAIN],
    ['is read-only', { health, mounts: [{ ...mounts[0], readOnly: true }] }],
    ['is a pinned host path', { health, mounts: [{ ...mounts[0], ...HOST_PATH }] }],
    ['has driver options', { health, mounts: [{ ...mounts[0], volume: NFS }] }],
  ])('is stopped like any other if the volume %s', async (_, container, existing) => {
    const world = await started(container, existing);
    await turn(world, 'unhealthy');
    expect(world.state('t1')).toMatch(/^failed/);
  });

  it('includes one that was prepared before any had started, and no later one', async () => {
    const world = await worldKnowing();
    const [t1, t2, t3] = ['t1', 't2', 't3'].map((id) => task(id, {}, { mounts, health }));
    await assign(world, { ...t1, desiredState: 'ready' });
    await assign(world, { ...t1, desiredState: 'ready' }, t2);
    await assign(world, t1, t2, t3);
    for (const id of ['t2', 't3']) await turn(world, 'unhealthy', `web.1.${id}`);
    expect(['t2', 't3'].map((id) => world.engine.statusOf(`web.1.${id}`))).toEqual(['running', 'exited']);
  });

  it('reports an exit before it was healthy', async () => {
    expect(await firstStartAfterExit(await started())).toEqual({ volume: 'data', hasHealthCheck: true });
    expect(await firstStartAfterExit(await started({}))).toEqual({ volume: 'data', hasHealthCheck: false });
    const healthy = await started();
    await turn(healthy, 'healthy');
    expect(await firstStartAfterExit(healthy)).toBeUndefined();
  });
});
