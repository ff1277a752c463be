import { readFileSync } from 'node:fs';
import type { Service, Task } from '@skep/contracts';
import { eventually, type Probe, type WebAnswer } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-vip', { managers: 1, workers: 3 });
const PORT = 8080;
const GATEWAY = '10.199.0.1';
/** The kernel counts in hundredths of a second. */
const TICK_MS = 10;

/** What a process has had of the processors so far. */
function processorMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}

async function probeOf(task: Task): Promise<Probe> {
  return (await fixture.workerOf(task)).host.containerProbe(containerOf(task));
}

/** How many of `count` requests each replica answered; a request that fails fails the test. */
async function spread(probe: Probe, url: string, count: number, timeoutMs = 5_000): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (const outcome of await probe.getMany(url, count, { timeoutMs })) {
    if ('error' in outcome) throw new Error(outcome.error);
    const { hostname } = JSON.parse(outcome.body) as WebAnswer;
    counts.set(hostname, (counts.get(hostname) ?? 0) + 1);
  }
  return counts;
}

async function virtualIp(service: string): Promise<string> {
  const [manager] = fixture.cluster.managers;
  if (manager === undefined) throw new Error('no manager');
  const answer = await fixture.control(manager).getService({ reference: service }, { deadlineMs: DEADLINE_MS });
  const found: Service = answer.service;
  const [first] = found.endpoint.virtualIps;
  if (first === undefined) throw new Error('no virtual address');
  return first.address;
}

describe('a service of three replicas', () => {
  it('is reached through its virtual address from each of its containers, spread over all replicas', async () => {
    const spec = serviceSpec({
      name: 'web',
      replicas: 3,
      ports: [{ name: '', targetPort: 80, publishedPort: PORT }],
    });
    await fixture.control(await fixture.leader()).createService({ spec }, { deadlineMs: DEADLINE_MS });
    const tasks = await fixture.running('web', 3);
    const vip = await virtualIp('web');
    for (const task of tasks) {
      const counts = await eventually(() => spreadOverAll(task, vip), {
        timeoutMs: SETTLE_TIMEOUT_MS,
        what: `all replicas answer the container on ${task.nodeId}`,
      });
      // 60 requests over 3: a replica with none, or with most of them, is no spread. P < 1e-6 for an even one.
      for (const count of counts.values()) expect(count).toBeGreaterThan(3);
    }
  });

  it('shows a replica the real address of the container that asks', async () => {
    const tasks = await fixture.running('web', 3);
    const [asker] = tasks;
    if (asker === undefined) throw new Error('no task');
    const answer = await (await probeOf(asker)).getJson<WebAnswer>(`http://${await virtualIp('web')}/`);
    expect(answer.client).toBe(asker.networks[0]?.address);
  });

  it('is found by its name inside a container', async () => {
    const [asker] = await fixture.running('web', 3);
    if (asker === undefined) throw new Error('no task');
    const worker = await fixture.workerOf(asker);
    const answers = await worker.host.engine.exec(containerOf(asker), ['/bin/get-many', 'http://web/', '20']);
    const hostnames = JSON.stringify(answers).match(/hostname/g) ?? [];
    expect(hostnames).toHaveLength(20);
  });

  it('is found by its name again before a worker that starts anew has worked for a second', async () => {
    const [asker] = await fixture.running('web', 3);
    if (asker === undefined) throw new Error('no task');
    const worker = await fixture.workerOf(asker);
    const probe = await probeOf(asker);
    await worker.kill();
    const started = worker.start();
    const { addresses } = await eventually(() => probe.lookUp('web', GATEWAY, { timeoutMs: 200 }), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'an answer',
    });
    // Of its processor time: how long that takes depends on what else the machine has to do.
    expect(processorMs(worker.process.pid)).toBeLessThan(1_000);
    expect(addresses).toEqual([await virtualIp('web')]);
    await started;
  });

  it('is reached from outside through its published port on every worker', async () => {
    const probe = fixture.cluster.client.probe();
    for (const worker of fixture.cluster.workers) {
      const counts = await eventually(
        async () => {
          const seen = await spread(probe, `http://${worker.host.address}:${PORT}/`, 60);
          if (seen.size !== 3) throw new Error(`only ${[...seen.keys()].join(', ')} answered`);
          return seen;
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: `all replicas answer at ${worker.name}` },
      );
      expect([...counts.values()].reduce((sum, count) => sum + count, 0)).toBe(60);
    }
  });

  it('is reached within 5 s on a worker that was cut off until its replica was replaced', async () => {
    const keeper = ['--mode', 'global', '--on-node-down', 'never'];
    await fixture.cluster.mustSwarmctl(['service', 'create', '--detach', '--name', 'asker', ...keeper, 'skep/web:1']);
    const [asker] = await fixture.running('asker', 3);
    if (asker === undefined) throw new Error('no task');
    const worker = await fixture.workerOf(asker);
    const inside = await probeOf(asker);
    await fixture.cluster.lab.partition(worker.host);
    await eventually(
      async () => {
        const elsewhere = (await fixture.runningTasks('web')).filter(({ nodeId }) => nodeId !== asker.nodeId);
        expect(elsewhere).toHaveLength(3);
        expect((await fixture.tasks('web')).filter(({ stranded }) => stranded)).toEqual([]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'three replicas elsewhere' },
    );
    await fixture.cluster.lab.heal(worker.host);
    const outside = fixture.cluster.client.probe();
    await eventually(
      async () => {
        const { addresses } = await inside.lookUp('web', GATEWAY, { timeoutMs: 500 });
        for (const [probe, url] of [
          [inside, `http://${addresses[0]}/`],
          [outside, `http://${worker.host.address}:${PORT}/`],
        ] as const) {
          expect((await spread(probe, url, 30, 500)).size).toBe(3);
        }
      },
      { timeoutMs: 5_000, what: 'everything there' },
    );
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'asker']);
  });

  it('follows its replicas as they come and go, on workers without one too', async () => {
    await fixture.cluster.mustSwarmctl(['service', 'scale', '--detach', 'web=1']);
    const [last] = await fixture.running('web', 1);
    if (last === undefined) throw new Error('no task');
    const probe = fixture.cluster.client.probe();
    for (const worker of fixture.cluster.workers) {
      await eventually(
        async () => {
          const counts = await spread(probe, `http://${worker.host.address}:${PORT}/`, 12);
          if (counts.size !== 1) throw new Error(`${counts.size} replicas answer`);
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: `one replica answers at ${worker.name}` },
      );
    }
    await fixture.cluster.mustSwarmctl(['service', 'scale', '--detach', 'web=5']);
    const tasks = await fixture.running('web', 5);
    const vip = await virtualIp('web');
    await eventually(
      async () => {
        const [asker] = tasks;
        if (asker === undefined) throw new Error('no task');
        const counts = await spread(await probeOf(asker), `http://${vip}/`, 100);
        if (counts.size !== 5) throw new Error(`${counts.size} of 5 replicas answer`);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'five replicas answer' },
    );
  });
});

async function spreadOverAll(task: Task, vip: string): Promise<Map<string, number>> {
  const counts = await spread(await probeOf(task), `http://${vip}/`, 60);
  if (counts.size !== 3) throw new Error(`only ${[...counts.keys()].join(', ')} answered`);
  return counts;
}
