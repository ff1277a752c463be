import { aCluster, aNode, anId } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../testing/captured-terminal.ts';
import { FakeManager } from '../testing/fake-manager.ts';

let manager: FakeManager;
const run = (line: string, input = '') =>
  runCommandLine(line.split(' '), { input, environment: { SKEP_HOST: manager.address } });

beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

describe('a worker node', () => {
  const advice = 'This node is a worker, not a manager. Run the command on a manager, such as 10.0.0.1,';

  beforeEach(() => {
    const status = { process: 'worker', nodeId: anId('w'), clusterId: anId('c'), version: '9.9.9' };
    manager.localNode = {
      getLocalStatus: async () => ({ ...status, role: 'worker', managerAddress: '10.0.0.1:2377' }),
    };
  });

  it('names a manager when it has no manager socket, and still answers info', async () => {
    await manager.listenAsWorker();
    await manager.removeSockets();
    expect(await run('node ls')).toMatchObject({ code: 4, err: expect.stringContaining(advice) as unknown });
    expect((await run('info')).out).toMatch(/Role: +worker\n.*\nManager address: +10\.0\.0\.1:2377/);
  });

  it('names a manager when its own socket refuses the call', async () => {
    expect(await run('network ls')).toMatchObject({ code: 1, err: expect.stringContaining(advice) as unknown });
  });
});

describe('a join of which one half fails', () => {
  const joined = { nodeId: anId('m'), clusterId: anId('c'), role: 'manager', warnings: [] } as const;

  it.each(['join --token SWMTKN-1-x 10.0.0.1', 'init'])('ends "%s" with 1 when the worker fails', async (line) => {
    await manager.listenAsWorker();
    manager.localNode = {
      join: async ({ token }) => {
        if (token === '') throw new RpcError('invalid-argument', 'No identity found.');
        return joined;
      },
    };
    const { code, err } = await run(line);
    expect(code).toBe(1);
    expect(err).toMatch(/did not join: No identity found\.\nThis node is in the cluster, but cannot run tasks/);
  });

  it('ends with 1 when the manager process does not start', async () => {
    manager.localNode = {
      join: async () => ({ ...joined, warnings: ['No unit.'], managerFailed: true }),
    };
    const { code, err } = await run('join --token SWMTKN-1-x 10.0.0.1');
    expect(code).toBe(1);
    expect(err).toContain('does not act as a manager');
  });
});

describe("Docker's forms of commands", () => {
  it('swarm init and swarm join-token', async () => {
    expect((await run('swarm init --advertise-addr 10.0.0.1')).out).toContain('first manager of a new cluster');
    expect((await run('swarm join-token -q worker')).out).toBe('SWMTKN-1-worker\n');
  });

  it('info', async () => {
    const addressPools = { subnetsFree: 1, subnets: 1, obstacles: [], warnings: [] };
    manager.operations = { getCluster: async () => ({ cluster: aCluster(), addressPools }) };
    expect(JSON.parse((await run('info --format json')).out)).toMatchObject({
      node: { nodeId: anId('manager1') },
      cluster: { id: aCluster().id, managerStatus: { role: 'leader' } },
    });
  });

  it('service update --rollback', async () => {
    await run('service create -d --name web nginx');
    const asked: unknown[] = [];
    manager.operations = {
      rollBackService: async (request) => {
        asked.push(request);
        return { service: manager.service('web') };
      },
    };
    expect((await run(`service update -d -H ${manager.address} --rollback web`)).code).toBe(0);
    expect((await run('service update --rollback --image nginx:2 web')).code).toBe(2);
    expect(asked).toEqual([{ reference: 'web' }]);
  });

  it('node update --role', async () => {
    const calls: string[] = [];
    const record =
      (verb: string) =>
      async ({ reference }: { reference: string }) => {
        calls.push(`${verb} ${reference}`);
        return { node: aNode() };
      };
    manager.operations = { promoteNode: record('promote'), demoteNode: record('demote') };
    for (const role of ['manager', 'worker', 'boss']) await run(`node update --role ${role} node-1`);
    expect(calls).toEqual([`promote ${anId('worker1')}`, `demote ${anId('worker1')}`]);
  });
});
