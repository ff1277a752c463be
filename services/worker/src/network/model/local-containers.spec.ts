import type { Clock } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { findRunningTasks, type LocalContainer, LocalContainers } from './local-containers.ts';

/** A fake clock that advances only on request, and then wakes the sleepers that are due. */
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
  it('delays a DNS query until the container is programmed', async () => {
    const containers = new LocalContainers(new HandClock());
    const asker = containers.whenProgrammed('10.199.0.2', 2_000, signal);
    containers.put(container);
    containers.noteProgrammed(container);
    expect(await asker).toEqual(container);
    expect(await containers.whenProgrammed('10.0.9.11', 2_000, signal)).toEqual(container);
  });

  it('times out for an unknown address', async () => {
    const clock = new HandClock();
    const asker = new LocalContainers(clock).whenProgrammed('10.199.0.9', 2_000, signal);
    clock.advance(2_000);
    expect(await asker).toBeUndefined();
  });

  it('treats a restarted container as new and not yet programmed', async () => {
    const containers = new LocalContainers(new HandClock());
    expect(containers.put(container)).toBe(true);
    containers.noteProgrammed(container);
    expect(containers.put(container)).toBe(false);
    const again = { ...container, pid: 78, namespace: 'net:[2]' };
    expect(containers.put(again)).toBe(true);
    // A late notification about the old container.
    containers.noteProgrammed(container);
    expect(await containers.whenProgrammed('10.0.9.11', 0, signal)).toBeUndefined();
    containers.noteProgrammed(again);
    expect(await containers.whenProgrammed('10.0.9.11', 0, signal)).toBe(again);
  });

  it('treats joining another network as a change', () => {
    const containers = new LocalContainers(new HandClock());
    containers.put(container);
    expect(containers.put({ ...container, addresses: { ...container.addresses, back: '10.0.8.11' } })).toBe(true);
    const { skep_gw = '', ...others } = container.addresses;
    containers.put(container);
    expect(containers.put({ ...container, addresses: { ...others, skep_gw } })).toBe(false);
  });

  it('stops waiting for a container that has ended or was removed', async () => {
    const containers = new LocalContainers(new HandClock());
    containers.put(container);
    const settled = containers.whenSettled('task1', signal);
    containers.noteEnded(container);
    await settled;
    expect(containers.running()).toEqual([]);
    expect(containers.remove('task1')).toEqual(container);
    await containers.whenSettled('task1', signal);
  });

  it('rejects when the wait is aborted', async () => {
    const containers = new LocalContainers(new HandClock());
    containers.put(container);
    const giveUp = new AbortController();
    const settled = containers.whenSettled('task1', giveUp.signal);
    giveUp.abort();
    await expect(settled).rejects.toThrow();
  });
});

it('leaves out the containers of a Swarm on the same engine', async () => {
  const task = (id: string, more: object) => ({
    id,
    pid: 1,
    status: 'running',
    addresses: { overlay: '10.0.0.2' },
    labels: { 'com.docker.swarm.task.id': id, 'com.docker.swarm.node.id': 'n1', ...more },
  });
  const engine = { listContainers: async () => [task('swarm', {}), task('skep', { 'com.skep.node.id': 'n1' })] };
  const found = await findRunningTasks(engine, { networkNamespace: async () => 'net' }, new AbortController().signal);
  expect(found.map(({ taskId }) => taskId)).toEqual(['skep']);
});
