import type { NodeDirectives, PlannedStop } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { BALANCER_NOTICE_MS, CONFIRMATION_WAIT_MS, SHUTDOWN_WAIT_MS, StopAnnouncer } from './stop-announcer.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };

function stopping(stop: PlannedStop, isRegistered = true, runsProxy = false) {
  const clock = new VirtualClock();
  const node = { announced: [] as string[], hasTasks: true, mayExit: false, isLeaving: false };
  const session = { isRegistered, announce: (said: PlannedStop) => void node.announced.push(said) };
  const proxy = { noteShutdown: () => (node.isLeaving = runsProxy) };
  const announcer = new StopAnnouncer({ session, proxy, hasRunningTasks: () => node.hasTasks, clock, logger: silent });
  void announcer.announce(stop, new AbortController().signal).then(() => (node.mayExit = true));
  const mayExitAfter = async (ms: number) => {
    await clock.advance(ms);
    return node.mayExit;
  };
  return { node, mayExitAfter, confirm: () => announcer.follow({ plannedStop: stop } as NodeDirectives) };
}

describe('a worker that stops', () => {
  it('exits as soon as the leader has confirmed', async () => {
    const { node, mayExitAfter, confirm } = stopping('worker');
    expect([await mayExitAfter(1_000), node.announced]).toEqual([false, ['worker']]);
    confirm();
    expect(await mayExitAfter(100)).toBe(true);
  });

  it('leaves its proxy as it is', async () => {
    const { node, mayExitAfter } = stopping('worker', false, true);
    expect([await mayExitAfter(1), node.isLeaving]).toEqual([true, false]);
  });

  it('does not wait long for a leader that does not confirm, and not at all without a session', async () => {
    expect(await stopping('machine').mayExitAfter(CONFIRMATION_WAIT_MS + 100)).toBe(true);
    expect(await stopping('machine', false).mayExitAfter(1)).toBe(true);
  });
});

describe('a machine that shuts down', () => {
  it('waits until its tasks have stopped', async () => {
    const { node, mayExitAfter, confirm } = stopping('machine');
    confirm();
    expect(await mayExitAfter(2_000)).toBe(false);
    node.hasTasks = false;
    expect(await mayExitAfter(100)).toBe(true);
  });

  it.each([true, false])('gives load balancers time to notice, without tasks (session: %s)', async (isRegistered) => {
    const { node, mayExitAfter, confirm } = stopping('machine', isRegistered, true);
    node.hasTasks = false;
    confirm();
    expect([node.isLeaving, await mayExitAfter(BALANCER_NOTICE_MS - 100)]).toEqual([true, false]);
    expect(await mayExitAfter(200)).toBe(true);
  });

  it('does not wait for ever for tasks that stay', async () => {
    const { mayExitAfter, confirm } = stopping('machine');
    confirm();
    expect(await mayExitAfter(SHUTDOWN_WAIT_MS + 100)).toBe(true);
  });
});
