import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type ClusterNode, eventually, type LocalApi } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-life', { managers: 1, workers: 2, liveRestore: true });

const inTime = <T>(what: string, look: () => Promise<T>): Promise<T> =>
  eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });

const must = (on: LocalApi, ...args: string[]) => fixture.cluster.mustSwarmctl(args, on);

/** Names of the nodes that manage, as one manager has it. */
async function managersBy(on: LocalApi): Promise<string[]> {
  const nodes = await fixture.nodes(on);
  return nodes
    .flatMap(({ manager, description }) => (manager === undefined ? [] : (description?.hostname ?? '')))
    .sort();
}

function roleOf(node: ClusterNode): string {
  return (JSON.parse(readFileSync(`${node.stateDirectory}/node.json`, 'utf8')) as { role: string }).role;
}

describe('a promoted worker', () => {
  it('starts its manager, serves the API and can promote others; demoted, it is a worker again', async () => {
    const [m1, w1, w2] = ['m1', 'w1', 'w2'].map((name) => fixture.cluster.node(name)) as [
      ClusterNode,
      ClusterNode,
      ClusterNode,
    ];
    await must(m1, 'node', 'promote', 'w1');
    await inTime('w1 serves', async () => expect(await managersBy(w1.promoted)).toEqual(['m1', 'w1']));
    await must(w1.promoted, 'node', 'promote', 'w2');
    await inTime('w2 serves', async () => expect(await managersBy(w2.promoted)).toEqual(['m1', 'w1', 'w2']));
    expect(readdirSync(`${w1.stateDirectory}/raft`)).toContain('member.json');

    const pid = readFileSync(`${w1.host.directory}/manager.pid`, 'utf8').trim();
    expect(existsSync(`/proc/${pid}/exe`)).toBe(true);
    // A worker that is away when the order comes hears of it later.
    await w1.kill();
    await must(w2.promoted, 'node', 'demote', 'w1');
    await w1.start();
    await inTime('the manager process of w1 is gone, and its log', async () => {
      expect(existsSync(`/proc/${pid}/exe`)).toBe(false);
      expect(readdirSync(`${w1.stateDirectory}/raft`)).toEqual([]);
      expect(roleOf(w1)).toBe('worker');
    });
    expect(await managersBy(w2.promoted)).toEqual(['m1', 'w2']);
    await must(m1, 'node', 'promote', 'w1');
    await inTime('w1 serves again', async () => expect(await managersBy(w1.promoted)).toEqual(['m1', 'w1', 'w2']));

    // The second time, the worker hears of neither change, and the manager must join again by itself.
    for (const isWorkerAway of [false, true]) {
      if (isWorkerAway) await w1.kill();
      for (const verb of ['demote', 'promote']) await must(m1, 'node', verb, 'w1');
      await inTime('w1 is back', async () => expect(await managersBy(w1.promoted)).toEqual(['m1', 'w1', 'w2']));
    }
    await w1.start();
    for (const name of ['w1', 'w2']) await must(m1, 'node', 'demote', name);
    await inTime('both are workers', async () => expect([roleOf(w1), roleOf(w2)]).toEqual(['worker', 'worker']));
  });
});

describe('a node whose engine is away', () => {
  it('keeps what runs, through a restart of its worker too, and has replaced elsewhere what does not', async () => {
    const worker = fixture.cluster.node('w1');
    const { host } = worker;
    // However long the worker takes to come back: here it is about its engine.
    const patience = ['--restart-delay', '0s', '--on-node-down', 'replace-after 5m'];
    const create = ['service', 'create', '--detach', '--name', 'kept', '--replicas', '4', ...patience];
    await fixture.cluster.mustSwarmctl([...create, 'skep/web:1']);
    const before = await fixture.running('kept', 4);
    const { id } = (await fixture.nodes()).find(({ description }) => description?.hostname === 'w1') ?? { id: '' };
    const [first, second] = before.filter(({ nodeId }) => nodeId === id);
    if (first === undefined || second === undefined) throw new Error('the service is not spread');
    const container = await host.engine.inspect(containerOf(first));

    await host.stopEngine();
    await worker.kill();
    await worker.start();
    process.kill(second.status.container?.pid ?? 0, 'SIGKILL');
    const successor = await inTime('a successor', async () => {
      const found = (await fixture.running('kept', 4)).find((task) => before.every((old) => old.id !== task.id));
      if (found === undefined) throw new Error('none yet');
      return found;
    });
    expect((await fixture.workerOf(successor)).name).toBe('w2');
    const ended = (await fixture.tasks('kept')).find((task) => task.id === second.id);
    expect(ended?.status.error).toBe('task: its process exited while the container engine was unavailable');

    await host.startEngine();
    await inTime('the node has its engine again', async () => {
      const node = (await fixture.nodes()).find((each) => each.id === id);
      expect(node?.description?.engine.problem).toBeUndefined();
    });
    expect((await fixture.running('kept', 4)).map((task) => task.id)).toContain(first.id);
    const { State } = await host.engine.inspect(containerOf(first));
    expect(State).toMatchObject({ Running: true, Pid: container.State.Pid, StartedAt: container.State.StartedAt });
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'kept']);
    await inTime('it obeys again', async () =>
      expect((await host.engine.request('GET', `/containers/${containerOf(first)}/json`)).status).toBe(404),
    );
  });

  it('completes a job that finished meanwhile, unless the engine has lost its exit code', async () => {
    const { host } = fixture.cluster.node('w2');
    const flags =
      '--detach --name report --mode replicated-job --restart-condition none --constraint node.hostname==w2';
    const script = 'until [ -e /done ]; do sleep 0.1; done';
    await fixture.cluster.mustSwarmctl(['service', 'create', ...flags.split(' '), 'skep/web:1', 'sh', '-c', script]);
    const pid = await inTime('it runs', async () => {
      const [task] = await fixture.tasks('report');
      expect(task.status.state).toBe('running');
      return task.status.container.pid;
    });

    await host.stopEngine();
    writeFileSync(`/proc/${pid}/root/done`, '');
    await inTime('its process ends', async () => expect(existsSync(`/proc/${pid}`)).toBe(false));
    await host.startEngine();
    const ended = await inTime('its end is reported', async () => {
      const [task] = await fixture.tasks('report');
      expect(task.status.state).not.toBe('running');
      return task;
    });
    // The lab restarts containerd with the engine, and newer ones then lose the exit code.
    const { State } = await host.engine.inspect(containerOf(ended));
    const lost = { state: 'failed', error: expect.stringContaining('while its engine was unavailable') };
    expect(ended.status).toMatchObject(State.ExitCode === 255 ? lost : { state: 'complete', error: '' });
  });
});
