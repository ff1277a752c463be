import type { ClusterSpec, RebalanceMode, ServiceSpec } from '@skep/contracts';
import type { ProblemList } from '../validation/spec-problem.ts';

const DEFAULT_REBALANCE_MODE: RebalanceMode = 'off';
const DEFAULT_MAX_MOVES = 2;
const DEFAULT_STABILITY_WINDOW_MS = 10 * 60 * 1000;

const WINDOW_MS_MAX = 24 * 60 * 60 * 1000;

/** How a cluster evens out its load, with nothing left open. */
export interface ResolvedRebalanceConfig {
  readonly mode: RebalanceMode;
  /** Moves under way at the same time. */
  readonly maxMoves: number;
  /** How long a task that was moved stays. */
  readonly stabilityWindowMs: number;
}

export function resolveRebalance({ rebalance }: ClusterSpec): ResolvedRebalanceConfig {
  return {
    mode: rebalance?.mode ?? DEFAULT_REBALANCE_MODE,
    maxMoves: rebalance?.maxMoves ?? DEFAULT_MAX_MOVES,
    stabilityWindowMs: rebalance?.stabilityWindowMs ?? DEFAULT_STABILITY_WINDOW_MS,
  };
}

export function checkRebalance(list: ProblemList, { rebalance }: ClusterSpec): void {
  const { maxMoves, stabilityWindowMs } = rebalance ?? {};
  if (maxMoves !== undefined) list.integer('rebalance.maxMoves', maxMoves, { low: 1, high: 100 });
  if (stabilityWindowMs !== undefined) {
    list.integer('rebalance.stabilityWindowMs', stabilityWindowMs, { low: 1_000, high: WINDOW_MS_MAX });
  }
}

/** Tasks of other services are bound to nodes, or run to their end. */
export function checkServiceRebalance(list: ProblemList, { mode, rebalance }: ServiceSpec): void {
  const isFit = rebalance === undefined || rebalance === 'off' || mode.kind === 'replicated';
  list.check(isFit, 'rebalance', rebalance, 'no value, because only replicated services are rebalanced');
}
