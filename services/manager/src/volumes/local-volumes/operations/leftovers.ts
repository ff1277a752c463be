import type { OperationRunner } from './operation-group.ts';
import type { OperationRun } from './operation-run.ts';
import { stagingNameOf } from './staging.ts';
import { startContainers } from './volume-users.ts';

/**
 * Removes the helpers of earlier attempts. Leadership is confirmed after listing them, so that a deposed leader cannot
 * remove its successor's.
 */
export async function removeHelpers(run: OperationRun, nodeId: string): Promise<void> {
  const node = run.node(nodeId);
  const ids = await node.helpersOf(run.operation.id);
  await run.confirmLeadership();
  await Promise.all(ids.map((id) => node.removeHelper(id)));
}

/** The operation's nodes that are still in the cluster. */
export function nodesOf({ operation, view }: OperationRun): readonly string[] {
  const nodeIds = new Set([operation.sourceNodeId, operation.targetNodeId]);
  return [...nodeIds].filter((id) => view.get('node', id) !== undefined);
}

/** Cleans up after an operation as far as its nodes can be reached. True if nothing is left. */
export async function removeLeftovers(run: OperationRun, runner: OperationRunner): Promise<boolean> {
  const { operation } = run;
  const cleanNode = async (nodeId: string): Promise<void> => {
    await removeHelpers(run, nodeId);
    if (nodeId === operation.sourceNodeId) {
      const notes = await startContainers(run);
      for (const note of notes) run.context.logger.warn('container-left-stopped', { note });
      if (notes.length > 0 && operation.state === 'running') await run.save({ notes });
    }
    if (nodeId !== operation.targetNodeId) return;
    for (const name of operation.volumes) await run.node(nodeId).remove(stagingNameOf(operation, name));
  };
  const results = await Promise.allSettled([...nodesOf(run).map(cleanNode), runner.cleanUp?.(run)]);
  const failure = results.find((result) => result.status === 'rejected');
  if (failure !== undefined) run.context.logger.debug('volume-cleanup-put-off', { error: failure.reason });
  return failure === undefined;
}
