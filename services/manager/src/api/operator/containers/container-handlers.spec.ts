import type { PlaceContainerRequest } from '@skep/contracts';
import { aContainer, aNetwork, aNode, anId } from '@skep/objects/testing';
import { describe, expect, it, vi } from 'vitest';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';
import { type ContainerDependencies, createContainerHandlers } from './container-handlers.ts';

const call = aCall();
const { spec } = aContainer();

function fixture(answer: 'silent' | 'gone' = 'silent') {
  const { store, clock, dependencies } = controlFixture();
  store.seed({ action: 'create', kind: 'node', object: aNode({ description: { hostname: 'second' } }) });
  const engines: ContainerDependencies['engines'] = {
    inspect: async () => (answer === 'silent' ? { kind: 'silent' } : { kind: 'answer', value: undefined }),
  };
  const handlers = createContainerHandlers({ ...dependencies, engines, isNetworkApplied: () => true });
  const lists = { constraints: [], requirements: [], networkIds: [], addresses: [], platforms: [], volumeDrivers: [] };
  const place = (request: Partial<PlaceContainerRequest>) =>
    handlers.placeContainer(
      { ...lists, name: '', spec, logDriver: '', foundVolumes: [], entryNodeId: '', ...request },
      call,
    );
  return { store, clock, engines, handlers, place };
}

describe('the records of standalone containers', () => {
  it('give a name to one of two concurrent creates, and tell case apart', async () => {
    const { place } = fixture();
    const outcomes = await Promise.all(['web', 'web', 'Web'].map((name) => failureOf(place({ name }))));
    expect(outcomes.map(({ code }) => code)).toEqual(['ok', 'already-exists', 'ok']);
  });

  it.each([
    ['gone', 'ok'],
    ['silent', 'already-exists'],
  ] as const)('after a lease has expired and the container is %s, a create of its name is %s', async (answer, code) => {
    const { place, clock } = fixture(answer);
    await place({ name: 'web' });
    expect((await failureOf(place({ name: 'web' }))).code).toBe('already-exists');
    clock.pass(30_000);
    expect((await failureOf(place({ name: 'web' }))).code).toBe(code);
  });

  it("keep a Compose project's volumes on one node, whichever manager is called", async () => {
    const { place } = fixture();
    const labels = { 'com.docker.compose.project': 'shop' };
    const placed = await Promise.all(
      ['self', 'node'].map((entry) => place({ spec: { ...spec, labels, volumes: [entry] }, entryNodeId: anId(entry) })),
    );
    expect(placed.map(({ container }) => container.nodeId)).toEqual([anId('self'), anId('self')]);
  });

  it('move a volume only while it is unused and empty', async () => {
    const { place, handlers } = fixture();
    await handlers.pinVolume({ name: 'data', nodeIds: [anId('self')] }, call);
    const to = (node: string, empty: boolean) => {
      const foundVolumes = [{ name: 'data', nodeIds: [anId('self')], empty }];
      return place({ spec: { ...spec, volumes: ['data'] }, constraints: [`node==${node}`], foundVolumes });
    };
    expect((await failureOf(to('second', false))).message).toContain('volume "data", which is on first');
    expect((await to('second', true)).movedVolumes).toMatchObject([{ id: 'data', nodeId: anId('self') }]);
    expect((await failureOf(to('first', true))).message).toContain('volume "data", which is on second');
  });

  it.each([
    ['gone', false, []],
    ['gone', true, ['data']],
    ['silent', false, ['data']],
  ] as const)("after a volume's removal, with its container %s and leased %s, pin %j", async (answer, leased, pins) => {
    const { place, handlers, store, clock } = fixture(answer);
    await place({ name: 'once', spec: { ...spec, volumes: ['data'] } });
    if (!leased) clock.pass(30_000);
    await handlers.unpinVolumes({ names: ['data'] }, call);
    expect(store.view.list('pin').map(({ id }) => id)).toEqual(pins);
  });

  it('end as the engine last reported, when a settle with an older answer is written first', async () => {
    const { place, handlers, engines, store } = fixture('gone');
    const { id } = (await place({ name: 'once' })).container;
    const running = { kind: 'answer', value: { id: 'c1', name: 'once', state: 'running', networks: [] } };
    const earlier = Promise.withResolvers();
    vi.spyOn(engines, 'inspect')
      .mockImplementationOnce(() => earlier.promise)
      .mockImplementationOnce(async () => {
        earlier.resolve(running);
        await first;
        return { kind: 'answer', value: undefined };
      });
    const first = handlers.settleContainer({ id, containerId: 'c1' }, call);
    await handlers.settleContainer({ id, containerId: 'c1' }, call);
    expect((await first).container.state).toBe('running');
    expect(store.view.list('container')).toEqual([]);
  });

  it('route a fixed address to one node', async () => {
    const { place, store } = fixture();
    const addressBlocks = ['self', 'node'].map((node, at) => ({
      nodeId: anId(node),
      subnet: `10.64.15.${at * 16}/28`,
    }));
    store.seed({ action: 'update', kind: 'network', object: aNetwork({ addressBlocks }) });
    const at = (address: string, ...constraints: string[]) =>
      place({ addresses: [{ networkId: anId('network'), address }], constraints });
    expect((await at('10.64.15.3')).container.nodeId).toBe(anId('self'));
    await at('10.64.0.10', 'node==second');
    expect((await failureOf(at('10.64.0.10', 'node==first'))).message).toContain('10.64.0.10, which is on second');
    expect((await failureOf(at('10.9.9.9'))).message).toContain('outside its subnet');
    expect((await failureOf(at('10.64.0.1'))).message).toContain('is its gateway');
  });
});

