import type { ContainerUsage } from '@skep/ports';
import type { StatsJson } from '../api/engine-json.ts';

/**
 * What one answer of /containers/ID/stats says. Memory as `docker stats` counts it: without the file cache that has not
 * been used lately, under its name in cgroup v2 or v1. Of a container that does not run the engine answers with zeros.
 */
export function toUsage({ cpu_stats: cpu, memory_stats: memory, networks }: StatsJson): ContainerUsage | undefined {
  const cpuNanos = cpu?.cpu_usage?.total_usage ?? 0;
  const used = memory?.usage ?? 0;
  if (cpuNanos === 0 || used === 0) return undefined;
  const cache = memory?.stats?.inactive_file ?? memory?.stats?.total_inactive_file ?? 0;
  const usage = { cpuNanos, memoryBytes: cache < used ? used - cache : used };
  if (networks === undefined || networks === null) return usage;
  const total = (counter: 'rx_bytes' | 'tx_bytes'): number =>
    Object.values(networks).reduce((sum, counters) => sum + (counters[counter] ?? 0), 0);
  return { ...usage, traffic: { receivedBytes: total('rx_bytes'), sentBytes: total('tx_bytes') } };
}
