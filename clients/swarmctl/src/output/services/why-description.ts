import type { ExplainTaskResponse, NodeVerdict } from '@skep/contracts';
import { escapeLine } from '../../cli/escape.ts';
import { asSentence } from '../formatting/format.ts';
import { renderTable } from '../formatting/table.ts';
import { taskName } from './task-rows.ts';

const REASON_HEADER = ['NODES', 'REFUSED BECAUSE', 'EXAMPLES'] as const;
const NODE_HEADER = ['NODE', 'FITS', 'FAILURES', 'AFFINITY', 'COPIES', 'TASKS', 'RESERVED', 'REASON'] as const;

/** The summary, the rejection reasons with their counts, and the nodes in order of preference. */
export function describeWhy(answer: ExplainTaskResponse, nameOf: (nodeId: string) => string): string {
  const { task, summary, reasons, nodes, strategy, nodeCount } = answer;
  const parts = [
    `${taskName(task, { noResolve: false })} (${task.status.state}): ${escapeLine(asSentence(summary))}\n`,
  ];
  if (reasons.length > 0) {
    const rows = reasons.map(({ nodeCount: count, text, nodeIds }) => {
      const more = count > nodeIds.length ? ', …' : '';
      return [String(count), text, `${nodeIds.map(nameOf).join(', ')}${more}`];
    });
    parts.push(renderTable(REASON_HEADER, rows));
  }
  if (nodes.length > 0) {
    parts.push(
      renderTable(
        NODE_HEADER,
        nodes.map((node) => nodeRow(node, task.nodeId, nameOf)),
      ),
    );
    const left = nodeCount - nodes.length;
    parts.push(`Strategy ${strategy}${left > 0 ? `; ${left} more nodes are not shown` : ''}.\n`);
  }
  return parts.join('\n');
}

function nodeRow(node: NodeVerdict, ownNodeId: string, nameOf: (nodeId: string) => string): readonly string[] {
  return [
    `${nameOf(node.nodeId)}${node.nodeId === ownNodeId ? ' *' : ''}`,
    node.fits ? 'yes' : 'no',
    String(node.failures),
    String(node.affinity),
    String(node.copies),
    String(node.tasks),
    `${(node.reservedPermille / 10).toFixed(1)}%`,
    node.reason,
  ];
}
