import { monitorEventLoopDelay } from 'node:perf_hooks';
import { countBuffersAsHeap } from '@skep/adapter-system';
import type { RaftNode } from '@skep/manager/raft-node';
import { anId, aNode } from '@skep/objects/testing';

/** What one step of it came to. */
export interface SnapshotFigures {
  readonly phase: string;
  readonly totalMs: number;
  /** Processor time of the whole process, its collector's threads included. */
  readonly cpuMs: number;
  readonly blockedMs: number;
  /** The most processor time that the main thread took between two looks at it, 5 ms apart when nothing blocks. */
  readonly blockedCpuMs: number;
  /** 0 when it is not known. */
  readonly sizeBytes: number;
  readonly rssBytes: number;
  readonly heapBytes: number;
  /** Proposals made meanwhile, one after the other. */
  readonly writes: { readonly count: number; readonly p50Ms: number; readonly p99Ms: number };
}

const DEADLINE = { deadlineMs: 60_000 };
const LOOK_PERIOD_MS = 5;

// As the manager does.
countBuffersAsHeap();

/** What blocks the loop even on a machine that has nothing else to do: waiting for a processor does not count. */
class LongestTurn {
  private readonly timer: NodeJS.Timeout;
  private longestMs = 0;
  private lastMs = ownCpuMs();

  constructor() {
    this.timer = setInterval(() => this.look(), LOOK_PERIOD_MS);
  }

  stop(): number {
    clearInterval(this.timer);
    this.look();
    return this.longestMs;
  }

  private look(): void {
    const nowMs = ownCpuMs();
    this.longestMs = Math.max(this.longestMs, nowMs - this.lastMs);
    this.lastMs = nowMs;
  }
}

function ownCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Small writes, one after the other, until `done`. */
async function writeOn(node: RaftNode, done: { readonly isOver: boolean }): Promise<number[]> {
  const latencies: number[] = [];
  while (!done.isOver) {
    const id = anId('n00000000');
    const present = node.view.get('node', id) ?? aNode({ id });
    const startedMs = performance.now();
    await node.propose({ preconditions: [], actions: [{ action: 'update', kind: 'node', object: present }] }, DEADLINE);
    latencies.push(performance.now() - startedMs);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  return latencies.sort((a, b) => a - b);
}

/**
 * Does the work and tells the process that started this one what it came to. `writer` is written to meanwhile;
 * `sizeBytes` says afterwards how large the snapshot was.
 */
export async function measure<T>(
  phase: string,
  work: () => Promise<T>,
  beside: { readonly writer?: RaftNode; readonly sizeBytes?: () => number } = {},
): Promise<T> {
  global.gc?.();
  const delay = monitorEventLoopDelay({ resolution: LOOK_PERIOD_MS });
  const turns = new LongestTurn();
  const done = { isOver: false };
  const writing = beside.writer === undefined ? [] : writeOn(beside.writer, done);
  delay.enable();
  const startedMs = performance.now();
  const cpuBefore = process.cpuUsage();
  const result = await work();
  const totalMs = performance.now() - startedMs;
  const { user, system } = process.cpuUsage(cpuBefore);
  // One more turn, so that a block at the very end is seen.
  await new Promise((resolve) => setTimeout(resolve, 20));
  delay.disable();
  const blockedCpuMs = turns.stop();
  done.isOver = true;
  const latencies = await writing;
  const at = (share: number): number => latencies[Math.floor((latencies.length - 1) * share)] ?? 0;
  const { rss: rssBytes, heapUsed: heapBytes } = process.memoryUsage();
  const figures: SnapshotFigures = {
    phase,
    totalMs,
    cpuMs: (user + system) / 1000,
    blockedMs: delay.max / 1e6,
    blockedCpuMs,
    sizeBytes: beside.sizeBytes?.() ?? 0,
    rssBytes,
    heapBytes,
    writes: { count: latencies.length, p50Ms: at(0.5), p99Ms: at(0.99) },
  };
  process.send?.(figures);
  return result;
}
