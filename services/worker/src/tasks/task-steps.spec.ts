import { afterEach, describe, expect, it } from 'vitest';
import { endWorlds, task, World } from '../../testing/executor-world.ts';

afterEach(endWorlds);

const reference = { source: 'secret1', name: 'password', target: '', uid: 0, gid: 0 };
const files = { secrets: [reference], configs: [] };

describe("a task's secrets", () => {
  it('are there before its container is made and again before it starts, and go when it has ended', async () => {
    const world = await World.create();
    await world.assign(task('t1', { desiredState: 'ready' }, { files }), task('t2', { slot: 2 }));
    expect(world.engine.creationOf('web.1.t1')?.files).toMatchObject([{ source: '/files/t1' }]);
    expect(world.files.journal).toEqual(['write t1']);
    await world.assign(task('t1', {}, { files }), task('t2', { slot: 2 }));
    expect([world.state('t1'), world.files.journal]).toEqual(['running', ['write t1', 'write t1']]);
    world.engine.exit('web.1.t1', 1);
    await world.clock.settle();
    expect(world.files.journal).toEqual(['write t1', 'write t1', 'remove t1']);
  });

  it('are waited for, and no longer than until they come', async () => {
    const world = await World.create();
    world.files.isComplete = false;
    await world.assign(task('t1', {}, { files }));
    expect(world.state('t1')).toContain('have not sent the secret "password" yet');
    world.executor?.takeFiles({ fileIds: ['secret1'], contents: [{ id: 'secret1', data: '' }] });
    await world.clock.settle();
    expect(world.state('t1')).toBe('running');
  });
});

describe('a task that a restored cluster has given the address of a forgotten task', () => {
  const at = (address, slot) => ({ slot, networks: [{ networkId: 'n1', address, aliases: [] }] });

  it('starts when that has stopped, and delays no other task', async () => {
    const world = await World.create();
    await world.assign(task('t1', at('10.64.0.5', 1)));
    const stopped = Promise.withResolvers();
    const stop = world.engine.stopContainer.bind(world.engine);
    world.engine.stopContainer = (id) => stopped.promise.then(() => stop(id));
    await world.assign(task('t2', at('10.64.0.5', 2)), task('t3', at('10.64.0.6', 3)));
    await world.clock.advance(1_000);
    expect([world.state('t2'), world.state('t3')]).toEqual(['starting', 'running']);
    stopped.resolve();
    await world.clock.advance(1_000);
    expect(world.state('t2')).toBe('running');
  });
});
