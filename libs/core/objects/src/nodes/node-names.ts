import type { Node } from '@skep/contracts';

/** The name of a node in messages: its host name, or its ID until it has reported one. */
export function hostnameOf(node: Node): string {
  return node.description?.hostname || node.id;
}

/** The same for a node that may have been removed. */
export function hostnameIn(view: { get(kind: 'node', id: string): Node | undefined }, nodeId: string): string {
  return view.get('node', nodeId)?.description?.hostname || nodeId;
}
