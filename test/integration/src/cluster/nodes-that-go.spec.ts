import { type ClusterNode, type ContainerInspection, eventually } from '@skep/testing';
import type { Task } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoLostRequest } from '../losses.ts';

const fixture = clusterForFile('it-nodes', { managers: 1, workers: 2 });

async function create(name: string, ...flags: string[]): Promise<void> {
  const args = ['service', 'create', '--detach', '--no-resolve-image', '--name', name, ...flags, 'skep/web:1'];
  await fixture.cluster.mustSwarmctl(args);
}

async function inTime<T>(what: string, look: () => Promise<T>): Promise<T> {
  return eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });
}

/** The container of a task, as the engine on its machine has it, whether or not managers can hear from there. */
async function containerAt(worker: ClusterNode, task: Task): Promise<ContainerInspection> {
  return worker.host.engine.inspect(containerOf(task));
}

async function onlyTask(service: string): Promise<Task> {
  const [task] = await fixture.running(service, 1);
  if (task === undefined) throw new Error(`no task of ${service}`);
  return task;
}

describe('a worker that is cut off from its managers', () => {
  it('stops what may not run twice before it is started elsewhere, and keeps what waits for it', async () => {
    await fixture.cluster.mustSwarmctl(['cluster', 'update', '--node-down-grace', '2s']);
    await fixture.cluster.mustSwarmctl(['node', 'update', '--availability', 'pause', 'w2']);
    await create('single', '--fence-after', '5s', '--stop-grace-period', '1s');
    await create('kept', '--on-node-down', 'never');
    const single = await onlyTask('single');
    const kept = await onlyTask('kept');
    const worker = fixture.cluster.node('w1');
    expect([await fixture.workerOf(single), await fixture.workerOf(kept)]).toEqual([worker, worker]);
    await fixture.cluster.mustSwarmctl(['node', 'update', '--availability', 'active', 'w2']);

    await fixture.cluster.lab.partition('w1');
    const successor = await inTime('a successor', async () => {
      const task = (await fixture.runningTasks('single')).find(({ id }) => id !== single.id);
      if (task === undefined) throw new Error('none runs yet');
      return task;
    });
    expect(await fixture.workerOf(successor)).toBe(fixture.cluster.node('w2'));
    const old = await containerAt(worker, single);
    const young = await containerAt(fixture.cluster.node('w2'), successor);
    expect(old.State.Running).toBe(false);
    // Both machines have the same clock here.
    expect(Date.parse(old.State.FinishedAt)).toBeLessThan(Date.parse(young.State.StartedAt));
    expect((await containerAt(worker, kept)).State.Running).toBe(true);

    await fixture.cluster.lab.heal('w1');
    await inTime('the reason', async () => {
      const told = (await fixture.tasks('single')).find(({ id }) => id === single.id);
      expect(told?.status).toMatchObject({
        state: 'shutdown',
        message: 'stopped by its node, which was partitioned from all managers for longer than its limit of 5 s',
      });
    });
    expect((await onlyTask('kept')).id).toBe(kept.id);
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'single', 'kept']);
  });
});

