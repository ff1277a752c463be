import { Store } from '@skep/store';
import { aCluster, aNode } from '@skep/testing';
import { expect, it } from 'vitest';
import { nextHeartbeatMs, patienceMs } from './heartbeat-period.ts';

it.each([
  { name: 'as the setting says with 2,000 nodes', nodes: 2_000, wantMs: 1_000 },
  { name: 'further apart with more', nodes: 5_000, wantMs: 2_500 },
  { name: 'at most 3 s apart however many there are', nodes: 10_000, wantMs: 3_000 },
  { name: 'as a longer setting says', nodes: 10_000, settingMs: 5_000, wantMs: 5_000 },
  { name: 'as the setting says on a node with fenced tasks', nodes: 5_000, isFenced: true, wantMs: 1_000 },
])('heartbeats are $name', ({ nodes, settingMs = 1_000, isFenced = false, wantMs }) => {
  const node = aNode();
  const store = Store.of(1, [
    { kind: 'cluster', object: aCluster({ spec: { heartbeatPeriodMs: settingMs } }) },
    ...Array.from({ length: nodes }, (_, at) => ({ kind: 'node', object: { ...node, id: `n${at}` } }) as const),
  ]);
  expect(nextHeartbeatMs(store, { nextInt: (low) => low }, isFenced)).toBe(wantMs - wantMs / 10);
  expect(nextHeartbeatMs(store, { nextInt: (_low, high) => high - 1 }, isFenced)).toBe(wantMs + wantMs / 10);
});

it.each([
  { nodeDownGraceMs: 4_000, isFenced: false, wantMs: 3_000 },
  { nodeDownGraceMs: 15_000, isFenced: false, wantMs: 14_000 },
  { nodeDownGraceMs: 120_000, isFenced: false, wantMs: 20_000 },
  { nodeDownGraceMs: 120_000, isFenced: true, wantMs: 3_000 },
])('a worker waits $wantMs ms for its leader with a grace of $nodeDownGraceMs ms (fenced: $isFenced)', (given) => {
  const spec = { heartbeatPeriodMs: 1_000, nodeDownGraceMs: given.nodeDownGraceMs };
  const store = Store.of(1, [{ kind: 'cluster', object: aCluster({ spec }) }]);
  expect(patienceMs(store, given.isFenced)).toBe(given.wantMs);
});
