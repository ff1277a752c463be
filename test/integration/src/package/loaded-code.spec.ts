// What the released programs load, and swarmctl's snapshot and code cache. Benchmarks measure what that is worth.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { CURRENT_RELEASE, EngineClient, eventually, LabCluster, mustRunCommand } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { modulesRun } from './loaded-code.ts';

const scratch = mkdtempSync(`${tmpdir()}/skep-loaded-`);
const newDirectory = () => mkdtempSync(`${scratch}/`);
const firstRun = newDirectory();
let cluster: LabCluster;

beforeAll(async () => {
  const environment = { NODE_V8_COVERAGE: firstRun };
  cluster = await LabCluster.create({ name: 'loaded-code', managerCount: 1, workerCount: 1, environment });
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

  const PACKAGES = ['commander', 'croner', 'ipaddr.js', 'pbf'];

  it('loads neither gRPC nor any cluster command for its help', async () => {
    expect(await loadedBy(['--help'])).toEqual({
      packages: ['commander', 'croner', 'ipaddr.js'],
      commands: ['completion', 'version'],
    });
  });

  it('loads one command and no gRPC to list services', async () => {
    expect(await loadedBy(['service', 'ls'])).toEqual({
      packages: PACKAGES,
      commands: ['completion', 'service/service', 'service/service-ls', 'version'],
    });
  });

  it('loads no more packages to create a service', async () => {
    const { packages } = await loadedBy(['service', 'create', '--detach', '--replicas', '0', 'app:1']);
    expect(packages).toEqual(PACKAGES);
  });

  it('starts from its snapshot, wherever the release is', async () => {
    const release = newDirectory();
    await mustRunCommand(['cp', '-R', `${CURRENT_RELEASE}/bin`, release]);
    writeFileSync(`${release}/package.json`, '{ "version": "9.9.9" }');
    expect(await mustRunCommand([`${release}/bin/swarmctl`, '--version'])).toBe('9.9.9\n');
  });

  it('rewrites its code cache only for a new command, or when the cache is damaged', async () => {
    const XDG_CACHE_HOME = newDirectory();
    const SKEP_HOST = `unix://${cluster.node('m1').socketPath}`;
    const withoutSnapshot = [`${CURRENT_RELEASE}/bin/node`, `${CURRENT_RELEASE}/programs/swarmctl/main.cjs`];
    const file = () => `${XDG_CACHE_HOME}/skep/${readdirSync(`${XDG_CACHE_HOME}/skep`).join()}`;
    const run = async (...args: string[]) => ({
      output: await mustRunCommand([...withoutSnapshot, ...args], { env: { XDG_CACHE_HOME, SKEP_HOST } }),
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

describe('the manager and the worker', () => {
  const OPTIONAL_PARTS = {
    nest: /node_modules\/(@nestjs|fastify)\//,
    dockerApi: /manager\/dist\/api\/docker\/routes\.js/,
    dashboard: /manager\/dist\/api\/dashboard\/dashboard-edge\.js|node_modules\/ws\//,
    redis: /node_modules\/ioredis\//,
  };

  function optionalPartsIn(coverageDirectory: string) {
    const modules = modulesRun(coverageDirectory);
    return Object.entries(OPTIONAL_PARTS).flatMap(([part, files]) =>
      modules.some((file) => files.test(file)) ? part : [],
    );
  }

  it('load Nest, the Docker API, the dashboard and Redis only when they are used', async () => {
    const manager = cluster.node('m1');
    await Promise.all([manager.stop(), cluster.node('w1').stop()]);
    expect(modulesRun(firstRun)).toEqual(
      expect.arrayContaining(['services/manager/dist/main.js', 'services/worker/dist/process/run-worker.js']),
    );
    expect(optionalPartsIn(firstRun)).toEqual([]);
    expect(modulesRun(firstRun).filter((file) => /adapters\/acme\/|node_modules\/undici\//.test(file))).toEqual([]);

    const secondRun = newDirectory();
    await manager.start({ NODE_V8_COVERAGE: secondRun });
    const link = await eventually(() => cluster.mustSwarmctl(['dashboard']), { timeoutMs: 30_000, what: 'a link' });
    await new EngineClient(manager.dockerApiSocketPath).ping(60_000);
    await manager.host.exec(['curl', '--insecure', '--noproxy', '*', /https:\S+/.exec(link)?.[0] ?? '']);
    // Nothing listens there, but the manager needs the client to find that out.
    await cluster.swarmctl(['cluster', 'update', '--archive', `redis://${manager.host.address}:6379`]);
    await manager.stop();
    expect(optionalPartsIn(secondRun)).toEqual(Object.keys(OPTIONAL_PARTS));
  });
});
