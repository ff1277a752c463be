import type { Node } from '@skep/contracts';

export {
  type ListedService,
  listNetworks,
  listNodes,
  listServices,
  listTasks,
  listVolumes,
  READ,
} from '@skep/deploy/control';

/** A node's hostname, or its ID if it has not reported one. */
export function nodeName(node: Node): string {
  return node.description?.hostname || node.id;
}

/** Maps node IDs to names. A removed node maps to its ID. */
export function nodeNamer(nodes: readonly Node[]): (nodeId: string) => string {
  const names = new Map(nodes.map((node) => [node.id, nodeName(node)]));
  return (nodeId) => names.get(nodeId) ?? nodeId;
}
