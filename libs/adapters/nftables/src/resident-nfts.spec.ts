import { readlinkSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ResidentNfts } from './resident-nfts.ts';

const started = vi.hoisted(() => []);
vi.mock('./resident-nft.ts', () => ({
  ResidentNft: class {
    pid = process.pid;
    isOver = false;
    constructor() {
      started.push(this);
    }
    handshake = async () => true;
    run = async () => ({ code: 0, stdout: '', stderr: '' });
    close() {
      this.isOver = true;
    }
  },
}));

it('keeps a resident for 30 s after a change, and none for listings', { tags: 'linux' }, async () => {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const where = { kind: 'process', pid: process.pid, namespace: readlinkSync('/proc/self/ns/net') };
  const residents = new ResidentNfts(1_000, {});
  const isListedAfter = async (durationMs) => {
    await vi.advanceTimersByTimeAsync(durationMs);
    return (await residents.run(where, 'list', true)) !== undefined;
  };
  await residents.run(where, 'add', false);
  expect(await isListedAfter(20_000)).toBe(true);
  await residents.run(where, 'add', false);
  expect([await isListedAfter(20_000), await isListedAfter(10_000)]).toEqual([true, false]);
  expect(started.map(({ isOver }) => isOver)).toEqual([true]);
  expect(await residents.run(where, 'add', false)).toMatchObject({ code: 0 });
});
