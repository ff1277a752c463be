import type { UsageRow } from '@skep/contracts';
import type { NodeSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useFilter } from '../../components/filter.tsx';
import { byName, formatBytes, formatCores, toCores } from '../../components/format.ts';
import { Empty, Page } from '../../components/layout.tsx';
import { Badge, NodeBadge, NodeLink } from '../../components/status.tsx';
import { idOf, Table } from '../../components/table.tsx';
import { useUsage } from '../../components/usage.tsx';
import { cluster } from '../../session/cluster.ts';
import { Doctor } from './doctor.tsx';

const NEARLY_FULL = 0.9;

export function Nodes(): VNode {
  const picture = cluster();
  const usage = useUsage('node');
  const usageOf = ({ id, hasWorker }: NodeSummary): UsageRow | undefined => (hasWorker ? usage?.get(id) : undefined);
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
          ['Skep', (node) => <Version node={node} />],
          ['Tasks', ({ id }) => picture.tasksOnNode(id).filter(({ state }) => state === 'running').length],
          ['CPU', (node) => <Cpu row={usageOf(node)} />],
          ['Memory', (node) => <Memory row={usageOf(node)} />],
          ['Disk', (node) => <Disk row={usageOf(node)} />],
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

export function versionOf({ hasWorker, skepVersion }: NodeSummary): string {
  return hasWorker ? skepVersion || 'not reported' : '';
}

function Version({ node }: { readonly node: NodeSummary }): VNode {
  return (
    <>
      {versionOf(node) || '–'} {node.rebootRequired === true && <Badge tone="idle">reboot required</Badge>}
    </>
  );
}

interface UsageProps {
  readonly row: UsageRow | undefined;
}

function Cpu({ row }: UsageProps): VNode {
  const { nanoCpus = 0, totalNanoCpus = 0 } = row?.machine ?? {};
  return (
    <Share
      used={nanoCpus}
      total={totalNanoCpus}
      label={`${toCores(nanoCpus).toLocaleString()} of ${formatCores(totalNanoCpus)}`}
    >
      {row?.nanoCpus !== undefined && `tasks ${formatCores(row.nanoCpus)}`}
    </Share>
  );
}

function Memory({ row }: UsageProps): VNode {
  const { memoryBytes = 0, totalMemoryBytes = 0 } = row?.machine ?? {};
  return (
    <Share
      used={memoryBytes}
      total={totalMemoryBytes}
      label={`${formatBytes(memoryBytes)} of ${formatBytes(totalMemoryBytes)}`}
    >
      {row?.memoryBytes !== undefined && `tasks ${formatBytes(row.memoryBytes)}`}
    </Share>
  );
}

function Disk({ row }: UsageProps): VNode {
  const { diskBytes = 0, totalDiskBytes = 0 } = row?.machine ?? {};
  return (
    <Share
      used={diskBytes}
      total={totalDiskBytes}
      label={`${formatBytes(diskBytes)} of ${formatBytes(totalDiskBytes)}`}
    />
  );
}

interface ShareProps {
  /** Of the whole machine. The total is 0 if it is unknown. */
  readonly used: number;
  readonly total: number;
  readonly label: string;
  /** A note below the bar, or in its place. */
  readonly children?: string | false;
}

export function Share({ used, total, label, children }: ShareProps): VNode {
  if (total === 0) return <>{children || '–'}</>;
  return (
    <span class={used / total >= NEARLY_FULL ? 'share full' : 'share'}>
      {label}
      <progress aria-label={label} max={total} value={used} />
      <span class="muted">{children}</span>
    </span>
  );
}
