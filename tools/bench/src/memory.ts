import { mkdtempSync, rmSync } from 'node:fs';
import { MemoryProbe } from '@skep/testing';
import { SimulatedCluster } from './simulated-cluster.ts';

const NODES = 10;
const SERVICES = 64;
const REPLICAS = 20;
/** Enough to fill the watch history and the list of removed tasks, and to compact the Raft log, several times each. */
const CYCLES = 100;

/** Shows whether a manager's memory levels off. Each cycle creates, updates and removes the same services. */
export async function benchMemory(): Promise<void> {
  console.log(`\nMemory of a manager in MiB, after each life cycle of ${SERVICES} services with ${REPLICAS} replicas`);
  const directory = mkdtempSync('/var/tmp/skep-bench-');
  try {
    const probe = new MemoryProbe(directory);
    await using cluster = await SimulatedCluster.start(directory, probe.environment);
    await cluster.init(NODES);
    printRow('tasks', 'entries', 'snapshots', 'live heap', 'buffers', 'resident');
    for (let cycle = 1; cycle <= CYCLES; cycle += 1) {
      await cluster.runServices(SERVICES, REPLICAS);
      await cluster.rollOut(SERVICES, REPLICAS);
      await cluster.removeServices(SERVICES);
      const { heapMib, externalMib, residentMib } = await probe.measure(cluster.pid);
      const entries = await cluster.metric('skep_raft_applied_index');
      const snapshots = await cluster.metric('skep_raft_snapshot_duration_seconds_count');
      printRow(2 * cycle * SERVICES * REPLICAS, entries, snapshots, heapMib, externalMib, residentMib);
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function printRow(...cells: readonly (string | number)[]): void {
  console.log(cells.map((cell) => `${cell}`.padStart(11)).join(''));
}
