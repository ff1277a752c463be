import { createMetricsRegistry } from '@skep/adapter-prometheus';
import type { NetworkState } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { WorkerMetrics } from './worker-metrics.ts';

async function linesOf(registry: ReturnType<typeof createMetricsRegistry>, name: string): Promise<string[]> {
  const text = await registry.metrics();
  return text
    .split('\n')
    .filter((line) => line.startsWith(name))
    .map((line) => line.replace(',process="worker"', '').replace('process="worker"', ''));
}

describe("a worker's metrics", () => {
  it('are there at 0 before anything happens', async () => {
    const registry = createMetricsRegistry('worker');
    new WorkerMetrics(registry);
    expect(await linesOf(registry, 'skep_worker_container_operations_total{verb="start"')).toEqual([
      'skep_worker_container_operations_total{verb="start",outcome="ok"} 0',
      'skep_worker_container_operations_total{verb="start",outcome="failed"} 0',
    ]);
    expect(await linesOf(registry, 'skep_worker_tasks{state="running"')).toEqual([
      'skep_worker_tasks{state="running"} 0',
    ]);
    expect((await linesOf(registry, 'skep_worker_session_ends_total')).length).toBe(3);
  });

  it('count calls by how they ended, and tasks as they are now', async () => {
    const registry = createMetricsRegistry('worker');
    const metrics = new WorkerMetrics(registry);
    await metrics.observe('start', async () => {});
    await expect(metrics.observe('start', async () => Promise.reject(new Error('no')))).rejects.toThrow('no');
    metrics.followTasks(() => new Map([['running', 3]]));
    expect(await linesOf(registry, 'skep_worker_container_operations_total{verb="start"')).toEqual([
      'skep_worker_container_operations_total{verb="start",outcome="ok"} 1',
      'skep_worker_container_operations_total{verb="start",outcome="failed"} 1',
    ]);
    expect(await linesOf(registry, 'skep_worker_tasks{state="running"')).toEqual([
      'skep_worker_tasks{state="running"} 3',
    ]);
  });

  it('tell when the certificate expires, once there is one', async () => {
    const registry = createMetricsRegistry('worker');
    const metrics = new WorkerMetrics(registry);
    const name = 'skep_worker_certificate_expiry_timestamp_seconds';
    expect(await linesOf(registry, name)).toEqual([]);
    metrics.followHealth(
      () => 1_800_000_000_000,
      () => 2,
    );
    expect(await linesOf(registry, name)).toEqual([`${name}{} 1800000000`]);
    expect(await linesOf(registry, 'skep_worker_faults')).toEqual(['skep_worker_faults{} 2']);
  });

  it('forget the virtual addresses that are gone', async () => {
    const registry = createMetricsRegistry('worker');
    const metrics = new WorkerMetrics(registry);
    const service = { serviceId: 's1', name: 'web', aliases: [], mode: 'vip', virtualIp: '10.0.0.2' } as const;
    const network = aNodeNetwork({ name: 'net' });
    const state = (backends: string[][]): NetworkState => {
      const services = backends.map((list, index) => ({ ...service, name: `web${index}`, backends: list }));
      return { version: 1, vxlanPort: 1, meshIndex: 1, peers: [], ports: [], networks: [{ ...network, services }] };
    };
    metrics.noteNetworkState(state([['10.0.0.3', '10.0.0.4'], []]));
    expect(await linesOf(registry, 'skep_worker_virtual_ip')).toEqual([
      'skep_worker_virtual_ips{} 2',
      'skep_worker_virtual_ip_backends{network="net",service="web0"} 2',
      'skep_worker_virtual_ip_backends{network="net",service="web1"} 0',
    ]);
    metrics.noteNetworkState(state([['10.0.0.3']]));
    expect((await linesOf(registry, 'skep_worker_virtual_ip_backends')).length).toBe(1);
  });
});
