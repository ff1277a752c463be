import { RpcChannel } from '@skep/adapter-grpc';
import type { LocalNodeMethods } from '@skep/contracts';
import { type ClusterNode, eventually, LabCluster, needsPrograms } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER, DockerPool } from '../docker-pool.ts';

describe('docker swarm init, join and leave', needsPrograms({ docker: DOCKER }), () => {
  const pool = new DockerPool();
  const docker = (on: ClusterNode, words: string) => pool.docker(words.split(' '), { on });
  const state = async (on: ClusterNode) => (await docker(on, 'info --format {{.Swarm.LocalNodeState}}')).stdout.trim();
  let first: ClusterNode;
  let second: ClusterNode;

  async function askWorker<T>(node: ClusterNode, ask: (worker: ReturnType<typeof clientOf>) => Promise<T>) {
    const channel = new RpcChannel({ address: `unix://${node.socketPath}` });
    return await ask(clientOf(channel)).finally(() => channel.close());
  }

  function nodesBecome(expected: string[]) {
    const format = '{{.Hostname}}={{.Status}}/{{.Availability}}';
    return eventually(
      async () => {
        const { stdout } = await docker(first, `node ls --format ${format}`);
        expect(stdout.trim().split('\n').sort()).toEqual(expected);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: `the nodes are ${expected.join(', ')}` },
    );
  }

  beforeAll(async () => {
    pool.cluster = await LabCluster.create({
      name: 'dockerjoin',
      managerCount: 1,
      workerCount: 0,
      spareWorkerCount: 2,
    });
    [first, second] = [pool.cluster.node('w1'), pool.cluster.node('w2')];
    for (const node of [first, second])
      await askWorker(node, (worker) => worker.startManager({}, { deadlineMs: 60_000 }));
  });
  afterAll(() => pool.maybeCluster?.destroy());

  it('answers outside a cluster', async () => {
    expect(await state(first)).toBe('inactive');
    expect(await docker(first, 'version')).toMatchObject({ code: 0 });
    expect((await docker(first, 'service ls')).stderr).toContain('This node is not a swarm manager');
    expect((await docker(first, 'swarm leave')).stderr).toContain('This node is not part of a swarm');
  });

  it('creates no cluster when a setting is refused', async () => {
    for (const flag of ['--data-path-port 4789', '--dispatcher-heartbeat 1ms']) {
      expect(await docker(first, `swarm init ${flag}`)).toMatchObject({ code: 1 });
    }
    expect(await state(first)).toBe('inactive');
  });

  it('creates a cluster that includes the worker beside the manager', async () => {
    const flags = `--advertise-addr ${first.host.address} --availability pause --task-history-limit 2`;
    expect(await docker(first, `swarm init ${flags}`)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`${first.host.address}:2377`),
    });
    await nodesBecome(['w1=Ready/Pause']);
    expect((await docker(first, 'info')).stdout).toContain('Task History Retention Limit: 2');
    expect((await docker(first, 'swarm init')).stderr).toContain('This node is already part of a swarm');
  });

  it('joins a worker', async () => {
    const token = (await docker(first, 'swarm join-token --quiet worker')).stdout.trim();
    const join = (given: string) => docker(second, `swarm join --token ${given} ${first.host.address}:2377`);
    expect((await join('SWMTKN-1-wrong')).stderr).toContain('invalid join token');
    expect(await join(token)).toMatchObject({ code: 0, stdout: 'This node joined a swarm as a worker.\n' });
    await nodesBecome(['w1=Ready/Pause', 'w2=Ready/Active']);
  });

  it('makes a manager and its worker leave, but only by force', async () => {
    expect((await docker(first, 'swarm leave')).stderr).toContain('participating as a manager');
    expect(await docker(first, 'swarm leave --force')).toMatchObject({ code: 0 });
    expect(await state(first)).toBe('inactive');
    expect((await askWorker(first, (worker) => worker.getLocalStatus({}, { deadlineMs: 10_000 }))).nodeId).toBe('');
  });

  it('joins another cluster as a manager', async () => {
    const other = pool.cluster.node('m1');
    const token = (await docker(other, 'swarm join-token --quiet manager')).stdout.trim();
    expect(await docker(first, `swarm join --token ${token} ${other.host.address}`)).toMatchObject({
      code: 0,
      stdout: 'This node joined a swarm as a manager.\n',
      stderr: '',
    });
    await eventually(
      async () => expect((await docker(first, 'node inspect w1 -f {{.Status.State}}')).stdout).toBe('ready\n'),
      {
        timeoutMs: SETTLE_TIMEOUT_MS,
        what: 'the worker of w1 has a session',
      },
    );
  });
});

function clientOf(channel: RpcChannel) {
  return channel.client<LocalNodeMethods>('LocalNode');
}
