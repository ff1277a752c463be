import { mkdirSync, writeFileSync } from 'node:fs';
import type { Service, Task } from '@skep/contracts';
import { eventually, type Load, type LoadSummary } from '@skep/testing';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoLostRequest } from '../losses.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-noloss', { managers: 3, workers: 3 });
const PORT = 8080;
/** Where the container stands whose requests go through the virtual address; this node is never drained. */
const ASKER_NODE = 'w3';
/** Gentle enough for the client, the replicas and the cluster to share a small machine: each request is a process. */
const PACE = { concurrency: 2, intervalMs: 40 } as const;
/** Of every load, however quickly the work under it is done. */
const REQUESTS_MIN = 20;

/** Short for a person, and yet long enough for a busy machine on which a connection attempt is repeated. */
const GAP_MAX_MS = 2_000;

/** A load and where it comes from. Each request has a connection of its own: the test image keeps none alive. */
interface NamedLoad {
  readonly name: string;
  readonly load: Load;
}

let loads: NamedLoad[] = [];

beforeAll(async () => {
  const control = fixture.control(await fixture.leader());
  const call = { deadlineMs: DEADLINE_MS };
  const ports = [{ name: '', targetPort: 80, publishedPort: PORT }];
  await control.createService({ spec: serviceSpec({ name: 'web', replicas: 3, ports }) }, call);
  const asker = serviceSpec({ name: 'asker', constraints: [`node.hostname==${ASKER_NODE}`] });
  await control.createService({ spec: asker }, call);
  await fixture.running('web', 3);
  await fixture.running('asker', 1);
  await eventually(everyWayAnswers, { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the service answers on every way' });
});

afterEach(async () => {
  await stopLoads();
});

async function virtualIp(): Promise<string> {
  const control = fixture.control(await fixture.leader());
  const service: Service = (await control.getService({ reference: 'web' }, { deadlineMs: DEADLINE_MS })).service;
  const [first] = service.endpoint.virtualIps;
  if (first === undefined) throw new Error('no virtual address');
  return first.address;
}

/** Every published port from outside, and the virtual address from within, with short requests and with long ones. */
async function ways() {
  const [asker] = await fixture.running('asker', 1);
  if (asker === undefined) throw new Error('no asker');
  const inside = await fixture.cluster.node(ASKER_NODE).host.containerProbe(containerOf(asker));
  const outside = fixture.cluster.client.probe();
  const vip = await virtualIp();
  return [
    ...fixture.cluster.workers.map((worker) => {
      return { name: `port of ${worker.name}`, probe: outside, url: `http://${worker.host.address}:${PORT}/health` };
    }),
    { name: 'virtual address', probe: inside, url: `http://${vip}/health` },
    { name: 'virtual address, slow', probe: inside, url: `http://${vip}/cgi-bin/slow?200` },
  ];
}

async function everyWayAnswers(): Promise<void> {
  for (const { probe, url } of await ways()) await probe.get(url);
}

async function startLoads(): Promise<void> {
  for (const { name, probe, url } of await ways()) loads.push({ name, load: await probe.startLoad(url, PACE) });
}

async function stopLoads(): Promise<(LoadSummary & { name: string })[]> {
  const stopping = loads.map(async ({ name, load }) => ({ name, ...(await load.stop({ atLeast: REQUESTS_MIN })) }));
  loads = [];
  return await Promise.all(stopping);
}

/** Runs `work` under load; a request that is refused, reset, unanswered or answered with an error fails the test. */
async function mustLoseNothing(work: () => Promise<void>): Promise<void> {
  await startLoads();
  await work();
  const summaries = await stopLoads();
  for (const summary of summaries) expectNoLostRequest(summary, summary.name);
  for (const summary of summaries) {
    expect(summary.requests, summary.name).toBeGreaterThanOrEqual(REQUESTS_MIN);
    expect(summary.longestGapMs, summary.name).toBeLessThan(GAP_MAX_MS);
  }
}

async function updateImage(order: string, version: number): Promise<void> {
  const options = ['--update-order', order, '--update-monitor', '500ms', '--image', `skep/web:${version}`];
  await fixture.cluster.mustSwarmctl(['service', 'update', ...options, 'web']);
}

async function replicasRunOn(nodes: readonly string[]): Promise<readonly Task[]> {
  return await eventually(
    async () => {
      const tasks = await fixture.running('web', 3);
      const hosts = await Promise.all(tasks.map(async (task) => (await fixture.workerOf(task)).name));
      expect(hosts.filter((host) => !nodes.includes(host))).toEqual([]);
      return tasks;
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: `three replicas on ${nodes.join(' and ')}` },
  );
}

describe('no request is lost', () => {
  it.each([
    ['stop-first', 2],
    ['start-first', 1],
  ])('by a rolling update, %s', async (order, version) => {
    await mustLoseNothing(() => updateImage(order, version));
    const images = (await fixture.running('web', 3)).map((task) => task.spec.container.image);
    expect(new Set(images)).toEqual(new Set([`skep/web:${version}`]));
  });

  it('by updating the only replica, start-first', async () => {
    await fixture.cluster.mustSwarmctl(['service', 'scale', 'web=1']);
    await mustLoseNothing(() => updateImage('start-first', 2));
    await fixture.cluster.mustSwarmctl(['service', 'scale', 'web=3']);
  });

  it('by draining a node and taking it back', async () => {
    await mustLoseNothing(async () => {
      await fixture.cluster.mustSwarmctl(['node', 'update', '--availability', 'drain', 'w1']);
      await replicasRunOn(['w2', 'w3']);
      await fixture.cluster.mustSwarmctl(['node', 'update', '--availability', 'active', 'w1']);
      await fixture.cluster.mustSwarmctl(['service', 'update', '--force', 'web']);
    });
  });

  it('by a worker that is stopped for longer than the grace period, which keeps its containers', async () => {
    const w1 = fixture.cluster.node('w1');
    const w2 = fixture.cluster.node('w2');
    const stateOf = async (name: string) =>
      (await fixture.nodes()).find(({ description }) => description?.hostname === name)?.status;
    const containers = async () => (await fixture.running('web', 3)).map(containerOf).toSorted();
    const before = await containers();
    await mustLoseNothing(async () => {
      await w1.stop();
      // A worker that is killed after w1 has stopped shows when the grace period is over.
      await fixture.cluster.mustSwarmctl(['service', 'update', '--on-node-down', 'never', 'web']);
      await w2.kill();
      const wait = { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the killed worker is down' };
      await eventually(async () => expect((await stateOf('w2'))?.state).toBe('down'), wait);
      expect(await stateOf('w1')).toMatchObject({ state: 'disconnected', message: 'the worker was stopped' });
      await Promise.all([w1.start(), w2.start()]);
      await eventually(async () => {
        expect([(await stateOf('w1'))?.state, (await stateOf('w2'))?.state]).toEqual(['ready', 'ready']);
      }, wait);
      await fixture.cluster.mustSwarmctl(['service', 'update', '--on-node-down', 'replace-at-once', 'web']);
    });
    expect(await containers()).toEqual(before);
  });

  it('by a machine that shuts down, whose tasks have stopped when its worker exits', async () => {
    const w1 = fixture.cluster.node('w1');
    const bin = `${w1.host.directory}/shutting-down`;
    mkdirSync(bin, { recursive: true });
    writeFileSync(`${bin}/systemctl`, '#!/bin/sh\necho stopping\nexit 1\n', { mode: 0o755 });
    await w1.stop();
    await w1.start({ PATH: `${bin}:${process.env['PATH']}` });
    await fixture.cluster.mustSwarmctl(['service', 'update', '--force', 'web']);
    const running = async () => (await w1.host.engine.list()).filter(({ State }) => State === 'running');
    expect(await running()).not.toEqual([]);
    await mustLoseNothing(async () => {
      await w1.stop();
      expect(await running()).toEqual([]);
      await replicasRunOn(['w2', 'w3']);
    });
    await w1.start();
  });

  it('by fewer replicas and more again', async () => {
    await mustLoseNothing(async () => {
      for (const replicas of [1, 3]) {
        await fixture.cluster.mustSwarmctl(['service', 'scale', `web=${replicas}`]);
        await fixture.running('web', replicas);
      }
    });
  });

  it('by an update whose leader dies', async () => {
    await mustLoseNothing(async () => {
      const leader = await fixture.leader();
      const [follower] = await fixture.followers();
      const forcesOf = (tasks: readonly Task[]): number[] => tasks.map((task) => task.spec.forceUpdate);
      const next = 1 + Math.max(...forcesOf(await fixture.running('web', 3)));
      await fixture.cluster.mustSwarmctl(['service', 'update', '--detach', '--force', 'web'], follower);
      await eventually(async () => expect(forcesOf(await fixture.tasks('web'))).toContain(next), {
        timeoutMs: SETTLE_TIMEOUT_MS,
        what: 'the first of three replicas is being replaced',
      });
      await leader.kill();
      await eventually(async () => expect(forcesOf(await fixture.running('web', 3))).toEqual([next, next, next]), {
        timeoutMs: SETTLE_TIMEOUT_MS,
        what: 'the next leader has finished the update',
      });
      await leader.start();
    });
  });
});
