import { aNetwork, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { fakePool } from '../../../../testing/fake-pool.ts';
import { inspectVolume, scanVolume } from '../volumes/volume-scan.ts';
import { findContainer } from './container-locator.ts';
import { inspectContainer } from './listing.ts';
import { abandonContainer, changeContainer, renameContainer, settleAfterWait, startContainer } from './lifecycle.ts';

const CREATE = /^POST \/containers\/create/;
const LEASE_MS = 30_000;
const RESYNC_MS = 11_000;
const PORT_80 = { HostConfig: { PortBindings: { '80/tcp': [{ HostPort: '80' }] } } };
const WITH_DATA = { on: 'two', HostConfig: { Binds: ['data:/data'] } };

const post =
  ({ engine, id }, action: string) =>
  () =>
    engine.json({ method: 'POST', path: `/containers/${id}/${action}`, signal: new AbortController().signal });

describe('creating a container', () => {
  it("records the engine's container, and ends the lease", async () => {
    const { create, records, two } = fakePool();
    const { id } = await create('web', { on: 'two' });
    expect(two.containerNames).toEqual(['web']);
    expect(records()).toMatchObject([{ name: 'web', containerId: id, nodeId: anId('two'), leasedUntilMs: 0 }]);
  });

  it('gives a name to only one of two concurrent creates on different nodes', async () => {
    const { create, one, two } = fakePool();
    const outcomes = await Promise.allSettled([create('web'), create('web', { on: 'two' })]);
    expect(outcomes.flatMap((outcome) => outcome.reason?.message ?? [])).toEqual([
      expect.stringContaining('already in use'),
    ]);
    expect([...one.containerNames, ...two.containerNames]).toEqual(['web']);
  });

  it('renames a container whose generated name another engine has generated too', async () => {
    const { create, records, two } = fakePool();
    await create('');
    const { id } = await create('', { on: 'two' });
    expect(records().map(({ name }) => name)).toEqual(['generated1', `generated1_${id.slice(0, 6)}`]);
    expect(two.containerNames).toEqual([records()[1].name]);
  });

  it('gives the same container on the same node from its inspection', async () => {
    const { create, callOf, records, two } = fakePool();
    const Env = ['constraint:node==two', 'constraint:disk==~ssd', 'A=1'];
    const inspect = (found) => inspectContainer(callOf(), found, new URLSearchParams());
    const { Config, HostConfig } = await inspect(await create('old', { ...PORT_80, on: 'two', Env }));
    expect(Config.Env).toEqual(Env);
    const again = await create('new', { ...Config, HostConfig, on: 'two' });
    expect(await inspect(again)).toMatchObject({ Config, HostConfig });
    expect(records()[1].spec).toEqual(records()[0].spec);
    expect(two.containers.get(again.id).Config.Env).toEqual(['A=1']);
  });

  it('needs a node with as many CPUs as its limit, and reserves none of them', async () => {
    const { create, store } = fakePool();
    const NanoCpus = store.view.get('node', anId('one')).description.resources.nanoCpus;
    for (const name of ['a1', 'a2']) await create(name, { HostConfig: { NanoCpus } });
    await expect(create('a3', { HostConfig: { NanoCpus: 64e9 } })).rejects.toThrow('must have 64 CPUs');
  });

  it('frees the name at once when the engine refuses', async () => {
    const { create, records, one } = fakePool();
    one.fail(CREATE);
    await expect(create('web')).rejects.toThrow('the engine failed');
    expect(records()).toEqual([]);
  });

  it('removes the container again when it cannot join its second network', async () => {
    const { create, records, one } = fakePool();
    one.networks.set('a', 'local').set('b', 'local');
    one.fail(/^POST \/networks\/b\/connect/);
    const body = { HostConfig: { NetworkMode: 'a' }, NetworkingConfig: { EndpointsConfig: { a: {}, b: {} } } };
    await expect(create('web', body)).rejects.toThrow('the engine failed');
    expect([one.containerNames, records()]).toEqual([[], []]);
  });

  it('gives up and frees the name when the node never sets up the network', async () => {
    const { create, records, store, clock } = fakePool();
    const addressBlocks = [{ nodeId: anId('one'), cidr: '10.1.0.0/24' }];
    const spec = { annotations: { name: 'front' }, attachable: true };
    store.seed({ action: 'create', kind: 'network', object: aNetwork({ id: anId('front'), spec, addressBlocks }) });
    const failure = create('web', { HostConfig: { NetworkMode: 'front' } }).catch((error) => error.message);
    await expect.poll(records).toHaveLength(1);
    await clock.advance(21_000);
    expect(await failure).toContain('has not set up network "front"');
    expect(records()).toEqual([]);
  });

  it('keeps the name for longer than a lease while the engine is slow', async () => {
    const { create, records, one, clock, reconcile } = fakePool();
    reconcile();
    const { reached, release } = one.hold(CREATE);
    const created = create('web');
    await reached;
    await clock.advance(3 * LEASE_MS);
    await expect(create('web', { on: 'two' })).rejects.toThrow('already in use');
    release();
    const { id } = await created;
    expect(records()).toMatchObject([{ containerId: id }]);
  });

  it('gives up on an engine that never answers, by the injected clock', async () => {
    const { create, records, one, clock } = fakePool();
    const { reached } = one.hold(CREATE);
    const failure = create('web').catch((error) => error.message);
    await reached;
    await clock.advance(5 * 60_000);
    expect(await failure).toBe('node one did not answer');
    expect(records()).toEqual([]);
  });

  it('records the container although the client has gone while the engine created it', async () => {
    const { create, records, one, callOf } = fakePool();
    const call = callOf();
    const { reached, release } = one.hold(CREATE);
    const created = create('web', {}, call);
    await reached;
    call.leave();
    release();
    const { id } = await created;
    expect(records()).toMatchObject([{ name: 'web', containerId: id, leasedUntilMs: 0 }]);
  });

  it('frees the name and undoes the move of a volume when the client goes early', async () => {
    const { create, records, two, pins, callOf, createVolume } = fakePool();
    await createVolume('data');
    const call = callOf();
    const { reached } = two.hold(/^POST \/volumes/);
    const created = create('web', WITH_DATA, call);
    await reached;
    call.leave();
    await expect(created).rejects.toThrow('did not answer');
    expect([two.containerNames, records(), pins()]).toEqual([[], [], { data: 'one' }]);
  });
});

describe('a manager that dies during a create', () => {
  it('keeps the name until its lease expires, if the engine has created nothing', async () => {
    const { create, one, two, clock, callOf } = fakePool();
    const { reached } = one.hold(CREATE);
    create('web', {}, callOf({ dies: true })).catch(() => undefined);
    await reached;
    await clock.advance(LEASE_MS - 1);
    await expect(create('web', { on: 'two' })).rejects.toThrow('already in use');
    await clock.advance(1);
    await create('web', { on: 'two' });
    expect(two.containerNames).toEqual(['web']);
  });

  it('leaves a record that adopts the container, if the engine has created it', async () => {
    const { create, records, one, clock, callOf, reconcile } = fakePool();
    reconcile();
    const { reached } = one.hold(CREATE, 'after');
    create('web', {}, callOf({ dies: true })).catch(() => undefined);
    await reached;
    expect(records()).toMatchObject([{ containerId: '' }]);
    await clock.advance(LEASE_MS + RESYNC_MS);
    await expect.poll(records).toMatchObject([{ containerId: [...one.containers.keys()][0], leasedUntilMs: 0 }]);
  });
});

describe('a volume that was created on another node', () => {
  const Labels = { purpose: 'orders' };

  it('moves with its labels while it is empty', async () => {
    const { create, createVolume, one, two, pins } = fakePool();
    await createVolume('data', { Labels });
    await create('web', WITH_DATA);
    expect([one.volumes.size, two.volumes.get('data').Labels, pins()]).toEqual([0, Labels, { data: 'two' }]);
  });

  it('stays where it is once it has data', async () => {
    const { create, createVolume, one, two, pins } = fakePool();
    await createVolume('data');
    one.volumes.get('data').sizeBytes = 1;
    await expect(create('web', WITH_DATA)).rejects.toThrow('have volume "data", which is on one');
    expect([one.volumes.size, two.volumes.size, pins()]).toEqual([1, 0, { data: 'one' }]);
  });

  it.each([
    ['one', 'its copy cannot be created', 'two', /^POST \/volumes/],
    ['two', 'its original cannot be removed', 'one', /^DELETE \/volumes/],
    ['two', 'the container cannot be created', 'two', CREATE],
  ] as const)('is found on node %s if %s, and a second attempt succeeds', async (home, _step, failing, pattern) => {
    const world = fakePool();
    await world.createVolume('data', { Labels });
    world[failing].fail(pattern);
    await expect(world.create('web', WITH_DATA)).rejects.toThrow('the engine failed');
    expect([world.pins(), world.records()]).toEqual([{ data: home }, []]);
    expect(inspectVolume(await scanVolume(world.callOf(), 'data'))).toMatchObject({ Labels, Node: { Name: home } });
    await world.create('web', WITH_DATA);
    expect([world.pins(), world.two.volumes.get('data').Labels]).toEqual([{ data: 'two' }, Labels]);
  });
});

describe('starting a container', () => {
  async function twoWithOnePort() {
    const world = fakePool();
    const [first, second] = [await world.create('a1', PORT_80), await world.create('a2', { ...PORT_80, on: 'two' })];
    const start = (located, call = world.callOf()) => startContainer(call, located, post(located, 'start'));
    return { ...world, first, second, start };
  }

  it('reserves its ports on all nodes until it is stopped', async () => {
    const { first, second, start, callOf, records } = await twoWithOnePort();
    await start(first);
    await expect(start(second)).rejects.toThrow('port is already allocated by container "a1"');
    await changeContainer(callOf(), first, post(first, 'stop'));
    await start(second);
    expect(records().map(({ state }) => state)).toEqual(['stopped', 'running']);
  });

  it('frees its ports when the engine refuses', async () => {
    const { first, start, one, records } = await twoWithOnePort();
    one.fail(/start$/);
    await expect(start(first)).rejects.toThrow('the engine failed');
    expect(records()[0]).toMatchObject({ state: 'created', leasedUntilMs: 0 });
  });

  it('frees its ports only after the lease when its manager dies', async () => {
    const { first, second, start, one, clock, callOf, records } = await twoWithOnePort();
    const { reached } = one.hold(/start$/);
    start(first, callOf({ dies: true })).catch(() => undefined);
    await reached;
    await expect(start(second)).rejects.toThrow('port is already allocated');
    await clock.advance(LEASE_MS);
    await start(second);
    expect(records().map(({ state }) => state)).toEqual(['created', 'running']);
  });

  it('keeps its ports when another client sees it end during a restart', async () => {
    const { first, second, start, one, callOf } = await twoWithOnePort();
    const { reached, release } = one.hold(/start$/);
    const started = start(first);
    await reached;
    await settleAfterWait(callOf(), first, false);
    await expect(start(second)).rejects.toThrow('port is already allocated');
    release();
    await started;
  });
});

describe('renaming a container', () => {
  it('reserves the new name meanwhile, and returns to the old one when the engine refuses', async () => {
    const { create, callOf, records } = fakePool();
    const located = await create('old');
    const renamed = renameContainer(callOf(), located, 'new', async () => {
      await expect(create('new', { on: 'two' })).rejects.toThrow('already in use');
      throw new Error('refused');
    });
    await expect(renamed).rejects.toThrow(/^refused$/);
    expect(records()).toMatchObject([{ name: 'old', formerName: '', leasedUntilMs: 0 }]);
  });
});

describe('removing a container whose node does not answer', () => {
  it('needs force, frees the name at once, and finishes when the node is back', async () => {
    const { create, callOf, two, one, clock, reconcile } = fakePool();
    await create('web', { on: 'two' });
    two.isDown = true;
    const found = await findContainer(callOf(), 'web');
    await expect(abandonContainer(callOf(), found, false)).rejects.toThrow('docker rm --force');
    await abandonContainer(callOf(), found, true);
    await create('web');
    two.isDown = false;
    reconcile();
    await clock.advance(RESYNC_MS);
    await expect.poll(() => [one.containerNames, two.containerNames]).toEqual([['web'], []]);
  });
});
