import type { Task } from '@skep/contracts';

/**
 * Where one replica belongs: a number in a replicated service, or a node in a global one. A slot should have one live
 * task, and briefly two during a start-first update.
 */
export interface Slot {
  /** From 1; 0 for a place that is a node. */
  readonly slot: number;
  /** Empty for a place that is a slot. */
  readonly nodeId: string;
  /** All tasks of the place, youngest first; those that are to be forgotten too. */
  readonly tasks: readonly Task[];
  /**
   * - fill: it should hold a live copy.
   * - keep: what it holds stays as it is; nothing is added or updated (a paused node).
   * - stop: it should hold none, and its history stays (a drained node).
   * - forget: it should hold none and be forgotten (a slot too many, a removed node).
   */
  readonly purpose: 'fill' | 'keep' | 'stop' | 'forget';
  /** Why, for `stop` and `forget`. */
  readonly reason: string;
  /** Whether an update may replace its task now. */
  readonly updatable: boolean;
}
