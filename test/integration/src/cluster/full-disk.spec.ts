import { randomBytes } from 'node:crypto';
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { eventually, mustRunCommand } from '@skep/testing';
import { expect, it, onTestFinished } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-full-disk', { managers: 1, workers: 0 });
const until = (what, look) => eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });

it('a manager works on a full disk until its reserve is gone, says so then, and restores the reserve', async () => {
  const { cluster } = fixture;
  const manager = cluster.node('m1');
  const state = manager.stateDirectory;
  await manager.stop();
  cpSync(state, `${state}.copy`, { recursive: true });
  await mustRunCommand(['mount', '-t', 'tmpfs', '-o', 'size=96m', 'small', state]);
  onTestFinished(() => mustRunCommand(['umount', '--lazy', state]));
  cpSync(`${state}.copy`, state, { recursive: true });
  const pieces = () => readdirSync(`${state}/reserve`).length;
  const fill = () => {
    expect(() => writeFileSync(`${state}/filler`, Buffer.alloc(96 * 2 ** 20), { flag: 'a' })).toThrow('ENOSPC');
  };
  writeFileSync(`${state}.config`, randomBytes(900_000));
  let storedCount = 0;
  const store = async () => {
    const { code } = await cluster.swarmctl(['config', 'create', `c${storedCount}`, `${state}.config`], manager);
    if (code === 0) storedCount += 1;
    return code === 0;
  };
  // Each start adds a piece at once.
  await manager.start();
  await until('two pieces', async () => expect(pieces()).toBeGreaterThan(1));
  await manager.stop();

  fill();
  await manager.start();
  await until('it takes a change', async () => expect(await store()).toBe(true));
  do fill();
  while (await store());
  expect(pieces()).toBe(0);
  await until('status names the disk', async () =>
    expect((await cluster.swarmctl(['status'], manager)).stderr).toContain('Its disk is full'),
  );

  rmSync(`${state}/filler`);
  await manager.kill();
  await manager.start();
  await until('it has all changes, and a reserve', async () => {
    expect((await cluster.mustSwarmctl(['config', 'ls', '-q'], manager)).trim().split('\n')).toHaveLength(storedCount);
    expect(pieces()).toBeGreaterThan(0);
  });
});
