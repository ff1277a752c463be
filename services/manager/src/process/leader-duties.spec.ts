import type { Runnable } from '@skep/ports';
import { eventually, VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../testing/memory-replicated-store.ts';
import { silentLogger } from '../../testing/silent-logger.ts';
import { LeaderDuties } from './leader-duties.ts';

/** A part that runs until it is told to stop, or fails when `break` is called. */
class Part implements Runnable {
  readonly name = 'part';
  state: 'new' | 'running' | 'ended' = 'new';
  break: (error: Error) => void = () => undefined;

  async run(signal: AbortSignal): Promise<void> {
    this.state = 'running';
    try {
      await new Promise<void>((resolve, reject) => {
        this.break = reject;
        signal.addEventListener('abort', () => resolve(), { once: true });
      });
    } finally {
      this.state = 'ended';
    }
  }
}

function setUp(): { store: MemoryReplicatedStore; parts: Part[]; gaveUp: () => number; duties: LeaderDuties } {
  const store = new MemoryReplicatedStore();
  const parts: Part[] = [];
  let gaveUp = 0;
  const duties = new LeaderDuties({
    store,
    clock: new VirtualClock(),
    logger: silentLogger(),
    createComponents: () => {
      const part = new Part();
      parts.push(part);
      return [part];
    },
    giveUpLeadership: () => {
      gaveUp += 1;
      store.setLeadership({ role: 'follower', isReadyLeader: false });
      return Promise.resolve();
    },
  });
  return { store, parts, gaveUp: () => gaveUp, duties };
}

const becomes = (part: () => Part | undefined, state: Part['state']): Promise<unknown> =>
  eventually(() => part()?.state === state, { timeoutMs: 60_000, what: `the part is ${state}` });

describe('the duties of a leader', () => {
  it('begin with leadership, end with it, and begin afresh', async () => {
    const { store, parts, gaveUp, duties } = setUp();
    store.setLeadership({ role: 'follower', isReadyLeader: false });
    const stop = new AbortController();
    const running = duties.run(stop.signal);
    expect(parts).toHaveLength(0);
    store.setLeadership({ role: 'leader', isReadyLeader: true });
    await becomes(() => parts[0], 'running');
    store.setLeadership({ role: 'follower', isReadyLeader: false });
    await becomes(() => parts[0], 'ended');
    store.setLeadership({ role: 'leader', isReadyLeader: true });
    await becomes(() => parts[1], 'running');
    stop.abort();
    await running;
    expect(parts.map((part) => part.state)).toEqual(['ended', 'ended']);
    expect(gaveUp()).toBe(0);
    expect(store.subscriberCount).toBe(0);
  });

  it('are given up as a whole when one part fails', async () => {
    const { parts, gaveUp, duties } = setUp();
    const stop = new AbortController();
    const running = duties.run(stop.signal);
    await becomes(() => parts[0], 'running');
    parts[0]?.break(new Error('a bug'));
    await eventually(() => gaveUp() === 1, { timeoutMs: 60_000, what: 'leadership is given up' });
    stop.abort();
    await running;
  });
});
