import type { Node } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';

export {
  type ListedService,
  listNetworks,
  listNodes,
  listServices,
  listTasks,
  listVolumes,
  READ,
} from '@skep/deploy/control';

/** Maps node IDs to names. A removed node maps to its ID. */
export function nodeNamer(nodes: readonly Node[]): (nodeId: string) => string {
  const names = new Map(nodes.map((node) => [node.id, hostnameOf(node)]));
  return (nodeId) => names.get(nodeId) ?? nodeId;
}
