import { describe, expect, it } from 'vitest';
import { fakePool } from '../../../../testing/fake-pool.ts';
import { pruneVolumes, removeVolume } from './volume-changes.ts';
import { scanVolume } from './volume-scan.ts';

const CREATE = /^POST \/volumes/;
const DATA = { Name: 'data', Driver: 'local', Labels: {}, Options: {} };

describe('creating a volume', () => {
  it('puts two concurrent creates of one name on one node', async () => {
    const { createVolume, one, two, pins } = fakePool();
    await Promise.all([createVolume('data'), createVolume('data')]);
    expect([one.volumes.size, two.volumes.size, pins()]).toEqual([1, 0, { data: 'one' }]);
  });

  it('removes the pin when the engine refuses', async () => {
    const { createVolume, one, pins } = fakePool();
    one.fail(CREATE, 400);
    await expect(createVolume('data')).rejects.toThrow('the engine failed');
    expect(pins()).toEqual({});
  });

  it('keeps the pin when the answer is lost, and makes no second copy while that node is silent', async () => {
    const { createVolume, one, two, pins } = fakePool();
    one.intercept(CREATE, (work, response) => void (work(), response.destroy()));
    await expect(createVolume('data')).rejects.toThrow('did not answer');
    one.isDown = true;
    await expect(createVolume('data')).rejects.toThrow('Volume "data" is unavailable');
    expect([one.volumes.size, two.volumes.size, pins()]).toEqual([1, 0, { data: 'one' }]);
  });

  it('leaves the leader to remove the pin of a manager that died before the engine was asked', async () => {
    const { createVolume, one, pins, callOf, clock, reconcile } = fakePool();
    const { reached } = one.hold(CREATE);
    createVolume('data', {}, callOf({ dies: true })).catch(() => undefined);
    await reached;
    reconcile();
    await clock.advance(1_000);
    expect(pins()).toEqual({ data: 'one' });
    await clock.advance(5 * 60_000);
    await expect.poll(pins).toEqual({});
  });
});

describe('removing a volume', () => {
  function withTwoCopies() {
    const world = fakePool();
    for (const engine of [world.one, world.two]) engine.volumes.set('data', DATA);
    const call = world.callOf();
    const remove = async (force: boolean) => removeVolume(call, await scanVolume(call, 'data'), force);
    return { ...world, call, remove, copies: () => world.one.volumes.size + world.two.volumes.size };
  }

  it('needs force for several copies', async () => {
    const { remove, copies, call } = withTwoCopies();
    await expect(remove(false)).rejects.toThrow('2 separate copies, on one, two');
    expect(copies()).toBe(2);
    await remove(true);
    expect([copies(), call.warnings]).toEqual([0, ['removed 2 separate copies, on one, two']]);
  });

  it('removes no copy if a container uses one', async () => {
    const { remove, copies, create } = withTwoCopies();
    await create('web', { on: 'two', HostConfig: { Binds: ['data:/data'] } });
    await expect(remove(true)).rejects.toThrow('volume is in use');
    expect(copies()).toBe(2);
  });

  it('keeps the pin until the engine has removed the volume', async () => {
    const { createVolume, one, pins, callOf } = fakePool();
    await createVolume('data');
    const remove = async () => removeVolume(callOf(), await scanVolume(callOf(), 'data'), false);
    one.fail(/^DELETE/);
    await expect(remove()).rejects.toThrow('the engine failed');
    expect(pins()).toEqual({ data: 'one' });
    await remove();
    expect(pins()).toEqual({});
  });
});

it('prunes around a volume that comes into use, and warns of a silent node', async () => {
  const { createVolume, one, two, pins, callOf } = fakePool();
  await createVolume('taken');
  await createVolume('spare');
  one.fail(/^DELETE \/volumes\/taken/, 409);
  two.isDown = true;
  const call = callOf();
  expect(await pruneVolumes(call, new Map([['all', ['true']]]))).toMatchObject({ VolumesDeleted: ['spare'] });
  expect([pins(), call.warnings]).toEqual([{ taken: 'one' }, [expect.stringContaining('node two did not answer')]]);
});
