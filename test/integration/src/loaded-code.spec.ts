// What the released programs load, and swarmctl's code cache. Benchmarks measure what that is worth.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { LabCluster } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { modulesRun } from './loaded-code.ts';

const scratch = mkdtempSync(`${tmpdir()}/skep-loaded-`);
const newDirectory = () => mkdtempSync(`${scratch}/`);
let cluster: LabCluster;

beforeAll(async () => {
  cluster = await LabCluster.create({ name: 'loaded-code', managerCount: 1, workerCount: 1 });
});

afterAll(async () => {
  await cluster?.destroy();
  rmSync(scratch, { recursive: true });
});

describe('swarmctl', () => {
  async function loadedBy(args: readonly string[]) {
    const directory = newDirectory();
    await cluster.mustSwarmctl(args, undefined, { NODE_V8_COVERAGE: directory, NODE_DISABLE_COMPILE_CACHE: '1' });
    const modules = modulesRun(directory);
    const found = (pattern: RegExp) => [...new Set(modules.flatMap((file) => pattern.exec(file)?.[1] ?? []))].sort();
    return { packages: found(/.*node_modules\/((?:@[^/]+\/)?[^/]+)/), commands: found(/\/commands\/(.+)\.js$/) };
  }

  const PACKAGES = ['@grpc/grpc-js', '@js-sdsl/ordered-map', 'commander', 'croner', 'pbf'];

  it('loads neither gRPC nor any cluster command for its help', async () => {
    expect(await loadedBy(['--help'])).toEqual({
      packages: ['commander', 'croner'],
      commands: ['completion', 'version'],
    });
  });

  it('loads one command and the gRPC client to list services', async () => {
    expect(await loadedBy(['service', 'ls'])).toEqual({
      packages: PACKAGES,
      commands: ['completion', 'service/service', 'service/service-ls', 'version'],
    });
  });

  it('loads no more packages to create a service', async () => {
    const { packages } = await loadedBy(['service', 'create', '--detach', '--replicas', '0', 'app:1']);
    expect(packages).toEqual(PACKAGES);
  });

  it('rewrites its code cache only for a new command, or when the cache is damaged', async () => {
    const XDG_CACHE_HOME = newDirectory();
    const file = () => `${XDG_CACHE_HOME}/skep/${readdirSync(`${XDG_CACHE_HOME}/skep`).join()}`;
    const run = async (...args: string[]) => ({
      output: await cluster.mustSwarmctl(args, undefined, { XDG_CACHE_HOME }),
      inode: statSync(file()).ino,
    });
    const first = await run('node', 'ls', '--quiet');
    expect(await run('node', 'ls', '--quiet')).toEqual(first);
    const extended = await run('network', 'ls');
    expect(extended.inode).not.toBe(first.inode);
    expect(await run('node', 'ls', '--quiet')).toEqual({ output: first.output, inode: extended.inode });

    writeFileSync(file(), readFileSync(file()).fill(0, 10_000));
    const repaired = await run('node', 'ls', '--quiet');
    expect(repaired.output).toBe(first.output);
    expect(repaired.inode).not.toBe(extended.inode);
  });
});
