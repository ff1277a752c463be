import { anonymousVolumeWarning } from '@skep/objects';
import { afterEach, describe, expect, it } from 'vitest';
import { endWorlds, task, World } from '../../../testing/executor-world.ts';

afterEach(endWorlds);

const PLAIN = { noCopy: false, labels: {}, driver: 'local', driverOptions: {}, subpath: '' };
const NFS = { ...PLAIN, labels: { team: 'a' }, driverOptions: { type: 'nfs', device: ':/srv' } };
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
