import { aCluster, aNode } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { dialAsCaller } from './tunnel-access.ts';

const CONTAINER = 'c'.repeat(64);

const files = (end) => ({
  role: 'operator',
  target: { transfer: { files: end } },
});

it.each([
  { ...files({ stack: 'shop' }), outcome: 'files.begin-transfer' },
  { ...files({ stack: 'blog' }), outcome: 'permission-denied' },
  { ...files({ stack: '' }), outcome: 'permission-denied' },
  { ...files({ stack: 'shop', sentFilesId: 'a' }), outcome: 'permission-denied' },
  { role: 'operator', target: { transfer: {} }, outcome: 'image.begin-transfer' },
  { role: 'operator', target: { transfer: { sentImageId: 'app' } }, outcome: 'permission-denied' },
  { role: 'operator', target: { transfer: { sentImageId: '' } }, outcome: 'permission-denied' },
  {
    role: 'operator',
    target: { transfer: { sentImageId: 'app' }, containerId: CONTAINER },
    outcome: 'invalid-argument',
  },
  { role: 'admin', target: { transfer: { sentImageId: 'app' } }, outcome: 'image.begin-transfer' },
])('answers $outcome to an $role who dials $target', async ({ role, target, outcome }) => {
  const view = { cluster: () => aCluster(), get: () => aNode() };
  let action = '';
  const cluster = {
    store: { view },
    guard: { principalOf: () => ({ name: 'user', role, stacks: role === 'admin' ? [] : ['shop'] }) },
    audit: { record: (_context, entry) => (action = entry.action) },
  };
  const dialled = dialAsCaller(cluster, { nodeId: 'n', ...target }, aCall(), async () => undefined);
  expect(
    await dialled.then(
      () => action,
      ({ code }) => code,
    ),
  ).toBe(outcome);
});
