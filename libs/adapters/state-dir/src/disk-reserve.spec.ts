import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DiskReserve } from './disk-reserve.ts';
import { StateDirectory } from './state-directory.ts';

const MIB = 2 ** 20;
let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(`${tmpdir()}/skep-reserve-`);
});
afterEach(() => rm(folder, { recursive: true }));

const aReserve = (availableMib, totalMib) =>
  new DiskReserve(folder, async () => ({ availableBytes: availableMib * MIB, totalBytes: totalMib * MIB }));

it.each([
  [5_000, 10_000, 8],
  [260, 10_000, 0],
  [60, 64, 2],
])('with %i of %i MiB free, the reserve grows to %i pieces', async (availableMib, totalMib, count) => {
  for (let turn = 0; turn < 10; turn += 1) await aReserve(availableMib, totalMib).grow();
  expect(await readdir(folder)).toHaveLength(count);
});

it('is released a piece at a time, and not while the disk takes writes', async () => {
  const reserve = aReserve(60, 64);
  await reserve.grow();
  await reserve.grow();
  expect(await reserve.releaseIfFull()).toBe(false);
  expect([await reserve.release(), await reserve.release(), await reserve.release()]).toEqual([true, true, false]);
});

it.each(['removeLog', 'leaveCluster'])('goes with the log, in %s', async (method) => {
  const state = await StateDirectory.open(folder);
  for (const name of ['reserve', 'raft/log']) await mkdir(`${folder}/${name}`);
  expect(state.describeUnusedState()).toBeUndefined();
  await writeFile(`${folder}/certificates/node.key`, '');
  expect(() => state.refuseUnusedState()).toThrow('node.json is missing');
  await state[method]();
  expect(await readdir(folder)).not.toContain('reserve');
  expect(state.describeUnusedState()).toBeUndefined();
});
