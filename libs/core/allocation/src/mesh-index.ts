import { type Change, type StoreView, updateOf } from '@skep/store';

/**
 * The mesh address, mark and routing table of a node are made from its index, which must fit 16 bits. The last address
 * is the broadcast's, and the two before it the data plane's own.
 */
const MESH_INDEX_MAX = 65_532;

/** Gives each node without a mesh index the lowest free one. */
export function computeMeshIndexes(view: StoreView): Change[] {
  const nodes = view.list('node');
  if (nodes.every((node) => node.meshIndex !== 0)) return [];
  const taken = new Set(nodes.map((node) => node.meshIndex));
  const changes: Change[] = [];
  let candidate = 1;
  for (const node of nodes) {
    if (node.meshIndex !== 0) continue;
    while (taken.has(candidate)) candidate += 1;
    // Beyond the maximum the node stays without an index, and so without networks.
    if (candidate > MESH_INDEX_MAX) break;
    taken.add(candidate);
    changes.push(updateOf('node', { ...node, meshIndex: candidate }));
  }
  return changes;
}
