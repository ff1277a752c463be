import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ELECTION_TIMEOUT_TICKS, QUIET_TICKS, TICK_PERIOD_MS } from './limits.ts';
import { simulatedDisk, TestCluster } from '../../../testing/test-cluster.ts';

const QUIET_MS = QUIET_TICKS * TICK_PERIOD_MS;
const ELECTION_MS = ELECTION_TIMEOUT_TICKS * TICK_PERIOD_MS;

async function idleCluster() {
  const clock = new VirtualClock();
  const cluster = new TestCluster({ clock });
  const passing = async (work) => {
    let isDone = false;
    void Promise.allSettled([work]).then(() => {
      isDone = true;
    });
    while (!isDone) await clock.advance(TICK_PERIOD_MS);
    return work;
  };
  onTestFinished(() => passing(cluster.dispose()));
  const members = await passing(cluster.three([1, 2, 3].map(simulatedDisk)));
  await clock.advance(ELECTION_MS);
  return { clock, network: cluster.network, nodes: members.map(({ node }) => node) };
}

it('wakes each idle member once in three ticks, and keeps the leader', async () => {
  const { clock, nodes } = await idleCluster();
  const { term } = nodes[0].leadership();
  const sleep = vi.spyOn(clock, 'sleep');
  await clock.advance(10 * QUIET_MS);
  expect(sleep).toHaveBeenCalledTimes(3 * 10);
  expect(nodes[0].leadership()).toMatchObject({ role: 'leader', term });
});

it.each([0, 1, 2])('replaces a silent leader, which steps down, within 2 s (%i ticks into a wait)', async (ticks) => {
  const { clock, network, nodes } = await idleCluster();
  const [first, ...others] = nodes;
  await clock.advance(ticks * TICK_PERIOD_MS);
  network.cut(first.raftId, { silent: true });
  await clock.advance(ELECTION_MS - QUIET_MS - TICK_PERIOD_MS);
  expect(others.map((node) => node.leadership().leaderRaftId)).toEqual([first.raftId, first.raftId]);
  await clock.advance(ELECTION_MS + QUIET_MS + TICK_PERIOD_MS);
  expect(first.leadership().role).not.toBe('leader');
  expect(others.map((node) => node.leadership().role)).toContain('leader');
});
