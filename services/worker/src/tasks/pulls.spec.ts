import type { NodeDirectives } from '@skep/contracts';
import { type ContainerEngine, EngineError } from '@skep/ports';
import { afterEach, describe, expect, it } from 'vitest';
import { endWorlds, task, World } from '../../testing/executor-world.ts';
import { ImageFetcher } from '../images/image-fetcher.ts';

afterEach(endWorlds);

/** With credentials for the tests' service, where given. */
function aDirective(registryAuth?: string): NodeDirectives {
  const credentials = { registryAuth: registryAuth ?? '', registry: 'docker.io' };
  return {
    credentials: registryAuth === undefined ? [] : [{ serviceId: 'service1', credentials }],
    keptImages: [],
    imageCollection: {},
    measuredServices: [],
  };
}

describe('a task whose image is to be pulled', () => {
  it('pulls an image only when it is not here', async () => {
    const world = await World.create();
    world.engine.registry.add('far:1');
    await world.assign(task('t1', {}, { image: 'far:1' }), task('t2', { slot: 2 }, { image: 'far:1' }));
    expect(world.engine.journal.filter((line) => line.startsWith('pull')).length).toBeLessThanOrEqual(2);
    expect([world.state('t1'), world.state('t2')]).toEqual(['running', 'running']);
  });

  it('is rejected when its image is nowhere to be had', async () => {
    const world = await World.create();
    world.executor?.takeDirectives(aDirective());
    await world.assign(task('t1', {}, { image: 'none:1' }));
    expect(world.state('t1')).toBe('rejected: cannot pull image "none:1": not in the registry');
  });

  it('pulls with the credentials of its service, as of the moment of each attempt', async () => {
    const world = await World.create();
    world.executor?.takeDirectives(aDirective('old'));
    world.engine.failNext('pullImage', new EngineError('pull-failed', 'no route', 'temporary'));
    world.engine.registry.add('far/web:1');
    await world.assign(task('t1', {}, { image: 'far/web:1' }));
    expect(world.state('t1')).toBe('preparing: no route');
    // Renewed credentials end the backoff of one second at once.
    world.executor?.takeDirectives(aDirective('new'));
    await world.clock.settle();
    expect(world.engine.journal).toContain('pull far/web:1 with new');
    expect(world.state('t1')).toBe('running');
    expect(JSON.stringify(world.saved)).not.toContain('new');
  });

  it('sends each registry its own credentials, and none to a third', async () => {
    const world = await World.create();
    const entry = (registry) => ({
      serviceId: 'service1',
      credentials: { registry, registryAuth: `key of ${registry}` },
    });
    world.executor?.takeDirectives({ ...aDirective(), credentials: [entry('a.test'), entry('b.test')] });
    const images = ['a.test/web:1', 'b.test/web:1', 'c.test/web:1'];
    for (const image of images) world.engine.registry.add(image);
    await world.assign(...images.map((image, index) => task(`t${index}`, { slot: index + 1 }, { image })));
    expect(world.engine.journal.filter((line) => line.startsWith('pull')).sort()).toEqual([
      'pull a.test/web:1 with key of a.test',
      'pull b.test/web:1 with key of b.test',
      'pull c.test/web:1',
    ]);
  });

  it('reports progress while it waits for a pull that moves, and none once that stands still', async () => {
    const world = await World.create();
    const report = new Map();
    const pullImage = (image, _auth, signal, onProgress) => {
      report.set(image, onProgress);
      return new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('cancelled'))));
    };
    Object.assign(world.engine, { pullImage });
    await world.assign(task('t1', {}, { image: 'large:1' }), task('t2', { slot: 2 }, { image: 'small:1' }));
    for (const pulledBytes of [1024, 2048, 2048]) {
      await world.clock.advance(30_000);
      report.get('large:1')(pulledBytes);
    }
    // The reports without bytes are those of the small one.
    expect(world.pulled.filter((pulledBytes) => pulledBytes === 0)).toHaveLength(2);
  });

  it('that a worker took up again waits for the credentials before it takes a refusal for final', async () => {
    const world = await World.create();
    world.executor?.takeDirectives(aDirective('known'));
    world.engine.failNext('pullImage', new EngineError('pull-failed', 'no route', 'temporary'));
    world.engine.registry.add('far/web:1');
    await world.assign(task('t1', {}, { image: 'far/web:1' }));
    await world.clock.advance(100);
    await world.end();
    world.engine.failNext('pullImage', new EngineError('image-not-found', 'access denied', 'terminal'));
    const executor = await world.begin();
    await world.clock.settle();
    expect(world.state('t1')).toBe('preparing: access denied (without credentials from the managers)');
    executor.takeDirectives(aDirective('known'));
    await world.clock.settle();
    expect(world.state('t1')).toBe('running');
  });

  it('tries a registry that does not answer again, ever more rarely, and then gives up', async () => {
    const world = await World.create();
    await world.assign(task('t1', {}, { image: '127.0.0.1:1/web:1' }));
    await world.clock.advance(30_000);
    expect(world.state('t1')).toContain('preparing: cannot pull image');
    expect(world.engine.journal.length).toBe(5);
    await world.clock.advance(60_000);
    expect(world.engine.journal.length).toBe(6);
    expect(world.state('t1')).toContain('rejected: cannot pull image');
    expect(world.state('t1')).toContain('gave up after 6 attempts');
  });

  it('tells twice a minute how far a long pull has come, until it has ended', async () => {
    const world = await World.create();
    const pullImage: ContainerEngine['pullImage'] = async (image, _auth, signal, onProgress) => {
      for (let step = 1; step <= 8; step += 1) {
        await world.clock.sleep(10_000, signal);
        onProgress?.(step);
      }
      world.engine.images.add(image);
    };
    Object.assign(world.engine, { pullImage });
    await world.assign(task('t1', {}, { image: 'far/web:1' }));
    for (let step = 1; step <= 9; step += 1) await world.clock.advance(10_000);
    expect(world.pulled).toEqual([3, 6]);
    expect(world.state('t1')).toBe('running');
  });
});

