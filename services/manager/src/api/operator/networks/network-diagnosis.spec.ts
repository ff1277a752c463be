import { expect, it } from 'vitest';
import { targetsOf } from './network-diagnosis.ts';

it.each([2, 65, 66, 200])('has each of %i nodes probe the same nodes that probe it, and at most 64', (count) => {
  const peers = Array.from({ length: count }, (_, index) => ({ nodeId: `n${index}` }));
  const targets = new Map(peers.map(({ nodeId }) => [nodeId, targetsOf(peers, nodeId).map((peer) => peer.nodeId)]));
  for (const [nodeId, own] of targets) {
    expect(new Set(own).size).toBe(Math.min(count - 1, 64));
    expect(own.filter((other) => !targets.get(other).includes(nodeId))).toEqual([]);
  }
});
