import type { NodeDownAction, ServiceSpec } from '@skep/contracts';
import type { ProblemList } from '../validation/spec-problem.ts';

const DEFAULT_NODE_DOWN_ACTION: NodeDownAction = 'replace';

/** A worker finds the next leader well within this; a shorter limit would stop tasks at every election. */
const FENCE_AFTER_MS_MIN = 5_000;
/** Longer waits say nothing: a node that has been down for so long has lost its tasks' addresses. */
const WAIT_MS_MAX = 24 * 60 * 60 * 1000;

/** A service's policy for a node that is down, with all defaults filled in. */
export interface ResolvedNodeDownPolicy {
  readonly action: NodeDownAction;
  readonly delayMs: number;
}

export function resolveNodeDownPolicy(spec: ServiceSpec): ResolvedNodeDownPolicy {
  return {
    action: spec.onNodeDown?.action ?? DEFAULT_NODE_DOWN_ACTION,
    delayMs: spec.onNodeDown?.delayMs ?? 0,
  };
}

export function checkNodeLoss(list: ProblemList, { onNodeDown, runOnce, task }: ServiceSpec): void {
  const expected = 'false, or the restart condition none or on-failure';
  list.check(runOnce !== true || task.restart?.condition !== 'any', 'runOnce', 'true', expected);
  if (onNodeDown?.delayMs !== undefined) {
    list.integer('onNodeDown.delayMs', onNodeDown.delayMs, { low: 0, high: WAIT_MS_MAX });
    list.check(onNodeDown.action === 'replace', 'onNodeDown.delayMs', onNodeDown.delayMs, 'no delay with "never"');
  }
  if (task.fenceAfterMs !== undefined) {
    list.integer('task.fenceAfterMs', task.fenceAfterMs, { low: FENCE_AFTER_MS_MIN, high: WAIT_MS_MAX });
  }
}