describe("an order to pull a service's next image", () => {
  async function aRunningTask() {
    const world = await World.create();
    await world.assign(task('t1'));
    const order = async (...items) => {
      const orders = items.map((item) => ({ taskId: 't1', serviceId: 'service1', image: 'far:2', ...item }));
      world.executor?.takeDirectives({ ...aDirective('login'), prepulls: { items: orders } });
      await world.clock.settle();
    };
    return { world, order, report: () => world.executor?.runningTasks()[0]?.task.status.prepull };
  }

  it("is carried out once, with the service's credentials, while the task runs on", async () => {
    const { world, order, report } = await aRunningTask();
    world.engine.registry.add('far:2');
    await order({ orderedAtMs: 5 });
    expect(report()).toEqual({ orderedAtMs: 5, done: true, pulledBytes: 0, error: '' });
    world.engine.images.delete('far:2');
    await order({ orderedAtMs: 5 });
    expect(world.engine.journal.filter((line) => line.startsWith('pull'))).toEqual(['pull far:2 with login']);
  });

  it.each([
    ['fails', ['far:2'], expect.stringContaining('is for linux/s390x')],
    ['passes if the node emulates the old image', ['far:1', 'far:2'], ''],
  ])('for another platform %s', async (_, foreign, error) => {
    const { world, order, report } = await aRunningTask();
    world.engine.registry.add('far:2');
    for (const image of foreign) world.engine.imagePlatforms.set(image, [{ os: 'linux', architecture: 's390x' }]);
    await order({ orderedAtMs: 5, formerImage: 'far:1' });
    expect(report()).toMatchObject({ done: true, error });
  });

  it('reports a refusal, and tries again for a new order', async () => {
    const { world, order, report } = await aRunningTask();
    await order({ orderedAtMs: 5 });
    expect(report()).toMatchObject({ done: true, error: 'cannot pull image "far:2": not in the registry' });
    world.engine.registry.add('far:2');
    await order({ orderedAtMs: 9 });
    expect(report()).toMatchObject({ orderedAtMs: 9, done: true, error: '' });
  });

  it.each(['pull-failed', 'failed'])('retries a temporary error (%s), and gives up in the end', async (code) => {
    const { world, order, report } = await aRunningTask();
    Object.assign(world.engine, {
      pullImage: () => Promise.reject(new EngineError(code, 'no route', 'temporary')),
    });
    await order({ orderedAtMs: 5 });
    await world.clock.advance(30_000);
    expect(report()).toMatchObject({ done: false, error: 'no route' });
    await world.clock.advance(1_000);
    expect(report()).toMatchObject({ done: true, error: 'no route (gave up after 6 attempts)' });
  });

  it('does not blame the image when the engine is unavailable', async () => {
    const { world, order, report } = await aRunningTask();
    world.engine.failNext('pullImage', new EngineError('unavailable', 'no socket', 'temporary'));
    await order({ orderedAtMs: 5 });
    expect(report()).toMatchObject({ done: true, error: '' });
  });

  it('reports progress while it waits for another pull', async () => {
    const { world, order, report } = await aRunningTask();
    const progress = new Map();
    const pullImage = (image, _auth, signal, onProgress) => {
      progress.set(image, onProgress);
      return new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('cancelled'))));
    };
    Object.assign(world.engine, { pullImage });
    await world.assign(task('t1'), task('t2', { slot: 2 }, { image: 'large:1' }));
    await order({ orderedAtMs: 5 });
    await world.clock.advance(30_000);
    progress.get('large:1')(700);
    expect(report()).toEqual({ orderedAtMs: 5, done: false, pulledBytes: 0, aheadBytes: 700, error: '' });
  });

  it('keeps its pull when another task is to report on it, or the update is promoted', async () => {
    const { world, order } = await aRunningTask();
    await world.assign(task('t1'), task('t2', { slot: 2 }));
    const pulls = [];
    const pullImage = (_image, _auth, signal) => new Promise((resolve) => pulls.push({ signal, resolve }));
    Object.assign(world.engine, { pullImage });
    await order({ orderedAtMs: 5 });
    await order({ orderedAtMs: 9, taskId: 't2' });
    expect(pulls.map(({ signal }) => signal.aborted)).toEqual([false]);
    pulls[0].resolve();
    await world.clock.settle();
    const reports = () => world.executor.runningTasks().map(({ task }) => task.status.prepull);
    const done = { orderedAtMs: 9, done: true, pulledBytes: 0, error: '' };
    expect(reports()).toEqual([undefined, done]);
    await order({ orderedAtMs: 9 });
    expect([pulls.length, reports()]).toEqual([1, [done, done]]);
  });

  it('reports progress, and is cancelled when it is withdrawn', async () => {
    const { world, order, report } = await aRunningTask();
    let pull;
    Object.assign(world.engine, {
      pullImage: (_image, _auth, signal, onProgress) => {
        pull = { signal, onProgress };
        return new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('cancelled'))));
      },
    });
    await order({ orderedAtMs: 5 });
    await world.clock.advance(30_000);
    pull.onProgress(700);
    await order();
    expect([pull.signal.aborted, report()]).toEqual([
      true,
      { orderedAtMs: 5, done: false, pulledBytes: 700, error: '' },
    ]);
  });
});

