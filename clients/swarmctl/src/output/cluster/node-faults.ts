import type { Node, NodeFault } from '@skep/contracts';

/** All known faults of a node. A node without a session reports none, but its certificate expiry is known. */
export function faultsOf({ status, description }: Node, nowMs: number): readonly NodeFault[] {
  if (status.state === 'ready') {
    const problem = description?.engine.problem;
    const engine = { kind: 'engine down', message: `The engine is down: ${problem}.`, blocksTasks: true };
    return [...(problem === undefined ? [] : [engine]), ...(description?.faults?.items ?? [])];
  }
  const untilMs = description?.certificateExpiresAtMs;
  const isExpired = untilMs !== undefined && nowMs >= untilMs;
  if (status.refusal !== undefined) {
    return [
      { kind: isExpired ? 'certificate expired' : 'refused', message: status.refusal.reason, blocksTasks: false },
    ];
  }
  if (!isExpired) return [];
  const message =
    `The node's last reported certificate expired at ${new Date(untilMs).toISOString()}. ` +
    'It renews the certificate if it returns within the grace period. ' +
    'Otherwise extend that with "swarmctl cluster update --certificate-grace".';
  return [{ kind: 'certificate expired', message, blocksTasks: false }];
}
