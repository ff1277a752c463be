import { eventually } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-large', { managers: 3, workers: 1 });

/** Creates a service with 900 KB of environment. */
async function createLarge(options: Parameters<typeof serviceSpec>[0]) {
  const base = serviceSpec(options);
  const env = Array.from({ length: 900 }, (_, index) => `V${index}=${'0'.repeat(1_000)}`);
  const spec = { ...base, task: { ...base.task, container: { ...base.task.container, env } } };
  return fixture.control(await fixture.leader()).createService({ spec }, { deadlineMs: DEADLINE_MS });
}

describe('a service with 900 KB of environment', () => {
  it('is refused at once with 2000 replicas, naming the limit', async () => {
    await expect(createLarge({ name: 'huge', replicas: 2_000 })).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringContaining('the limit for one service is 128 MiB') as unknown,
    });
  });

  it('is worked off and removed under one leader with as many replicas as the limit allows', async () => {
    const leader = await fixture.leader();
    const { term } = await fixture.status(leader);
    const tasksAre = (count: number) =>
      eventually(
        async () => {
          const metrics = await fixture.cluster.client.exec(['curl', '-sf', `http://${leader.metricsAddress}/metrics`]);
          const series = [...metrics.stdout.matchAll(/^skep_tasks\{.*\} (\d+)$/gm)];
          expect(series.reduce((sum, [, value]) => sum + Number(value), 0)).toBe(count);
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: `${count} tasks` },
      );

    await createLarge({ name: 'large', replicas: 145, constraints: ['node.hostname==none'] });
    await tasksAre(145);
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'large'], leader);
    await tasksAre(0);

    expect(await fixture.status(leader)).toMatchObject({ role: 'leader', term });
  });

  it('runs more replicas on a node than one message holds, and keeps them when the worker restarts', async () => {
    await createLarge({ name: 'wide', replicas: 6 });
    const containers = (await fixture.running('wide', 6)).map(containerOf).sort();
    const worker = fixture.cluster.node('w1');
    await fixture.cluster.mustSwarmctl(['cluster', 'update', '--node-down-grace', '60s']);

    await worker.stop();
    await worker.start();
    // The new task reaches the worker behind the full set.
    await fixture.cluster.mustSwarmctl(['service', 'scale', '-d', 'wide=7']);

    expect((await fixture.running('wide', 7)).map(containerOf)).toEqual(expect.arrayContaining(containers));
  });
});