describe('a copy by layers', () => {
  const FINISHED = { doneBytes: 9, totalBytes: 9, presentBytes: 400 };

  /** The manager reports once a second, and the copy stands still at 4 bytes for a while. */
  async function aCopyingNode() {
    const world = await World.create();
    const fetchImage = async function* () {
      for (const doneBytes of [0, 1, 2, 3, 4, 4, 4, 4, 8, 9]) {
        yield { copiedBytes: 0, transfer: { ...FINISHED, doneBytes } };
        await world.clock.sleep(1_000, new AbortController().signal);
      }
      world.engine.images.add('own:1');
    };
    const record = { poolImages: [{ name: 'own:1', imageId: 'id', inRegistry: false }] };
    world.fetcher = new ImageFetcher({ record, connect: () => ({ client: { fetchImage }, close: () => undefined }) });
    world.fetcher.followLeader('manager:2377');
    await world.restart();
    const finish = async () => {
      for (let second = 0; second < 10; second += 1) await world.clock.advance(1_000);
      return world.executor.runningTasks().map(({ task }) => task.status);
    };
    return { world, finish };
  }

  it('is reported at its start, at its end, and every other second while it moves', async () => {
    const { world, finish } = await aCopyingNode();
    await world.assign(task('t1', {}, { image: 'own:1' }));
    expect(await finish()).toMatchObject([{ transfer: FINISHED }]);
    expect(world.pulled).toEqual([0, 2, 4, 8, 9]);
  });

  it('is reported for an order to pull', async () => {
    const { world, finish } = await aCopyingNode();
    await world.assign(task('t1'));
    const items = [{ taskId: 't1', serviceId: 'service1', image: 'own:1', orderedAtMs: 5 }];
    world.executor.takeDirectives({ ...aDirective(), prepulls: { items } });
    await world.clock.settle();
    expect(await finish()).toMatchObject([{ prepull: { done: true, transfer: FINISHED } }]);
  });
});
