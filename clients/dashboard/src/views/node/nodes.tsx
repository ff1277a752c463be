import type { NodeSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useFilter } from '../../components/filter.tsx';
import { byName, formatBytes, formatCpu } from '../../components/format.ts';
import { Empty, Page } from '../../components/layout.tsx';
import { NodeBadge, NodeLink } from '../../components/status.tsx';
import { idOf, Table } from '../../components/table.tsx';
import { useUsage } from '../../components/usage.tsx';
import { cluster } from '../../session/cluster.ts';
import { Doctor } from './doctor.tsx';

export function Nodes(): VNode {
  const picture = cluster();
  const usage = useUsage('node');
  const { field, matches } = useFilter('Filter by name or label');
  const nodes = [...picture.nodes.values()].filter((node) => matches(node.name, node.address, ...labelsOf(node)));
  return (
    <Page title="Nodes" actions={field}>
      <Table
        rows={nodes.sort(byName)}
        keyOf={idOf}
        empty={<Empty title="No node matches the filter" />}
        columns={[
          ['Node', ({ id }) => <NodeLink id={id} />],
          ['State', (node) => <NodeBadge node={node} />],
          ['Role', ({ role }) => role],
          ['Tasks', ({ id }) => picture.tasksOnNode(id).filter(({ state }) => state === 'running').length],
          ['CPU', ({ id, nanoCpus }) => <Share used={usage?.get(id)?.nanoCpus} total={nanoCpus} format={formatCpu} />],
          [
            'Memory',
            ({ id, memoryBytes }) => (
              <Share used={usage?.get(id)?.memoryBytes} total={memoryBytes} format={formatBytes} />
            ),
          ],
          ['Labels', (node) => labelsOf(node).join(', ') || '–'],
        ]}
      />
      <Doctor nodeIds={[]} />
    </Page>
  );
}

export function labelsOf({ labels }: NodeSummary): readonly string[] {
  return Object.entries(labels).map((pair) => pair.join('='));
}

function Share({
  used,
  total,
  format,
}: {
  used: number | undefined;
  total: number;
  format: (value?: number) => string;
}): VNode {
  if (used === undefined || total === 0) return <>–</>;
  return (
    <span class="share">
      <progress aria-label={`${format(used)} of ${format(total)}`} max={total} value={used} />
      {format(used)}
    </span>
  );
}
