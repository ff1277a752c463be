import { writeFileSync } from 'node:fs';
import type { JobRun, Node, Service, Task } from '@skep/contracts';
import { eventually } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-swarmctl', { managers: 1, workers: 2 });
const swarmctl = (...args: string[]): ReturnType<typeof fixture.cluster.swarmctl> => fixture.cluster.swarmctl(args);

function file(name: string, text: string): string {
  const path = `${fixture.cluster.client.directory}/${name}`;
  writeFileSync(path, text);
  return path;
}

const imagesOf = async (name: string, count: number): Promise<readonly string[]> =>
  (await fixture.running(name, count)).map((task) => task.spec.container.image).sort();

/** Waits until `service ps` shows the words. */
const psShows = (name: string, words: string): Promise<void> =>
  eventually(
    async () => {
      const { stdout } = await swarmctl('service', 'ps', '--no-trunc', name);
      if (!stdout.includes(words)) throw new Error(stdout);
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: `"${words}" in the tasks of ${name}` },
  );

describe('jobs', () => {
  const once = ['--mount', 'type=volume,source=once,target=/once', '--constraint', 'node.hostname==w1'];
  const failOnce = ['sh', '-c', 'mkdir /once/seen 2> /dev/null && exit 3; echo done'];

  it('run until all tasks complete, within the concurrency limit, one at its second attempt', async () => {
    const size = ['--replicas', '4', '--max-concurrent', '2', '--restart-delay', '100ms'];
    const job = ['service', 'create', '--name', 'import', '--mode', 'replicated-job', ...size];
    const created = await swarmctl(...job, ...once, 'skep/web:1', ...failOnce);
    expect(created).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('run 1 succeeded, 4 of 4 tasks completed') as unknown,
    });
    expect((await swarmctl('service', 'ls')).stdout).toMatch(/import +replicated-job +4\/4 \(completed\)/);
    const tasks = await fixture.tasks('import');
    expect(tasks.map((task) => task.status.state).sort()).toEqual([...Array<string>(4).fill('complete'), 'failed']);
    // Again, and for good: the restart policy gives a broken job no second attempt.
    const broken = ['--args', "sh -c 'exit 5'", '--restart-condition', 'none'];
    const failed = await swarmctl('service', 'update', ...broken, 'import');
    expect(failed).toMatchObject({ code: 3, stderr: expect.stringContaining('non-zero exit (5)') as unknown });
    expect((await swarmctl('job', 'ls')).stdout).toMatch(/import +replicated-job +- .*failed +0\/4/);
    expect((await swarmctl('service', 'rm', 'import')).code).toBe(0);
  });

  it('run by their schedule, once for each time, and not while they are suspended', async () => {
    const path = file(
      'tick.yaml',
      'name: tick\nimage: skep/web:1\ncommand: [echo, tick]\ndeploy:\n  mode: replicated-job\n' +
        'schedule: { cron: "* * * * * *", time_zone: Europe/Berlin, history: { succeeded: 20, failed: 20 } }\n',
    );
    expect(await swarmctl('apply', '-f', path)).toMatchObject({ code: 0 });
    const runs = (): Promise<readonly JobRun[]> => fixture.cluster.swarmctlJson(['job', 'history', 'tick']);
    const succeeded = async (): Promise<readonly JobRun[]> => {
      const ended = (await runs()).filter((run) => run.state === 'succeeded' && run.cause === 'schedule');
      if (ended.length < 3) throw new Error(`${ended.length} runs have succeeded`);
      return ended;
    };
    const times = (await eventually(succeeded, { timeoutMs: SETTLE_TIMEOUT_MS, what: 'three runs' })).map(
      (run) => run.scheduledAtMs ?? 0,
    );
    expect(new Set(times).size).toBe(times.length);
    for (const time of times) expect(time % 1000).toBe(0);
    expect((await swarmctl('job', 'suspend', 'tick')).code).toBe(0);
    const idle = async (): Promise<void> => {
      if ((await runs()).some((run) => run.state === 'running')) throw new Error('a run is under way');
    };
    await eventually(idle, { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the end of the last run' });
    expect((await swarmctl('job', 'ls')).stdout).toMatch(/tick .*\(Europe\/Berlin\) .*suspended/);
    expect(await swarmctl('job', 'run', 'tick')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('succeeded') as unknown,
    });
    expect((await runs())[0]).toMatchObject({ cause: 'request', state: 'succeeded' });
    expect((await swarmctl('service', 'rm', 'tick')).code).toBe(0);
  });

  it('may be one container, whose output and exit code are those of the command', async () => {
    const run = await swarmctl('run', 'skep/web:1', 'sh', '-c', 'echo out; echo err >&2; exit 7');
    expect(run).toMatchObject({ code: 7, stdout: 'out\n', stderr: expect.stringContaining('err\n') as unknown });
    const lines = await swarmctl('run', '--restart-condition', 'none', 'skep/web:1', 'seq', '1', '2000');
    expect(lines).toMatchObject({ code: 0, stdout: Array.from({ length: 2000 }, (_, i) => `${i + 1}\n`).join('') });
    expect((await swarmctl('service', 'ls', '--quiet')).stdout.trim()).toBe('');
  });
});

