import type { Node, NodeFault } from '@skep/contracts';

/** All that is known to be wrong with a node. One without a session cannot tell, but its certificate's end is known. */
export function faultsOf({ status, description }: Node, nowMs: number): readonly NodeFault[] {
  if (status.state === 'ready') {
    const problem = description?.engine.problem;
    const engine = { kind: 'engine down', message: `The engine is down: ${problem}.`, blocksTasks: true };
    return [...(problem === undefined ? [] : [engine]), ...(description?.faults?.items ?? [])];
  }
  const untilMs = description?.certificateExpiresAtMs;
  if (untilMs === undefined || nowMs < untilMs) return [];
  const message =
    `The node's last reported certificate expired at ${new Date(untilMs).toISOString()}. ` +
    'If the node does not reconnect, run "swarmctl leave" on it and join again.';
  return [{ kind: 'certificate expired', message, blocksTasks: false }];
}
