import type { Node, Task } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { nodeFiltersFor } from '../filters.ts';
import { emptyUsage } from '../node-usage.ts';
import { VolumeNeeds } from './volume-needs.ts';
import { describeVolumeWait } from './volume-wait.ts';
import { bindingHostDataOf, describeHostDataWait } from './host-data.ts';

/**
 * Explains why the task cannot run on any node that has its data, regardless of free resources. Undefined if it can
 * run on one.
 */
export function volumeObstacleOf(view: StoreView, task: Task): string | undefined {
  const hostData = bindingHostDataOf(view, task);
  const refusal = hostData && nodeRefusalOf(task, view.get('node', hostData.nodeId));
  if (hostData && refusal) return describeHostDataWait(view, hostData, refusal);
  const needs = VolumeNeeds.for({ ...task, desiredState: 'ready' }, view);
  const nodeIds = needs?.nodeIds;
  if (needs === undefined || nodeIds === undefined) return undefined;
  const refusalOn = (node: Node): string | undefined => nodeRefusalOf(task, node);
  const nodes = nodeIds.flatMap((id) => view.get('node', id) ?? []);
  const hasNode = nodes.some((node) => refusalOn(node) === undefined);
  return hasNode ? needs.describeFirstServer() : describeVolumeWait(view, needs, refusalOn);
}

/** Why the node would not take the task, regardless of free resources. Undefined if it would, or is gone. */
export function nodeRefusalOf(task: Task, node: Node | undefined): string | undefined {
  const candidate = node && { node, usage: emptyUsage(), ordinal: 0 };
  return (
    candidate &&
    nodeFiltersFor(task)
      .find((filter) => !filter.accepts(candidate))
      ?.detail([candidate])
  );
}
