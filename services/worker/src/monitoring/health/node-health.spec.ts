import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { Logger } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { isFull, tryWriting, watchSpace } from './disk-faults.ts';
import { NodeHealth, type NodeHealthDependencies } from './node-health.ts';

const MIB = 2 ** 20;

async function begin(parts: Partial<NodeHealthDependencies>) {
  const clock = new VirtualClock();
  const [error, onChange] = [vi.fn(), vi.fn()];
  const logger: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error, child: () => logger };
  const validity = { fromMs: clock.wallTimeMs(), untilMs: clock.wallTimeMs() + 60_000 };
  const usual = {
    checks: [],
    certificate: () => validity,
    renewalRefusal: () => undefined,
    networkFaults: () => [],
    blockingNetworkFaults: () => [],
  };
  const health = new NodeHealth({ ...usual, onChange, clock, logger, ...parts });
  const stop = new AbortController();
  const running = health.run(stop.signal);
  onTestFinished(async () => {
    stop.abort();
    await running;
  });
  await clock.settle();
  return { health, clock, error, onChange };
}

describe('the health of a node', () => {
  it('passes on why the managers refuse a certificate that has not expired', async () => {
    const { health } = await begin({ renewalRefusal: () => 'It was issued by a retired root.' });
    expect(health.faults).toMatchObject([{ kind: 'certificate refused', message: 'It was issued by a retired root.' }]);
  });

  it('names an expired certificate, and logs it once', async () => {
    const { health, clock, error } = await begin({});
    expect(health.faults).toEqual([]);
    for (let step = 0; step < 20; step += 1) await clock.advance(5_000);
    const message: unknown = expect.stringMatching(/certificate expired at .*swarmctl leave/);
    expect(health.faults).toEqual([{ kind: 'certificate expired', message, blocksTasks: false }]);
    expect(error.mock.calls).toEqual([['node-fault', { kind: 'certificate expired', error: message }]]);
  });

  it('has a full disk block tasks until there is room, also while the disk cannot be read', async () => {
    const read = vi.fn().mockResolvedValue({ availableBytes: 0, totalBytes: 10_000 * MIB });
    const { health, clock, onChange } = await begin({ checks: [watchSpace('images', read)] });
    read.mockRejectedValue(new Error('the engine is away'));
    await clock.advance(5_000);
    expect(health.faults).toMatchObject([{ kind: 'disk full', blocksTasks: true }]);
    read.mockResolvedValue({ availableBytes: 5_000 * MIB, totalBytes: 10_000 * MIB });
    await clock.advance(5_000);
    expect([health.faults, onChange.mock.calls.length]).toEqual([[], 2]);
  });

  it('warns of a disk that is filling without blocking tasks, until there is clearly more room', async () => {
    const read = vi.fn().mockResolvedValue({ availableBytes: 900 * MIB, totalBytes: 10_000 * MIB });
    const { health, clock } = await begin({ checks: [watchSpace('images', read)] });
    read.mockResolvedValue({ availableBytes: 1_100 * MIB, totalBytes: 10_000 * MIB });
    await clock.advance(5_000);
    expect(health.faults).toMatchObject([{ kind: 'disk filling', blocksTasks: false }]);
    read.mockResolvedValue({ availableBytes: 1_300 * MIB, totalBytes: 10_000 * MIB });
    await clock.advance(5_000);
    expect(health.faults).toEqual([]);
  });

  it('has only the network faults that stop all tasks block them, and never leaves these out', async () => {
    const networkFaults = () => [...Array.from({ length: 20 }, (_, index) => `network ${index}`), 'no isolation'];
    const { health } = await begin({ networkFaults, blockingNetworkFaults: () => ['no isolation'] });
    expect(health.faults.filter(({ blocksTasks }) => blocksTasks)).toEqual([
      { kind: 'network fault', message: 'no isolation', blocksTasks: true },
    ]);
  });

  it('bounds what it tells the managers', async () => {
    const networkFaults = () => Array.from({ length: 50 }, (_, index) => `${index}\n${'x'.repeat(5_000)}`);
    const { health } = await begin({ networkFaults });
    expect(health.faults.map(({ message }) => message.length)).toEqual(Array(10).fill(600));
  });
});

describe('a disk', () => {
  it.each([
    [63, 100_000, false, true],
    [65, 100_000, false, false],
    [65, 100_000, true, true],
    [2, 100, false, false],
  ])('with %d of %d MiB left, full before: %s, is full: %s', (available, total, wasFull, expected) => {
    expect(isFull({ availableBytes: available * MIB, totalBytes: total * MIB }, wasFull)).toBe(expected);
  });

  it('is faulty when nothing can be written to it', async () => {
    const directory = await mkdtemp(`${tmpdir()}/skep-health-`);
    expect([await tryWriting(directory), await readdir(directory)]).toEqual([undefined, []]);
    await rm(directory, { recursive: true });
    expect(await tryWriting(directory)).toMatchObject({ kind: 'disk fault', blocksTasks: true });
  });
});
