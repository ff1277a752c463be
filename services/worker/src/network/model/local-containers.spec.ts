import type { Clock } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { type LocalContainer, LocalContainers } from './local-containers.ts';

/** A clock that stands still until it is moved, and then wakes whoever is due. */
class HandClock implements Clock {
  private nowMs = 0;
  private readonly sleepers = new Set<{ readonly atMs: number; readonly wake: () => void }>();

  monotonicMs(): number {
    return this.nowMs;
  }

  wallTimeMs(): number {
    return this.nowMs;
  }

  sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const sleeper = { atMs: this.nowMs + durationMs, wake: resolve };
      this.sleepers.add(sleeper);
      signal.addEventListener('abort', () => resolve());
      if (signal.aborted) resolve();
    });
  }

  advance(durationMs: number): void {
    this.nowMs += durationMs;
    for (const sleeper of this.sleepers) if (sleeper.atMs <= this.nowMs) sleeper.wake();
  }
}

const container: LocalContainer = {
  taskId: 'task1',
  containerId: 'c1',
  pid: 77,
  namespace: 'net:[1]',
  ipv6Addresses: {},
  addresses: { skep_gw: '10.199.0.2', 'skep-front': '10.0.9.11' },
};
const { signal } = new AbortController();

describe('LocalContainers', () => {
  it("holds a question until the asker's virtual addresses work", async () => {
    const containers = new LocalContainers(new HandClock());
    const asker = containers.whenProgrammed('10.199.0.2', 2_000, signal);
    containers.put(container);
    containers.noteProgrammed(container);
    expect(await asker).toEqual(container);
    expect(await containers.whenProgrammed('10.0.9.11', 2_000, signal)).toEqual(container);
  });

  it('gives up on an asker that nobody knows after a while', async () => {
    const clock = new HandClock();
    const asker = new LocalContainers(clock).whenProgrammed('10.199.0.9', 2_000, signal);
    clock.advance(2_000);
    expect(await asker).toBeUndefined();
  });

  it('takes a container that was started again for a new one, whose namespace is empty', async () => {
    const containers = new LocalContainers(new HandClock());
    expect(containers.put(container)).toBe(true);
    containers.noteProgrammed(container);
    expect(containers.put(container)).toBe(false);
    const again = { ...container, pid: 78, namespace: 'net:[2]' };
    expect(containers.put(again)).toBe(true);
    // Late news of the old one.
    containers.noteProgrammed(container);
    expect(await containers.whenProgrammed('10.0.9.11', 0, signal)).toBeUndefined();
    containers.noteProgrammed(again);
    expect(await containers.whenProgrammed('10.0.9.11', 0, signal)).toBe(again);
  });

  it('takes one that has joined another network for news, whose tables lack that', () => {
    const containers = new LocalContainers(new HandClock());
    containers.put(container);
    expect(containers.put({ ...container, addresses: { ...container.addresses, back: '10.0.8.11' } })).toBe(true);
    const { skep_gw = '', ...others } = container.addresses;
    containers.put(container);
    expect(containers.put({ ...container, addresses: { ...others, skep_gw } })).toBe(false);
  });

  it('lets nobody wait for a container that has ended or was forgotten', async () => {
    const containers = new LocalContainers(new HandClock());
    containers.put(container);
    const settled = containers.whenSettled('task1', signal);
    containers.noteEnded(container);
    await settled;
    expect(containers.running()).toEqual([]);
    expect(containers.remove('task1')).toEqual(container);
    await containers.whenSettled('task1', signal);
  });

  it('rejects when whoever waits gives up', async () => {
    const containers = new LocalContainers(new HandClock());
    containers.put(container);
    const giveUp = new AbortController();
    const settled = containers.whenSettled('task1', giveUp.signal);
    giveUp.abort();
    await expect(settled).rejects.toThrow();
  });
});
