import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { WaitingNodes } from './waiting-nodes.ts';

describe('a node with a pending registration', () => {
  it('counts as waiting until its newest attempt succeeds or fails', async () => {
    const waiting = new WaitingNodes(new VirtualClock());
    const [first, second] = [Promise.withResolvers<string>(), Promise.withResolvers<string>()];
    const attempts = [first, second].map(({ promise }) => waiting.during('n1', () => promise));
    expect([...waiting.nodeIds]).toEqual(['n1']);
    first.reject(new Error('lost'));
    await expect(attempts[0]).rejects.toThrow('lost');
    expect([...waiting.nodeIds]).toEqual(['n1']);
    second.resolve('in');
    expect(await attempts[1]).toBe('in');
    expect([...waiting.nodeIds]).toEqual([]);
  });

  it('stops counting as waiting after ten seconds', async () => {
    const clock = new VirtualClock();
    const waiting = new WaitingNodes(clock);
    const stuck = Promise.withResolvers<void>();
    const attempt = waiting.during('n1', () => stuck.promise);
    await clock.advance(9_999);
    expect(waiting.nodeIds.size).toBe(1);
    await clock.advance(1);
    expect(waiting.nodeIds.size).toBe(0);
    stuck.resolve();
    await attempt;
  });
});
