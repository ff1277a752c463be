import type { Node } from '@skep/contracts';
import { capitalise } from '../formatting/format.ts';
import { faultsOf } from './node-faults.ts';

export const NODE_HEADER = ['ID', 'HOSTNAME', 'STATUS', 'AVAILABILITY', 'MANAGER STATUS', 'ENGINE VERSION'] as const;

/** Rows of `node ls`, by host name. */
export function nodeRows(nodes: readonly Node[], selfNodeId: string, nowMs: number): readonly (readonly string[])[] {
  return nodes.map((node) => [
    node.id === selfNodeId ? `${node.id} *` : `${node.id}  `,
    node.description?.hostname ?? '',
    nodeStatus(node, nowMs),
    `${capitalise(node.spec.availability)}${node.evacuation === undefined ? '' : ' (rebooting)'}`,
    managerStatus(node),
    node.description?.engine.version ?? '',
  ]);
}

/**
 * What can be expected of the node. One that only manages can run nothing, so it is never "Ready". One
 * that takes no tasks because of a fault has that in place of "Ready"; other faults follow in parentheses.
 */
function nodeStatus(node: Node, nowMs: number): string {
  if (runsWorker(node)) {
    const faults = faultsOf(node, nowMs);
    const blocking = faults.find(({ blocksTasks }) => blocksTasks);
    if (blocking !== undefined) return capitalise(blocking.kind);
    const kinds = [...new Set(faults.map(({ kind }) => kind))];
    return `${capitalise(node.status.state)}${kinds.length === 0 ? '' : ` (${kinds.join(', ')})`}`;
  }
  switch (node.manager?.reachability) {
    case 'reachable':
      return 'No worker';
    case 'unreachable':
      return 'Down';
    case 'unknown':
    case undefined:
      return 'Unknown';
  }
}

/** False for a node that has only reported a manager process. */
export function runsWorker(node: Node): boolean {
  const { version = '', problem = '' } = node.description?.engine ?? {};
  return version !== '' || problem !== '';
}

export function managerStatus(node: Node): string {
  if (node.manager === undefined) return '';
  return node.manager.leader ? 'Leader' : capitalise(node.manager.reachability ?? 'unknown');
}
