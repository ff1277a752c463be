import { aCluster, anId, aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { Scenario } from '../../testing/scenario.ts';
import { computePins } from './compute-pins.ts';

const DATA = { type: 'volume', source: 'data', target: '/data', readOnly: false };
const OLD_ID = '0123456789ab';

function world({ name = 'shop_db', mount = {}, container = {}, task = {}, mode } = {}) {
  const given = { ...task, container: { mounts: [{ ...DATA, ...mount }], ...container } };
  const service = aService({ spec: { annotations: { name }, task: given, ...(mode && { mode }) } });
  const scenario = new Scenario()
    .node('n1')
    .create({ action: 'create', kind: 'cluster', object: aCluster() })
    .create({ action: 'create', kind: 'service', object: service });
  const { store } = scenario;
  const add = (id, on, parts) =>
    scenario.task(id, { on, task: { serviceId: service.id, serviceName: name, spec: service.spec.task, ...parts } });
  const status = { state: 'running', runningSinceMs: 1, container: { containerId: `${OLD_ID}cdef`, pid: 1 } };
  return {
    store,
    run: (parts) => add('old', 'n1', { slot: 1, status, ...parts }),
    remove: () => scenario.apply([{ action: 'remove', kind: 'task', id: anId('old') }]),
    end: () => {
      const old = store.get('task', anId('old'));
      const object = { ...old, desiredState: 'shutdown', status: { ...old.status, state: 'failed' } };
      scenario.apply([{ action: 'update', kind: 'task', object }]);
    },
    keepPins: () => {
      for (const _ of ['pin', 'record'])
        for (const { actions } of computePins(store, service.id)) scenario.apply(actions);
      expect(computePins(store, service.id)).toEqual([]);
    },
    place: (slot = 1) => {
      expect(add(`new${slot}`, undefined, { slot }).run()).toEqual([`new${slot} → n1`]);
      return store.get('task', anId(`new${slot}`)).hostname;
    },
  };
}

describe('the host name of a task', () => {
  it.each([
    ['a pinned volume', {}, 'shop-db-1'],
    ['a long name', { name: 'A'.repeat(63) }, `${'a'.repeat(61)}-1`],
    ['a name of its own', { container: { hostname: 'mine' } }, undefined],
    ["the host's network", { task: { networks: [{ target: 'host', aliases: [] }] } }, undefined],
    ['a volume on each node', { mode: { kind: 'replicated', replicas: 2 } }, undefined],
    [
      'a volume that it only reads',
      { mount: { readOnly: true, volume: { labels: { 'com.skep.pin': 'true' }, driver: '', driverOptions: {} } } },
      undefined,
    ],
  ])('with %s', (_what, options, hostname) => {
    expect(world(options).place()).toBe(hostname);
  });

  it('differs between replicas', () => {
    const { place } = world({ mount: { source: 'data{{.Task.Slot}}' }, mode: { kind: 'replicated', replicas: 2 } });
    expect([place(1), place(2)]).toEqual(['shop-db-1', 'shop-db-2']);
  });

  it("is that of a predecessor which was named by its container's ID", () => {
    const { run, end, place } = world();
    run();
    end();
    expect(place()).toBe(OLD_ID);
  });

  it.each([
    [{}, OLD_ID, { items: { 'shop_db.1': OLD_ID } }],
    [{ hostname: 'shop-db-1' }, 'shop-db-1', undefined],
  ])('outlasts the last task, which had %j', (parts, hostname, record) => {
    const { store, run, keepPins, remove, place } = world();
    run(parts);
    keepPins();
    remove();
    expect(store.get('pin', 'data').taskHostnames).toEqual(record);
    expect(place()).toBe(hostname);
  });
});
