// Compose creates a project's containers one by one, and a container cannot move. A later one may need the network or
// the volumes of an earlier one together with a bind mount or another volume, so a project keeps to one node.
import type { PlaceContainerRequest, StandaloneContainer, StandaloneSpec } from '@skep/contracts';
import { COMPOSE_LABELS, ONE_OFF_LABEL } from '@skep/objects';
import type { ContainerDemands } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

const { project: PROJECT_LABEL, service: SERVICE_LABEL, number: NUMBER_LABEL } = COMPOSE_LABELS;

type Labels = Readonly<Record<string, string>>;

/** The nodes that a new container should go to if it can, best first. Empty if the strategy is to choose. */
export function preferredNodes(view: StoreView, { spec, entryNodeId }: PlaceContainerRequest): string[] {
  const mayBeNeeded = spec.volumes.length > 0 || (spec.labels[PROJECT_LABEL] !== undefined && isFirstReplica(spec));
  if (!mayBeNeeded) return [];
  const pinned = spec.volumes.flatMap((name) => view.get('pin', name)?.nodeId ?? []);
  const others = containersOf(view, spec.labels).filter((one) => isFirstReplica(one.spec));
  // Bind mounts are on the node that took the call.
  const nodeIds = [...pinned, ...nodesOfVolumes(view, spec.labels), entryNodeId, ...others.map(({ nodeId }) => nodeId)];
  return [...new Set(nodeIds)];
}

/** Where the project with these labels has its volumes. Those that a constraint has put elsewhere do not count. */
export function nodesOfVolumes(view: StoreView, labels: Labels): string[] {
  const project = labels[PROJECT_LABEL];
  if (project === undefined) return [];
  const containers = containersOf(view, labels);
  const apart = new Set(
    containers.flatMap(({ spec }) => (spec.placement === undefined && isFirstReplica(spec) ? [] : spec.volumes)),
  );
  const mounted = new Set(containers.flatMap(({ spec }) => spec.volumes));
  return view
    .list('pin')
    .filter(
      ({ id, definition }) => (mounted.has(id) || definition?.labels[PROJECT_LABEL] === project) && !apart.has(id),
    )
    .sort((a, b) => Number(a.unused) - Number(b.unused))
    .map(({ nodeId }) => nodeId);
}

/** Compose creates a container's successor before it stops the container. */
export function replacedBy(view: StoreView, { labels }: StandaloneSpec): Pick<ContainerDemands, 'replaced'> {
  if (labels[NUMBER_LABEL] === undefined || labels[ONE_OFF_LABEL] === 'True') return {};
  const former = containersOf(view, labels).find(
    ({ spec, state }) =>
      state !== 'stopped' &&
      [SERVICE_LABEL, NUMBER_LABEL, ONE_OFF_LABEL].every((key) => spec.labels[key] === labels[key]),
  );
  if (former === undefined) return {};
  return { replaced: { nodeId: former.nodeId, nanoCpus: former.spec.nanoCpus, memoryBytes: former.spec.memoryBytes } };
}

function containersOf(view: StoreView, { [PROJECT_LABEL]: project }: Labels): StandaloneContainer[] {
  if (project === undefined) return [];
  return view
    .list('container')
    .filter(({ spec, state }) => state !== 'abandoned' && spec.labels[PROJECT_LABEL] === project);
}

/**
 * Whether this is replica 1 of a Compose service. Further replicas spread over the nodes, although Compose may choose
 * any of them for a reference to their service.
 */
function isFirstReplica({ labels }: StandaloneSpec): boolean {
  return (labels[NUMBER_LABEL] ?? '1') === '1';
}
