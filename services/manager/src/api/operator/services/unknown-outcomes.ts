import type { Service } from '@skep/contracts';
import { hostnameIn, stackOfSpec } from '@skep/objects';
import { findUnresolvedTask, isOneShot } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** A deploy may be a pipeline's retry, or have been queued, so it is no sign that somebody has checked the node. */
export function refuseUnresolvedRun(view: StoreView, service: Service): void {
  const task = findUnresolvedTask(view, service);
  if (task === undefined) return;
  const host = hostnameIn(view, task.nodeId);
  throw new RpcError(
    'failed-precondition',
    `The outcome of ${task.serviceName} is unknown, and it may still be running on node ${host}. Deploy again when ` +
      `the node is back. Or switch its machine off, and first run "swarmctl node rm ${host}" or ` +
      `"swarmctl job run ${task.serviceName}".`,
  );
}

/** A new one-shot service may be one of its stack's under another name. */
export function refuseRenamedRun(view: StoreView, created: Service): void {
  const stack = stackOfSpec(created.spec);
  if (stack === undefined || !isOneShot(created)) return;
  for (const other of view.list('service')) if (stackOfSpec(other.spec) === stack) refuseUnresolvedRun(view, other);
}
