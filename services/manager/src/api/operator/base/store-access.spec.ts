import { aConfig, aNetwork, aNode, anId, aSecret, aService, aVolume } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

const call = aCall();
const down = { state: 'down', message: '', address: '10.0.0.9', sinceAtMs: 1 } as const;

/** One object of each kind, all named "it". The service is in the middle of an update. */
async function populated() {
  const fixture = controlFixture();
  const { store, handlers } = fixture;
  const id = anId('it');
  const spec = { annotations: { name: 'it' } };
  store.seed(
    { action: 'create', kind: 'node', object: aNode({ id, description: { hostname: 'it' }, status: down }) },
    { action: 'create', kind: 'network', object: aNetwork({ id, spec }) },
    { action: 'create', kind: 'secret', object: aSecret({ id, spec }) },
    { action: 'create', kind: 'config', object: aConfig({ id, spec }) },
    { action: 'create', kind: 'volume', object: aVolume({ id, spec }) },
  );
  const { service } = await handlers.createService({ spec: aService({ spec }).spec }, call);
  const changed = aService({ spec: { ...spec, task: { forceUpdate: 1 } } }).spec;
  await handlers.updateService({ serviceId: service.id, versionIndex: service.meta.versionIndex, spec: changed }, call);
  const updateStatus = { state: 'updating', startedAtMs: 1, message: '' };
  store.seed({ action: 'update', kind: 'service', object: { ...store.view.list('service')[0], updateStatus } });
  /** Another writer changes every object of the kind before each of the next proposals is applied. */
  const race = (kind, times = 1, change = {}) =>
    store.interfere(() => {
      for (const object of store.view.list(kind))
        store.seed({ action: 'update', kind, object: { ...object, ...change } });
      if (times > 1) race(kind, times - 1, change);
    });
  return { ...fixture, id, race };
}

describe('a write that loses a race', () => {
  it.each([
    ['promoteNode', 'node', { reference: 'it' }],
    ['removeNode', 'node', { reference: 'it', force: false }],
    ['rebalanceCluster', 'cluster', {}],
    ['rollBackService', 'service', { reference: 'it' }],
    ['steerUpdate', 'service', { reference: 'it', steering: 'pause' }],
    ['connectNetwork', 'service', { network: 'it', target: 'it', node: '', aliases: [] }],
    ['removeNetwork', 'network', { reference: 'it' }],
    ['removeSecret', 'secret', { reference: 'it' }],
    ['removeConfig', 'config', { reference: 'it' }],
    ['removeVolume', 'volume', { reference: 'it', force: false }],
  ])('is planned again if the request has no version: %s', async (method, kind, request) => {
    const { handlers, store, race } = await populated();
    race(kind, 5);
    const before = store.view.versionIndex + 5 * store.view.count(kind);
    expect(await failureOf(handlers[method](request, call))).toEqual({ code: 'ok', message: '' });
    expect(store.view.versionIndex).toBe(before + 1);
  });

  it("keeps the winner's change", async () => {
    const { handlers, race } = await populated();
    race('node', 1, { status: { ...down, state: 'ready' } });
    const { node } = await handlers.promoteNode({ reference: 'it' }, call);
    expect(node).toMatchObject({ spec: { role: 'manager' }, status: { state: 'ready' } });
  });

  it('does not remove a node that has come back', async () => {
    const { handlers, store, id, race } = await populated();
    race('node', 1, { status: { ...down, state: 'ready' } });
    expect(await failureOf(handlers.removeNode({ reference: 'it', force: false }, call))).toEqual({
      code: 'failed-precondition',
      message: expect.stringContaining('it is ready'),
    });
    expect(store.view.get('node', id)).toBeDefined();
  });

  it('is refused if the request has a version', async () => {
    const { handlers, store, id, race } = await populated();
    const { meta, spec } = store.view.get('node', id);
    race('node');
    const request = { nodeId: id, versionIndex: meta.versionIndex, spec: { ...spec, availability: 'drain' } };
    expect(await failureOf(handlers.updateNode(request, call))).toEqual({
      code: 'aborted',
      message: expect.stringContaining(`the request has version ${meta.versionIndex},`),
    });
    expect(store.view.get('node', id).spec).toEqual(spec);
  });

  it('gives up if it loses every time', async () => {
    const { handlers, id, race } = await populated();
    race('node', Number.POSITIVE_INFINITY);
    expect(await failureOf(handlers.promoteNode({ reference: 'it' }, call))).toEqual({
      code: 'aborted',
      message: `The node ${id} is changing too often to be written. Nothing was changed. Try again.`,
    });
  });
});
