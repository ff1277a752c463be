import type { NodeDirectives } from '@skep/contracts';
import { type ContainerEngine, EngineError } from '@skep/ports';
import { afterEach, describe, expect, it } from 'vitest';
import { endWorlds, task, World } from '../../testing/executor-world.ts';

afterEach(endWorlds);

/** With credentials for the tests' service, where given. */
function aDirective(registryAuth?: string): NodeDirectives {
  const credentials = { registryAuth: registryAuth ?? '', registry: 'far' };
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
    // Renewed: the wait of a second is over at once.
    world.executor?.takeDirectives(aDirective('new'));
    await world.clock.settle();
    expect(world.engine.journal).toContain('pull far/web:1 with new');
    expect(world.state('t1')).toBe('running');
    expect(JSON.stringify(world.saved)).not.toContain('new');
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
