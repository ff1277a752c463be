import { VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { TICK_PERIOD_MS } from './limits.ts';
import { simulatedDisk, TestCluster, until } from '../../../testing/test-cluster.ts';

it('a leader whose connections close is replaced before any time has passed', async () => {
  const clock = new VirtualClock();
  const cluster = new TestCluster({ clock });
  /** Lets time pass until `work` is done. */
  const passing = async <T>(work: Promise<T>): Promise<T> => {
    let isDone = false;
    void Promise.allSettled([work]).then(() => {
      isDone = true;
    });
    while (!isDone) await clock.advance(TICK_PERIOD_MS);
    return work;
  };
  try {
    const [first, second, third] = await passing(cluster.three([1, 2, 3].map(simulatedDisk)));
    const others = [second.node, third.node];
    const atMs = clock.monotonicMs();
    cluster.network.cut(first.node.raftId);
    await until(second.node, () => others.some((node) => node.leadership().isReadyLeader));
    expect(clock.monotonicMs()).toBe(atMs);
  } finally {
    await passing(cluster.dispose());
  }
});
