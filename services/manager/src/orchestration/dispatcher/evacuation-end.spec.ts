import { PREVIOUS_RELEASE, Store } from '@skep/store';
import { aCluster, aNode } from '@skep/testing';
import { expect, it } from 'vitest';
import { computeEvacuationExpiry } from './evacuation-end.ts';
import { registrationOf } from './registration.ts';

const evacuation = { bootId: 'boot1', startedAtMs: 1_000, durationMs: 500 };
const node = aNode({ id: 'n1', spec: { availability: 'pause' }, evacuation });
const store = new Store();
const actions = Object.entries({ cluster: aCluster(), node }).map(([kind, object]) => ({
  action: 'create',
  kind,
  object,
}));
store.apply(1, { preconditions: [], actions, atMs: 1 });

it.each([
  ['outlasts a restart of the worker', 'boot1', evacuation],
  ['ends when the node registers after a reboot', 'boot2', undefined],
])('an evacuation %s', (_name, bootId, want) => {
  const register = {
    description: { ...node.description, skepVersion: PREVIOUS_RELEASE.version, bootId },
    advertiseAddress: '10.0.0.1',
  };
  const [{ object }] = registrationOf(store, 'n1', register, 1_200).actions;
  expect([object.evacuation, object.spec.availability]).toEqual([want, 'pause']);
});

it('an evacuation ends when its time is up', () => {
  expect(computeEvacuationExpiry(store, 1_499)).toEqual([]);
  const [{ object }] = computeEvacuationExpiry(store, 1_500)[0].actions;
  expect([object.evacuation, object.spec.availability]).toEqual([undefined, 'pause']);
});
