import type { TaskSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { byName, formatTime } from '../components/format.ts';
import { Gone } from '../components/gone.tsx';
import { Empty, Facts, Loaded, Notice, Page, Section, Tabs } from '../components/layout.tsx';
import { Logs } from '../components/logs.tsx';
import { Badge, describeTaskState, NodeLink, TaskBadge } from '../components/status.tsx';
import { Table } from '../components/table.tsx';
import { Terminal } from '../components/terminal.tsx';
import { UsageCharts } from '../components/usage.tsx';
import { cluster, hasRole } from '../session/cluster.ts';
import { useCall } from '../session/hooks.ts';

export function TaskPage({ id, tab }: { readonly id: string; readonly tab: string | undefined }): VNode {
  const picture = cluster();
  const task = picture.tasks.get(id);
  if (task === undefined) return <Gone kind="task" reference={id} />;
  const name = picture.nameOfTask(task);
  const base = `/tasks/${id}`;
  const service = [`/services/${task.serviceId}`, picture.services.get(task.serviceId)?.name ?? 'Service'] as const;
  const terminalTab = hasRole('operator') ? [[`${base}/terminal`, 'Terminal'] as const] : [];
  return (
    <Page title={name} parent={service} status={<TaskBadge task={task} />}>
      {task.note !== '' && <Notice tone={describeTaskState(task).tone === 'bad' ? 'bad' : 'warn'}>{task.note}</Notice>}
      <Tabs tabs={[[base, 'Details'], [`${base}/logs`, 'Logs'], ...terminalTab]} />
      {tab === undefined && <Details task={task} />}
      {tab === 'logs' && <Logs name={name} selection={{ services: [], tasks: [id] }} />}
      {tab === 'terminal' &&
        (hasRole('operator') ? <Terminal taskId={id} /> : <Empty title="A terminal needs the operator role" />)}
    </Page>
  );
}

function Details({ task: summary }: { readonly task: TaskSummary }): VNode {
  const { id, serviceId, nodeId, state, atMs } = summary;
  const details = useCall('getTask', { reference: id, stale: true }, `${state} ${summary.desiredState}`);
  return (
    <>
      <Loaded from={details}>
        {({ task: { spec, status, networks, desiredState } }) => (
          <Facts
            facts={[
              ['Node', <NodeLink id={nodeId} />],
              ['Since', formatTime(atMs)],
              ['Desired state', desiredState],
              ['Image', <code>{spec.container.image.replace(/@.*/, '')}</code>],
              [
                'Addresses',
                networks
                  .map(({ address }) => address)
                  .filter(Boolean)
                  .join(', '),
              ],
              ['Container', status.container && <code>{status.container.containerId.slice(0, 12)}</code>],
              ['Exit code', status.container?.exitCode],
            ]}
          />
        )}
      </Loaded>
      {state === 'running' && (
        <UsageCharts id={id} request={{ grouping: 'task', services: [serviceId], nodes: [nodeId] }} />
      )}
      {nodeId === '' && state === 'pending' && <Placement task={summary} />}
    </>
  );
}

function Placement({ task: { id, note } }: { readonly task: TaskSummary }): VNode {
  return (
    <Section title="Why it is pending">
      <Loaded from={useCall('explainTask', { reference: id, stale: true }, note)}>
        {({ summary, nodes }) => (
          <Table
            rows={nodes.map((node) => ({ ...node, name: cluster().nameOfNode(node.nodeId) })).sort(byName)}
            empty={<Empty title={summary} />}
            columns={[
              ['Node', ({ nodeId }) => <NodeLink id={nodeId} />],
              ['Verdict', ({ fits }) => <Badge tone={fits ? 'good' : 'warn'}>{fits ? 'fits' : 'ruled out'}</Badge>],
              ['Reason', ({ reason }) => reason.replace(/ \(1\)$/, '') || '–'],
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
