import type { UsageRow } from '@skep/contracts';
import { eventually } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const MIB = 1024 ** 2;
const CORE = 1_000_000_000;
/** Holds 32 MiB, sends up to 200 kB a second to `sink`, and uses all the CPU that its limit allows. */
const LOAD = `dd if=/dev/zero of=/dev/shm/held bs=1M count=32
while head -c 20000 /dev/zero; do usleep 100000; done | until nc sink 9000; do sleep 1; done &
while :; do :; done`;

describe('the usage of tasks', () => {
  const fixture = clusterForFile('it-stats', { managers: 1, workers: 1 });
  const stats = (...flags: string[]) => fixture.cluster.mustSwarmctl(['stats', '--no-stream', ...flags]);
  const rows = async (...flags: string[]) => JSON.parse(await stats('--format', 'json', ...flags)) as UsageRow[];
  const soon = (what: string, check: () => Promise<void>) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  const scrape = async () =>
    (await fixture.cluster.client.probe().get(`http://${fixture.cluster.workers[0]?.metricsAddress}/metrics`)).body;

  beforeAll(async () => {
    const create = (name: string, ...rest: string[]) =>
      fixture.cluster.mustSwarmctl([
        'service',
        'create',
        '--detach',
        '--name',
        name,
        '--stop-grace-period',
        '1s',
        ...rest,
      ]);
    await fixture.cluster.mustSwarmctl(['network', 'create', 'net']);
    await create('sink', '--network', 'net', 'skep/web:1', 'sh', '-c', 'sleep 600 | nc -l -p 9000 > /dev/null');
    await create('hosted', '--network', 'host', 'skep/web:1', 'sleep', '600');
    await fixture.running('sink', 1);
    const limits = ['--limit-cpu', '0.2', '--limit-memory', '128m'];
    await create('load', '--network', 'net', ...limits, 'skep/web:1', 'sh', '-c', LOAD);
    await fixture.running('load', 1);
    await fixture.running('hosted', 1);
  }, 240_000);

  it('shows CPU, memory and traffic by service, and no traffic on the host network', async () => {
    await soon('the load shows', async () => {
      const [hosted, load, sink] = await rows();
      expect(load).toMatchObject({ name: 'load', taskCount: 1, memoryLimitBytes: 128 * MIB });
      expect(load?.nanoCpus).toSatisfy((amount: number) => amount > 0.1 * CORE && amount < 0.3 * CORE);
      expect(load?.memoryBytes).toSatisfy((amount: number) => amount > 32 * MIB && amount < 48 * MIB);
      expect(load?.sentBytesPerSecond).toSatisfy((amount: number) => amount > 40_000 && amount < 300_000);
      expect(sink?.receivedBytesPerSecond).toBeGreaterThan(40_000);
      expect(sink?.sentBytesPerSecond).toBeLessThan(20_000);
      expect(hosted?.memoryBytes).toBeGreaterThan(0);
      expect(hosted).not.toHaveProperty('sentBytesPerSecond');
    });
  });

  it('groups by task and by node, for named services', async () => {
    expect(await stats('--by', 'task', 'hosted')).toMatch(
      /^ID +NAME +NODE +CPU +MEMORY +LIMIT +NET IN +NET OUT\n\w+ +hosted\.1 +\S+ +[\d.]+% +[\d.]+\wiB +none +- +-\n$/,
    );
    expect(await stats('--by', 'node', '--format', '{{.Tasks}}', 'load', 'sink')).toBe('2\n');
    await expect(stats('nothing')).rejects.toThrow('There is no service "nothing"');
    await expect(stats('--by', 'stack')).rejects.toThrow('Expected service, task, node or route');
  });

  it('exports series for as long as a task runs', async () => {
    const memory = /^skep_task_memory_bytes\{service="load",stack="",slot="1".*\} (\d+)$/m;
    const text = await scrape();
    expect(Number(memory.exec(text)?.[1])).toBeGreaterThan(32 * MIB);
    expect(text).toContain('skep_task_cpu_seconds_total{service="hosted"');
    expect(text).not.toContain('skep_task_network_sent_bytes_total{service="hosted"');
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'load']);
    await soon('the series end', async () => expect(await scrape()).not.toMatch(/^skep_task_.*service="load"/m));
  });
});
