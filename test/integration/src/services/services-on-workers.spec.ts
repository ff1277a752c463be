import { writeFileSync } from 'node:fs';
import { eventually } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-workers', { managers: 1, workers: 3, spareWorkers: 1 });
const call = { deadlineMs: DEADLINE_MS };

async function create(options: Parameters<typeof serviceSpec>[0]): Promise<void> {
  await fixture.control(await fixture.leader()).createService({ spec: serviceSpec(options) }, call);
}

async function remove(name: string): Promise<void> {
  await fixture.control(await fixture.leader()).removeService({ reference: name }, call);
}

describe('orchestration and scheduling', () => {
  it('spread three replicas over three workers, and remove every container with the service', async () => {
    await create({ name: 'spread', replicas: 3 });
    const tasks = await fixture.running('spread', 3);
    expect(new Set(tasks.map((task) => task.nodeId)).size).toBe(3);
    for (const task of tasks) {
      const worker = await fixture.workerOf(task);
      const container = await worker.host.engine.inspect(containerOf(task));
      expect(container.State.Running).toBe(true);
      expect(container.Config.Labels).toMatchObject({ 'com.docker.swarm.task.id': task.id });
    }
    await remove('spread');
    await eventually(
      async () => {
        for (const worker of fixture.cluster.workers) expect(await worker.host.engine.list()).toEqual([]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'no container of the service is left' },
    );
    expect(await fixture.tasks('spread').catch(() => [])).toEqual([]);
  });

  it('place by constraint, and follow a scale up and down', async () => {
    await create({ name: 'pinned', replicas: 2, constraints: ['node.hostname==w2'] });
    for (const task of await fixture.running('pinned', 2)) expect((await fixture.workerOf(task)).name).toBe('w2');
    await fixture.cluster.mustSwarmctl(['service', 'scale', '--detach', 'pinned=4']);
    await fixture.running('pinned', 4);
    await fixture.cluster.mustSwarmctl(['service', 'scale', '--detach', 'pinned=1']);
    await fixture.running('pinned', 1);
    await remove('pinned');
  });

  it('make room for a task of a higher priority, by one of a lower one that says why it went', async () => {
    const { description } = (await fixture.nodes()).find((node) => node.description?.hostname === 'w1') ?? {};
    const mebibytes = Math.floor(((description?.resources.memoryBytes ?? 0) * 0.4) / 2 ** 20);
    const wanted = ['--reserve-memory', `${mebibytes}m`, '--constraint', 'node.hostname==w1', 'skep/web:1'];
    const low = ['service', 'create', '--detach', '--name', 'low', '--replicas', '2', ...wanted];
    await fixture.cluster.mustSwarmctl(low);
    await fixture.running('low', 2);
    await fixture.cluster.mustSwarmctl(['service', 'create', '--name', 'high', '--priority', '100', ...wanted]);
    await fixture.running('high', 1);
    await fixture.running('low', 1);
    const reasons = (await fixture.tasks('low')).flatMap(({ stopReason }) => stopReason ?? []);
    expect(reasons).toEqual([expect.stringContaining('preempted by a task of service "high"')]);
    await remove('high');
    await fixture.running('low', 2);
    await remove('low');
  });

  it('place where a volume is already, when that is asked for', async () => {
    await fixture.cluster.node('w2').host.engine.request('POST', '/volumes/create', { Name: 'there' });
    const mount = 'type=volume,source=there,target=/data,volume-existing';
    const args = ['service', 'create', '--detach', '--name', 'kept', '--replicas', '2', '--mount', mount, 'skep/web:1'];
    await fixture.cluster.mustSwarmctl(args);
    for (const task of await fixture.running('kept', 2)) expect((await fixture.workerOf(task)).name).toBe('w2');
    await remove('kept');
  });

  it('run a global job once on every worker', async () => {
    const args = ['service', 'create', '--name', 'everywhere', '--mode', 'global-job', 'skep/web:1', 'true'];
    const { stderr } = await fixture.cluster.swarmctl(args);
    expect(stderr).toContain('run 1 succeeded, 3 of 3 tasks completed');
    expect(new Set((await fixture.tasks('everywhere')).map(({ nodeId }) => nodeId)).size).toBe(3);
    await remove('everywhere');
  });

  it('share out what a worker has been told that it has', async () => {
    const worker = fixture.cluster.node('w3');
    await worker.stop();
    await worker.start({ SKEP_GENERIC_RESOURCES: 'gpu=GPU-a,gpu=GPU-b' });
    const wanted = ['--replicas', '3', '--generic-resource', 'gpu=1', 'skep/web:1'];
    await fixture.cluster.mustSwarmctl(['service', 'create', '--detach', '--name', 'learning', ...wanted]);
    const given = (await fixture.running('learning', 2)).map(async (task) => {
      const { Config } = await worker.host.engine.inspect(containerOf(task));
      return Config.Env?.filter((line) => line.startsWith('DOCKER_RESOURCE_'));
    });
    expect((await Promise.all(given)).flat().sort()).toEqual([
      'DOCKER_RESOURCE_GPU=GPU-a',
      'DOCKER_RESOURCE_GPU=GPU-b',
    ]);
    const waiting = (await fixture.tasks('learning')).find(({ status }) => status.state === 'pending');
    expect(waiting?.status.error).toContain('insufficient generic resources on 3 nodes');
    await remove('learning');
  });
});

describe('a worker', () => {
  it('has a container that was killed behind our back replaced', async () => {
    await create({ name: 'killed', replicas: 3 });
    const [victim] = await fixture.running('killed', 3);
    if (victim === undefined) throw new Error('no task');
    const worker = await fixture.workerOf(victim);
    await worker.host.engine.request('POST', `/containers/${containerOf(victim)}/kill`);
    await eventually(
      async () => {
        const running = await fixture.runningTasks('killed');
        expect(running).toHaveLength(3);
        expect(running.map((task) => task.id)).not.toContain(victim.id);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a replacement' },
    );
    const ended = (await fixture.tasks('killed')).find((task) => task.id === victim.id);
    expect(ended?.status).toMatchObject({ state: 'failed', container: { exitCode: 137 } });
    await remove('killed');
  });

  it('lets a task run once it is healthy, and has it replaced when it is no longer', async () => {
    const life = 'sleep 2; touch /well; sleep 5; rm /well; sleep 1000';
    const health = '--health-cmd test -e /well;--health-interval 500ms;--health-retries 8;--stop-grace-period 1s';
    const flags = health.split(';').flatMap((flag) => flag.split(/ (.*)/, 2));
    const args = ['service', 'create', '--detach', '--name', 'moody', ...flags, 'skep/web:1', 'sh', '-c', life];
    await fixture.cluster.mustSwarmctl(args);
    const hasBeen = (status: object): Promise<void> => {
      const seen = expect.objectContaining({ status: expect.objectContaining(status) as object }) as object;
      const what = `a task with ${JSON.stringify(status)}`;
      const look = async (): Promise<void> => expect(await fixture.tasks('moody')).toContainEqual(seen);
      return eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });
    };
    await hasBeen({ state: 'starting', message: 'started, waiting for the health check' });
    await hasBeen({ state: 'running', message: 'healthy' });
    await hasBeen({ state: 'failed', error: 'task: unhealthy container' });
    await remove('moody');
  });

  it('brings back what a restart of its engine has ended well', async () => {
    const { cluster } = fixture;
    const { host } = cluster.node('w2');
    const flags = '--name steady --constraint node.hostname==w2 --restart-condition on-failure --restart-delay 0s';
    await cluster.mustSwarmctl(['service', 'create', ...flags.split(' '), 'skep/web:1']);
    const [before] = await fixture.running('steady', 1);
    await host.stopEngine();
    await host.startEngine();
    await eventually(
      async () => {
        const [after] = await fixture.runningTasks('steady');
        expect([after?.status.state, after?.id === before?.id]).toEqual(['running', false]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'another task runs in its place' },
    );
    const ended = (await fixture.tasks('steady')).find(({ id }) => id === before?.id);
    expect([ended?.status.state, ended?.status.error]).toEqual([
      'failed',
      expect.stringContaining('stopped outside Skep'),
    ]);
    expect((await fixture.runningTasks('steady'))[0]?.restarts).toBeUndefined();
    await cluster.mustSwarmctl(['service', 'rm', 'steady']);
  });

  it.each(['restart', 'stop'])('brings back a server that the engine ended well in its absence: %s', async (how) => {
    const { cluster } = fixture;
    const worker = cluster.node('w2');
    const flags = '--name shop --constraint node.hostname==w2 --restart-condition none -p 8099:80';
    await cluster.mustSwarmctl(['service', 'create', '--detach', ...flags.split(' '), 'skep/web:1']);
    const [before] = await fixture.running('shop', 1);
    await worker.stop();
    const { host } = worker;
    if (how === 'restart') await host.stopEngine().then(() => host.startEngine());
    else await host.exec(['docker', '-H', `unix://${host.dockerSocket}`, 'stop', before.status.container.containerId]);
    await worker.start();
    const isReplaced = async () => expect((await fixture.running('shop', 1))[0].id).not.toBe(before.id);
    await eventually(isReplaced, { timeoutMs: SETTLE_TIMEOUT_MS, what: 'another task runs in its place' });
    expect((await fixture.tasks('shop')).find(({ id }) => id === before.id).status.container.exitCode).toBe(0);
    await cluster.mustSwarmctl(['service', 'rm', 'shop']);
  });

  it('fails a job that exits with 0 when it is stopped, and does not retry it', async () => {
    const { cluster } = fixture;
    const { host } = cluster.node('w2');
    const job = {
      image: 'skep/web:1',
      entrypoint: ['sh', '-c', 'trap "exit 0" TERM; touch /tmp/ready; sleep 500 & wait'],
      healthcheck: { test: 'test -e /tmp/ready', interval: '200ms' },
      deploy: { mode: 'replicated-job', placement: { constraints: ['node.hostname==w2'] } },
    };
    const web = { image: 'skep/web:1', depends_on: { schema: { condition: 'service_completed_successfully' } } };
    const file = `${cluster.client.directory}/stopped-jobs.json`;
    writeFileSync(file, JSON.stringify({ services: { schema: job, mails: job, web } }));
    await cluster.mustSwarmctl(['stack', 'deploy', '--detach', '-c', file, 'cut']);
    const tasks = [...(await fixture.running('cut_schema', 1)), ...(await fixture.running('cut_mails', 1))];
    await host.exec(['docker', '-H', `unix://${host.dockerSocket}`, 'stop', ...tasks.map(containerOf)]);
    for (const name of ['cut_schema', 'cut_mails']) {
      const hasFailed = async () =>
        expect(await cluster.mustSwarmctl(['job', 'history', name])).toMatch(/failed.*interrupted: /);
      await eventually(hasFailed, { timeoutMs: SETTLE_TIMEOUT_MS, what: `the run of ${name} fails` });
      expect(await fixture.tasks(name)).toHaveLength(1);
    }
    expect(await fixture.runningTasks('cut_web')).toEqual([]);
    await cluster.mustSwarmctl(['stack', 'rm', 'cut']);
  });

  it('re-adopts its containers after its own crash: the same ones run on', async () => {
    await create({ name: 'adopted', replicas: 3 });
    const before = await fixture.running('adopted', 3);
    const worker = fixture.cluster.node('w1');
    await worker.kill();
    await worker.start();
    await eventually(
      async () => {
        const node = (await fixture.nodes()).find((candidate) => candidate.description?.hostname === 'w1');
        expect(node?.status.state).toBe('ready');
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the worker is back' },
    );
    const after = await fixture.running('adopted', 3);
    expect(after.map(containerOf).sort()).toEqual(before.map(containerOf).sort());
    await remove('adopted');
  });

  it('that dies is noticed, its tasks move, and what it ran is stopped when it returns', async () => {
    await create({ name: 'moved', replicas: 3 });
    await fixture.running('moved', 3);
    const worker = fixture.cluster.node('w2');
    await worker.kill();
    const nodeId = (await fixture.nodes()).find((node) => node.description?.hostname === 'w2')?.id;
    await eventually(
      async () => {
        const running = await fixture.runningTasks('moved');
        expect(running.filter((task) => task.nodeId !== nodeId)).toHaveLength(3);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'three replicas on the two other workers' },
    );
    await worker.start();
    await eventually(
      async () => {
        const running = (await worker.host.engine.list()).filter((container) => container.State === 'running');
        expect(running).toEqual([]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the returned worker has stopped what moved away' },
    );
    await remove('moved');
  });

  it('joins with the token of its cluster, and not with another secret', async () => {
    const [spare] = fixture.cluster.spareWorkers;
    if (spare === undefined) throw new Error('no spare worker');
    const token = (await fixture.cluster.mustSwarmctl(['join-token', 'worker', '--quiet'])).trim();
    const leader = await fixture.leader();
    const join = (secret: string): ReturnType<typeof fixture.cluster.swarmctl> =>
      fixture.cluster.swarmctl(['join', '--token', secret, `${leader.host.address}:2377`], spare);
    const refused = await join(`${token.slice(0, -25)}${'0'.repeat(25)}`);
    expect(refused.code).toBe(1);
    expect(refused.stderr).toMatch(/token/);
    expect((await fixture.nodes()).map((node) => node.description?.hostname)).not.toContain(spare.name);
    expect(await join(token)).toMatchObject({ code: 0 });
    await eventually(
      async () => {
        const node = (await fixture.nodes()).find((candidate) => candidate.description?.hostname === spare.name);
        expect(node?.status.state).toBe('ready');
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the spare worker is ready' },
    );
  });
});
