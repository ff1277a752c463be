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
  const filters = nodeFiltersFor(task);
  const refusalOn = (node: Node): string | undefined => {
    const candidate = { node, usage: emptyUsage(), ordinal: 0 };
    return filters.find((filter) => !filter.accepts(candidate))?.detail([candidate]);
  };
  const hostData = bindingHostDataOf(view, task);
  const host = hostData && view.get('node', hostData.nodeId);
  const refusal = host && refusalOn(host);
  if (hostData && refusal) return describeHostDataWait(hostData, refusal);
  const needs = VolumeNeeds.for({ ...task, desiredState: 'ready' }, view);
  const nodeIds = needs?.nodeIds;
  if (needs === undefined || nodeIds === undefined) return undefined;
  const nodes = nodeIds.flatMap((id) => view.get('node', id) ?? []);
  const hasNode = nodes.some((node) => refusalOn(node) === undefined);
  return hasNode ? needs.describeFirstServer() : describeVolumeWait(view, needs, refusalOn);
}
