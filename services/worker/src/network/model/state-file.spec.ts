import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type SavedNetworkState, StateFile } from './state-file.ts';

let directory: string;
const saved: SavedNetworkState = {
  format: 1,
  state: { version: 3, vxlanPort: 7789, meshIndex: 1, peers: [], networks: [], ports: [] },
  tasks: [{ taskId: 'task1', nameservers: ['9.9.9.9'] }],
};

beforeEach(async () => {
  directory = await mkdtemp(`${tmpdir()}/skep-network-state-`);
});

afterEach(async () => {
  await rm(directory, { recursive: true });
});

describe('StateFile', () => {
  it('loads what was last saved, and leaves no temporary file', async () => {
    const file = new StateFile(`${directory}/worker/network-state.json`);
    expect(await file.load()).toBeUndefined();
    await file.save(saved);
    await file.save({ ...saved, tasks: [] });
    expect(await file.load()).toEqual({ ...saved, tasks: [] });
    expect(await readdir(`${directory}/worker`)).toEqual(['network-state.json']);
  });

  it.each(['{"format":1,', '{"format":2}'])('is treated as absent when it holds %s', async (text) => {
    await writeFile(`${directory}/state.json`, text);
    expect(await new StateFile(`${directory}/state.json`).load()).toBeUndefined();
  });
});
