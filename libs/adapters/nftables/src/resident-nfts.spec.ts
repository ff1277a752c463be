import { mkdtempSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ResidentNft } from './resident-nft.ts';
import { ResidentNfts } from './resident-nfts.ts';

it('keeps a resident for 30 s after a change, and none for listings', { tags: 'linux' }, async () => {
  const directory = mkdtempSync(`${tmpdir()}/skep-residents-`);
  writeFileSync(`${directory}/nsenter`, '#!/bin/sh\nexec /bin/cat', { mode: 0o755 });
  vi.stubEnv('PATH', directory);
  const handshake = vi.spyOn(ResidentNft.prototype, 'handshake').mockResolvedValue(true);
  vi.spyOn(ResidentNft.prototype, 'run').mockResolvedValue({ code: 0, stdout: '', stderr: '' });
  vi.useFakeTimers();
  onTestFinished(() => {
    vi.useRealTimers().unstubAllEnvs().restoreAllMocks();
    rmSync(directory, { recursive: true });
  });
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
  expect(handshake.mock.contexts.map(({ isOver }) => isOver)).toEqual([true]);
  expect(await residents.run(where, 'add', false)).toMatchObject({ code: 0 });
  residents.keep(new Set());
});
