// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

export interface UsageMethods {
  /** Sends a frame every 2 seconds until the caller cancels or the leader changes. Callers: viewers. */
  readonly watchUsage: Rpc<'one-stream', WatchUsageRequest, WatchUsageResponse>;
}

/** What one row stands for. */
export type UsageGrouping =
  | 'service'
  | 'task'
  | 'node';

export interface WatchUsageRequest {
  readonly grouping: UsageGrouping;
  /** Count only tasks of these services, by name or ID. Empty means all. */
  readonly services: readonly string[];
  /** Count only tasks on these nodes, by name or ID. Empty means all. */
  readonly nodes: readonly string[];
  /**
   * First replay the past frames, oldest first: up to an hour at 15-second steps. Only for
   * services without `nodes`, and for nodes without `services`. A user with stacks gets no past frames of nodes.
   */
  readonly history?: boolean;
}

/** A frame, or a part of one. */
export interface WatchUsageResponse {
  readonly atMs: number;
  readonly rows: readonly UsageRow[];
  /** The next message has more rows of this frame. */
  readonly continues?: boolean;
  /** The frame is from the history. Its rows have no name and no memory limit. */
  readonly past?: boolean;
  /** Why figures are missing. */
  readonly warnings: readonly string[];
}

/**
 * The sum over the running tasks of a service or a node, or one task. An unset figure is unknown. A sum leaves out the
 * tasks whose figure is unknown, and is itself unknown if that is all of them.
 */
export interface UsageRow {
  /** The ID of the service, task or node. */
  readonly id: string;
  readonly name: string;
  /** Empty for a node. */
  readonly serviceId: string;
  /** Empty for a service. */
  readonly nodeId: string;
  /** Running tasks, measured or not. */
  readonly taskCount: number;
  /** 1,000,000,000 is one core. */
  readonly nanoCpus?: number;
  /** Without the inactive file cache. */
  readonly memoryBytes?: number;
  /** The sum of the tasks' limits, unset if one has none. For a node, its memory. */
  readonly memoryLimitBytes?: number;
  readonly receivedBytesPerSecond?: number;
  readonly sentBytesPerSecond?: number;
  /**
   * For a node. Unset if its worker is unreachable, and for a user with stacks, who could otherwise work out what other
   * stacks use.
   */
  readonly machine?: MachineUsage;
}

/** What all processes of a machine use, whether or not they are tasks. */
export interface MachineUsage {
  /** 1,000,000,000 is one core. */
  readonly nanoCpus: number;
  readonly totalNanoCpus: number;
  /** Without what the kernel can reclaim. */
  readonly memoryBytes: number;
  readonly totalMemoryBytes: number;
  /** The file system that holds the engine's images, as df counts it. The total is 0 if it is unknown. */
  readonly diskBytes: number;
  readonly totalDiskBytes: number;
}
