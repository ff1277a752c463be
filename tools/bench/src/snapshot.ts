import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MANAGER_NODE_OPTIONS } from './manager-node-options.ts';
import type { SnapshotFigures } from './snapshot-measure.ts';

const DIRECTORY = '/var/lib';
const TASK_COUNTS: readonly number[] = [100_000, 1_000_000];

/**
 * What snapshots of a large store cost a manager that takes them, with small writes going on beside, and one that gets
 * them from its leader: the real driver, log store and store, in processes of their own for each size.
 */
export async function benchSnapshot(): Promise<void> {
  console.log('\nSnapshots: one manager, concurrent small writes; "blocked" is the longest event loop stall');
  for (const taskCount of TASK_COUNTS) {
    const directory = mkdtempSync(join(DIRECTORY, 'skep-bench-snapshot-'));
    try {
      await inProcess('snapshot-state.ts', directory, String(taskCount));
      for (const figures of await inProcess('snapshot-leader.ts', directory)) print(taskCount, figures);
      const empty = join(directory, 'follower');
      for (const figures of await inProcess('snapshot-follower.ts', directory, empty)) print(taskCount, figures);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }
}

async function inProcess(program: string, ...parameters: readonly string[]): Promise<readonly SnapshotFigures[]> {
  const child = fork(fileURLToPath(new URL(program, import.meta.url)), parameters, { execArgv: MANAGER_NODE_OPTIONS });
  const figures: SnapshotFigures[] = [];
  child.on('message', (message) => figures.push(message as SnapshotFigures));
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`the measuring process exited with ${code}`);
  return figures;
}

function print(
  taskCount: number,
  { phase, totalMs, cpuMs, blockedMs, blockedCpuMs, sizeBytes, rssBytes, heapBytes, writes }: SnapshotFigures,
): void {
  const mib = (bytes: number): string => `${Math.round(bytes / 1024 ** 2)} MiB`;
  const parts = [
    `${taskCount} tasks`.padStart(14),
    phase.padEnd(23),
    `${(totalMs / 1000).toFixed(1)} s, ${(cpuMs / 1000).toFixed(1)} s CPU`.padStart(20),
    `blocked ${blockedMs.toFixed(0)} ms, ${blockedCpuMs.toFixed(0)} ms CPU`.padStart(30),
    `rss ${mib(rssBytes)}, heap ${mib(heapBytes)}`.padStart(30),
    sizeBytes > 0 ? `snapshot ${mib(sizeBytes)}` : '',
    writes.count > 0 ? `${writes.count} writes, p50 ${writes.p50Ms.toFixed(2)}, p99 ${writes.p99Ms.toFixed(1)} ms` : '',
  ];
  console.log(parts.join('  ').trimEnd());
}
