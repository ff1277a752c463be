import type { Task } from '@skep/contracts';

/**
 * Where one replica belongs: a number in a replicated service, or a node in a global one. A slot should have one live
 * task, and briefly two during a start-first update.
 */
export interface Slot {
  /** Starts at 1. It is 0 in a global service. */
  readonly number: number;
  /** Empty in a replicated service. */
  readonly nodeId: string;
  /** All tasks of the slot, newest first, including those marked for removal. */
  readonly tasks: readonly Task[];
  /**
   * What the slot should contain.
   * - fill: one live task.
   * - keep: whatever it has now. Nothing is added or updated (a paused node).
   * - stop: no live task, but its history is kept (a drained node, or anonymous volumes at 0 replicas).
   * - forget: no tasks at all (a surplus slot, a removed node).
   */
  readonly purpose: 'fill' | 'keep' | 'stop' | 'forget';
  /** The reason for `stop` or `forget`. */
  readonly reason: string;
  /** Whether an update may replace its task now. */
  readonly updatable: boolean;
}
