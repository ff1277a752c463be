import type { Node } from '@skep/contracts';

/** Whether the node's worker has announced that the machine is shutting down, and has not registered since. */
export function isShuttingDown({ description }: Node): boolean {
  return description?.plannedStop === 'machine';
}

/** Whether its worker was stopped for longer than a restart takes. Until the node is down, it keeps its tasks. */
export function hasStoppedWorker({ status }: Node): boolean {
  return status.state !== 'down' && status.mayBeStalled === true;
}

/** The kind of fault that keeps tasks off a ready node. Undefined for other nodes, whose last report may be stale. */
export function blockingFaultOf({ status, description }: Node): string | undefined {
  if (status.state !== 'ready') return undefined;
  if (description?.plannedStop !== undefined) return 'stopping';
  if (description?.engine.problem !== undefined) return 'engine down';
  return description?.faults?.items.find(({ blocksTasks }) => blocksTasks)?.kind;
}

/** For a node that is drained or paused. */
export function activationRemedy(hostname: string): string {
  return `Activate the node ("swarmctl node update --availability active ${hostname}")`;
}