describe('swarmctl', { tags: 'release' }, () => {
  it('creates a service and stays until it runs', async () => {
    const created = await swarmctl(
      'service',
      'create',
      '--name',
      'web',
      '--replicas',
      '3',
      '-p',
      '8080:80',
      '--update-monitor',
      '1s',
      'skep/web:1',
    );
    expect(created).toMatchObject({ code: 0, stderr: expect.stringContaining('3 of 3 tasks running') as unknown });
    const listed = await swarmctl('service', 'ls');
    expect(listed.stdout).toMatch(/ID +NAME +MODE +REPLICAS +IMAGE +PORTS/);
    expect(listed.stdout).toMatch(/web +replicated +3\/3 +skep\/web:1 +\*:8080->80\/tcp/);
  });

  it('shows nodes and tasks as tables and as JSON', async () => {
    const nodes = await fixture.cluster.swarmctlJson<readonly Node[]>(['node', 'ls']);
    expect(nodes.map((node) => node.description?.hostname).sort()).toEqual(['m1', 'w1', 'w2']);
    expect((await swarmctl('node', 'ls')).stdout).toMatch(/w1 +Ready +Active/);
    const tasks = await fixture.cluster.swarmctlJson<readonly Task[]>(['task', 'ls']);
    expect(tasks.filter((task) => task.status.state === 'running')).toHaveLength(3);
    expect((await swarmctl('service', 'ps', 'web')).stdout).toMatch(/web\.1 .*Running/);
    const [service] = await fixture.cluster.swarmctlJson<readonly Service[]>(['service', 'ls']);
    expect(service?.spec.annotations.name).toBe('web');
    expect((await swarmctl('service', 'inspect', 'web')).stdout).toContain(service?.id);
    expect((await swarmctl('node', 'inspect', 'w1')).stdout).toContain('"hostname": "w1"');
  });

  it('scales and updates, and removes', async () => {
    expect((await swarmctl('service', 'scale', 'web=5')).code).toBe(0);
    expect((await swarmctl('service', 'ls')).stdout).toContain('5/5');
    const updated = await swarmctl('service', 'update', '--image', 'skep/web:2', '--update-parallelism', '0', 'web');
    expect(updated).toMatchObject({ code: 0 });
    const tasks = await fixture.running('web', 5);
    expect(new Set(tasks.map((task) => task.spec.container.image))).toEqual(new Set(['skep/web:2']));
    expect((await swarmctl('service', 'rm', 'web')).code).toBe(0);
    expect((await swarmctl('service', 'ls', '--quiet')).stdout.trim()).toBe('');
  });

  it('changes a canary, waits for its promotion, lists versions, and goes back to any of them', async () => {
    const flags = [
      '--replicas',
      '2',
      '--stop-grace-period',
      '1s',
      '--update-monitor',
      '500ms',
      '--rollback-monitor',
      '500ms',
    ];
    expect((await swarmctl('service', 'create', '--name', 'shop', ...flags, 'skep/web:1')).code).toBe(0);
    const order = ['--update-order', 'start-first', '--update-canary', '1'];
    const canary = await swarmctl('service', 'update', ...order, '--image', 'skep/web:2', 'shop');
    expect(canary).toMatchObject({ code: 0, stderr: expect.stringContaining('update --promote shop') as unknown });
    expect(await imagesOf('shop', 2)).toEqual(['skep/web:1', 'skep/web:2']);
    expect((await swarmctl('service', 'ls')).stdout).toMatch(/shop .* canary \(1\/2 updated\)/);
    expect((await swarmctl('service', 'update', '--promote', 'shop')).code).toBe(0);
    expect(await imagesOf('shop', 2)).toEqual(['skep/web:2', 'skep/web:2']);

    const failing = ['--update-canary', '0', '--update-failure-action', 'rollback', '--entrypoint', 'false'];
    const failed = await swarmctl('service', 'update', ...failing, 'shop');
    expect(failed).toMatchObject({ code: 3, stderr: expect.stringContaining('it was rolled back') as unknown });
    expect(await imagesOf('shop', 2)).toEqual(['skep/web:2', 'skep/web:2']);

    const { stdout } = await swarmctl('service', 'history', 'shop');
    expect(stdout).toMatch(/4 \* .*rollback-completed +rolled back to 2: command -false/);
    expect(stdout).not.toContain('updating');
    expect(stdout).toMatch(/\n2 .*completed +image skep\/web:1 -> skep\/web:2/);
    const back = await swarmctl('service', 'rollback', '--to', '1', 'shop');
    expect(back).toMatchObject({ code: 0, stdout: 'shop: rolling back to version 1\n' });
    expect(await imagesOf('shop', 2)).toEqual(['skep/web:1', 'skep/web:1']);
    await swarmctl('service', 'rm', 'shop');
  });

  it('exits with 3 when a container dies in the monitor period', async () => {
    const dying = ['skep/web:1', 'sh', '-c', 'sleep 2; exit 1'];
    const created = await swarmctl('service', 'create', '--name', 'dying', '--restart-delay', '100ms', ...dying);
    expect(created).toMatchObject({ code: 3, stderr: expect.stringContaining('then exited 3 times') as unknown });
    await swarmctl('service', 'rm', 'dying');
  });

  it('says that a task ends again and again, and for which service another waits', async () => {
    const loop = ['--name', 'loop', '--restart-delay', '100ms', '--entrypoint', 'false'];
    await swarmctl('service', 'create', '--detach', ...loop, 'skep/web:1');
    const back = ['--name', 'back', '--replicas', '0', '--update-monitor', '1s'];
    await swarmctl('service', 'create', '--detach', ...back, 'skep/web:1');
    const front = ['--name', 'front', '--depends-on', 'back:healthy'];
    await swarmctl('service', 'create', '--detach', ...front, 'skep/web:1');
    await psShows('loop', 'crash-loop: exited ');
    await psShows('front', 'dependency: waiting for service back to be healthy');
    expect((await swarmctl('service', 'scale', 'back=1')).code).toBe(0);
    await fixture.running('front', 1);
    await swarmctl('service', 'rm', 'front', 'back', 'loop');
  });
});