describe('a node that stalls', () => {
  const PORT = 8080;
  const SERVICES = ['site', 'db', 'agent'];

  async function runningOn(worker: ClusterNode): Promise<string[]> {
    const containers = await worker.host.engine.list([]);
    return containers.flatMap(({ Id, State }) => (State === 'running' ? Id : [])).sort();
  }

  it('keeps its containers and serves on if its worker or link stalls, and is named after three stalls', async () => {
    const { cluster } = fixture;
    const [stalling, other] = [cluster.node('w1'), cluster.node('w2')];
    await cluster.mustSwarmctl(['cluster', 'update', '--node-down-grace', '2s']);
    await cluster.mustSwarmctl(['node', 'update', '--availability', 'pause', 'w2']);
    // A replacement starts on the other node, but never becomes healthy there.
    const health = ['--health-cmd', 'test "$NODE" = w1', '--health-interval', '500ms', '--health-start-period', '10m'];
    const quickStop = ['--stop-grace-period', '1s'];
    await create('site', '--publish', `${PORT}:80`, '--env', 'NODE={{.Node.Hostname}}', ...health, ...quickStop);
    await create('db', '--mount', 'src=rows,dst=/rows', ...quickStop);
    await create('agent', '--mode', 'global', '--constraint', 'node.hostname==w1', ...quickStop);
    const before = await Promise.all(SERVICES.map(async (name) => containerOf(await onlyTask(name))));
    await cluster.mustSwarmctl(['node', 'update', '--availability', 'active', 'w2']);

    const stall = async (begin: () => unknown, end: () => unknown): Promise<void> => {
      await begin();
      try {
        await inTime('a replacement that does not serve', async () => {
          const starting = (await fixture.tasks('site')).filter(({ status }) => status.state === 'starting');
          expect(starting).toHaveLength(1);
        });
        expect(await cluster.mustSwarmctl(['service', 'ls'])).toMatch(/ db .* 0\/1 /);
      } finally {
        await end();
      }
      await inTime('the replacements are gone', async () => {
        for (const name of SERVICES) expect(await fixture.tasks(name)).toHaveLength(1);
        for (const name of SERVICES) expect(await fixture.runningTasks(name)).toHaveLength(1);
        expect(await runningOn(other)).toEqual([]);
      });
      expect(await runningOn(stalling)).toEqual(before.toSorted());
    };
    const stallWorker = () =>
      stall(
        () => stalling.process.signal('SIGSTOP'),
        () => stalling.process.signal('SIGCONT'),
      );

    const probe = cluster.client.probe();
    const url = `http://${other.host.address}:${PORT}/health`;
    await inTime('the site answers', () => probe.get(url));
    const load = await probe.startLoad(url, { concurrency: 2, intervalMs: 40 });
    await stallWorker();
    await stallWorker();
    expectNoLostRequest(await load.stop({ atLeast: 20 }));

    await stall(
      () => cluster.lab.partition('w1'),
      () => cluster.lab.heal('w1'),
    );
    await probe.get(url);
    expect((await cluster.swarmctl(['status'])).stdout).toContain('Node w1 keeps stalling');
    await cluster.mustSwarmctl(['service', 'rm', ...SERVICES]);
  });
});

describe('a node that is emptied and comes again', () => {
  it('loses its tasks one by one while all are served, and gets its share back when that is asked for', async () => {
    const flags = ['--replicas', '4', '--update-order', 'start-first', '--max-unavailable', '0'];
    await create('web', ...flags, '--stop-grace-period', '1s');
    const before = await fixture.running('web', 4);
    const swarmctl = (...args: string[]) => fixture.cluster.mustSwarmctl(args);
    await swarmctl('node', 'update', '--availability', 'drain', '--drain-deadline', '10m', 'w1');
    await inTime('all on the other node', async () => {
      const running = await fixture.runningTasks('web');
      expect(running.length).toBeGreaterThanOrEqual(4);
      for (const task of running) expect(await fixture.workerOf(task)).toBe(fixture.cluster.node('w2'));
      // What was there stays.
      const stayed = before.filter(({ nodeId }) => nodeId === running[0]?.nodeId).map(({ id }) => id);
      expect(running.map(({ id }) => id)).toEqual(expect.arrayContaining(stayed));
    });
    await swarmctl('node', 'update', '--availability', 'active', 'w1');
    const plan = await fixture.cluster.swarmctl(['plan', '--rebalance']);
    expect(plan).toMatchObject({ code: 1, stdout: expect.stringMatching(/2 moved \(index/) as unknown });
    await swarmctl('cluster', 'rebalance', '--yes');
    await inTime('two on each node', async () => {
      const running = await fixture.running('web', 4);
      const names = await Promise.all(running.map(async (task) => (await fixture.workerOf(task)).name));
      expect(names.sort()).toEqual(['w1', 'w1', 'w2', 'w2']);
    });
    expect(await fixture.cluster.swarmctl(['plan', '--rebalance'])).toMatchObject({ code: 0 });
  });
});
