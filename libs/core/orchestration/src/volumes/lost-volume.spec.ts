import type { VolumeAvailability } from '@skep/contracts';
import { aNode, aService, anId, aTask, aVolume } from '@skep/objects/testing';
import { type ChangeEvent, Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { computeService } from '../compute-service.ts';
import { servicesLosingVolume } from './lost-volume.ts';

const NOW = 2_000_000;

/** A service with one running task that uses the volume "data". Without `availability`, the volume is gone. */
function storeWith(availability: VolumeAvailability | undefined): Store {
  const store = new Store();
  const volumes = { items: [{ target: '/data', volumeId: anId('data'), readOnly: false }] };
  const service = aService();
  const task = aTask({
    serviceId: service.id,
    slot: 1,
    nodeId: aNode().id,
    spec: service.spec.task,
    specVersion: service.specVersion,
    status: { state: 'running' },
    volumes,
  });
  const actions = [
    { action: 'create', kind: 'node', object: aNode() },
    { action: 'create', kind: 'service', object: service },
    { action: 'create', kind: 'task', object: task },
  ] as const;
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  if (availability !== undefined) {
    const object = aVolume({ id: anId('data'), spec: { availability } });
    store.apply(2, { preconditions: [], actions: [{ action: 'create', kind: 'volume', object }], atMs: 1 });
  }
  return store;
}

describe('a task whose volume', () => {
  it.each([
    { state: 'is active', availability: 'active', want: [] },
    { state: 'is paused', availability: 'pause', want: [] },
    { state: 'is drained', availability: 'drain', want: ['its volume "data" is drained'] },
    { state: 'is gone', availability: undefined, want: ['its volume was removed'] },
  ] as const)('$state', ({ availability, want }) => {
    const store = storeWith(availability);
    const plan = computeService(store, aService().id, NOW, () => anId('new'));
    const ends = plan.facts.filter(({ kind }) => kind === 'delete' || kind === 'stop');
    expect(ends.map(({ reason }) => reason)).toEqual(want);
  });
});

it('finds the services that lose a volume only on the event that drains or removes it', () => {
  const store = storeWith('drain');
  const object = aVolume({ id: anId('data'), spec: { availability: 'drain' } });
  const active = aVolume({ id: anId('data') });
  const concerned = (event: ChangeEvent): number =>
    event.kind === 'volume' ? servicesLosingVolume(store, event).size : -1;
  expect(concerned({ action: 'updated', kind: 'volume', object, previous: active })).toBe(1);
  expect(concerned({ action: 'updated', kind: 'volume', object, previous: object })).toBe(0);
  expect(concerned({ action: 'updated', kind: 'volume', object: active, previous: object })).toBe(0);
  expect(concerned({ action: 'removed', kind: 'volume', object: active })).toBe(1);
});