describe('a Compose project', () => {
  const project = { 'com.docker.compose.project': 'shop' };
  const definition = { labels: project, driver: 'local', driverOptions: {}, noCopy: false, subpath: '' };
  const [SELF, OTHER] = [anId('self'), anId('node')];

  function shop() {
    const made = fixture();
    const create = async (service: string, { number = 1, oneOff = 'False', ...own } = {}, request = {}) => {
      const labels = {
        ...project,
        'com.docker.compose.service': service,
        'com.docker.compose.container-number': String(number),
        'com.docker.compose.oneoff': oneOff,
      };
      return (await made.place({ spec: { ...spec, labels, ...own }, entryNodeId: SELF, ...request })).container;
    };
    return { ...made, create };
  }

  it('keeps to the node that took the call, and spreads only further replicas', async () => {
    const { create } = shop();
    const placed = [await create('vpn'), await create('db'), await create('web'), await create('web', { number: 2 })];
    expect(placed.map(({ nodeId }) => nodeId)).toEqual([SELF, SELF, SELF, OTHER]);
  });

  it('stays together when the node that took the call runs no containers', async () => {
    const { create } = shop();
    const request = { entryNodeId: anId('manager') };
    expect((await create('vpn', {}, request)).nodeId).toBe((await create('db', {}, request)).nodeId);
  });

  it('returns to its volumes, and puts new ones beside them', async () => {
    const { create, handlers } = shop();
    await handlers.pinVolume({ name: 'data', nodeIds: [OTHER], definition }, call);
    expect((await create('vpn')).nodeId).toBe(OTHER);
    const { volume } = await handlers.pinVolume({ name: 'logs', nodeIds: [SELF, OTHER], definition }, call);
    expect(volume.nodeId).toBe(OTHER);
  });

  it('remembers its placement, and then does not follow that container', async () => {
    const { create } = shop();
    const own = { volumes: ['data'], placement: { variables: ['constraint:node==second'] } };
    expect((await create('db', own, { constraints: ['node==second'] })).spec.placement).toEqual(own.placement);
    expect((await create('vpn')).nodeId).toBe(SELF);
  });

  it.each([
    ['db', {}, 'ok'],
    ['db', { memoryBytes: 9 * 1024 ** 3 }, 'failed-precondition'],
    ['db', { number: 2 }, 'failed-precondition'],
    ['db', { oneOff: 'True' }, 'failed-precondition'],
    ['cache', {}, 'failed-precondition'],
  ])("lends a reservation only to the container's successor: %s %j is %s", async (service, change, code) => {
    const { create } = shop();
    const [big, there] = [{ memoryBytes: 5 * 1024 ** 3 }, { constraints: ['node==second'] }];
    await create('db', big, there);
    expect((await failureOf(create(service, { ...big, ...change }, there))).code).toBe(code);
  });
});

describe('a standalone container with a pinned volume', () => {
  const withData = { spec: { ...spec, volumes: ['data'] } };
  const copiesOn = (...nodes: string[]) => [{ name: 'data', nodeIds: nodes.map(anId), empty: false }];
  const pin = {
    id: 'data',
    meta: aNode().meta,
    nodeId: anId('node'),
    unused: false,
    hostname: 'second',
    created: true,
  };

  function pinned(change = {}) {
    const made = fixture();
    made.store.seed({ action: 'create', kind: 'pin', object: { ...pin, ...change } });
    return made;
  }

  it("goes to the pin's node and not to a stale copy, and keeps what the pin knows", async () => {
    const { place, store } = pinned({ stack: 'shop' });
    const { container } = await place({
      ...withData,
      foundVolumes: copiesOn('self', 'node'),
      entryNodeId: anId('self'),
    });
    expect(container.nodeId).toBe(anId('node'));
    expect(store.view.get('pin', 'data')).toMatchObject({ stack: 'shop', created: true });
  });

  it('avoids stale copies after a release', async () => {
    const { place } = pinned({ nodeId: '', created: undefined });
    const { container } = await place({ ...withData, foundVolumes: copiesOn('self'), entryNodeId: anId('self') });
    expect(container.nodeId).toBe(anId('node'));
  });

  it.each([
    [{ missing: true }, 'Volume "data" was not found on node second'],
    [{ nodeId: anId('gone'), hostname: 'old' }, 'Volume "data" is on node old, which has left the cluster'],
    [{ operation: { kind: 'move', stopsUsers: true } }, 'Volume "data" is in use by a move'],
  ])('is refused with %j', async (change, message) => {
    const { place } = pinned(change);
    expect((await failureOf(place({ ...withData, foundVolumes: copiesOn('self') }))).message).toContain(message);
  });

  it('does not start again on the copy that the pin has left', async () => {
    const { place, handlers, store } = pinned();
    const { id } = (await place({ ...withData, foundVolumes: copiesOn('node') })).container;
    store.seed({ action: 'update', kind: 'pin', object: { ...pin, nodeId: anId('self'), formerNodeId: anId('node') } });
    const start = handlers.leaseContainer({ id, start: true, addresses: [] }, call);
    expect((await failureOf(start)).message).toContain('is now on node first, and this container has a stale copy');
  });
});
