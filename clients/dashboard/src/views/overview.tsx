import type { MachineUsage } from '@skep/contracts';
import type { NodeSummary, TaskSummary } from '@skep/dashboard-model';
import { isTerminal } from '@skep/objects';
import type { ComponentChildren, VNode } from 'preact';
import { Link } from 'wouter-preact';
import { useFilter } from '../components/filter.tsx';
import { byName, countOf, formatBytes, formatCores } from '../components/format.ts';
import { Empty, Page, Section, useFirst } from '../components/layout.tsx';
import { Badge, describeTaskState, NodeBadge, Problems } from '../components/status.tsx';
import { useUsage } from '../components/usage.tsx';
import { cluster, countsOf, managerStatus, problems, problemsAbout } from '../session/cluster.ts';
import { Applications } from './applications.tsx';
import { Share } from './node/nodes.tsx';

const NODES_AT_ONCE = 48;
/** Up to this many tasks of a node are shown by name, and more as squares. */
const NAMED_TASKS_MAX = 12;
const SQUARES_MAX = 120;
/** A task that failed stays on the map this long. */
const FAILURE_SHOWN_MS = 5 * 60_000;
const LEGEND = [
  ['good', 'running'],
  ['busy', 'starting'],
  ['warn', 'unknown'],
  ['bad', 'failed'],
  ['idle', 'stopping'],
] as const;

export function Overview(): VNode {
  const isWell = problems.value.length === 0;
  return (
    <Page title="Overview" status={isWell && <Badge tone="good">No problems</Badge>}>
      {!isWell && (
        <Section title="Problems">
          <Problems problems={problems.value} />
        </Section>
      )}
      <Applications />
      <NodeMap />
    </Page>
  );
}

function Tile({ title, value, children }: { title: string; value: string; children: ComponentChildren }): VNode {
  return (
    <div class="card tile" role="group" aria-label={title}>
      <span class="muted">{title}</span>
      <strong>{value}</strong>
      <span class="muted">{children}</span>
    </div>
  );
}

function Quorum(): VNode | null {
  const status = managerStatus.value;
  if (status === undefined) return null;
  const voters = status.members.filter(({ voter }) => voter);
  const reachable = voters.filter(({ reachability }) => reachability === 'reachable').length;
  const needed = Math.floor(voters.length / 2) + 1;
  const leader = status.members.find(({ raftId }) => raftId === status.leaderRaftId);
  return (
    <Tile title="Quorum" value={`${reachable} of ${voters.length}`}>
      {leader === undefined ? 'no leader' : `${cluster().nameOfNode(leader.nodeId)} leads`}, {needed} needed
    </Tile>
  );
}

function Totals(): VNode {
  const picture = cluster();
  const workers = [...picture.nodes.values()].filter(({ hasWorker }) => hasWorker);
  const services = [...picture.services.values()];
  const counts = services.map(countsOf);
  const sum = (key: 'running' | 'unknown' | 'desired'): string =>
    counts.reduce((total, one) => total + one[key], 0).toLocaleString();
  const ready = workers.filter(({ state }) => state === 'ready').length;
  const stacks = new Set(services.map(({ stack }) => stack).filter(Boolean));
  return (
    <>
      <Tile title="Workers" value={`${ready.toLocaleString()} of ${workers.length.toLocaleString()}`}>
        ready
      </Tile>
      <Tile title="Services" value={services.length.toLocaleString()}>
        {countOf(stacks.size, 'stack')}
      </Tile>
      <Tile title="Tasks" value={`${sum('running')} of ${sum('desired')}`}>
        running{sum('unknown') !== '0' && `, ${sum('unknown')} unknown`}
      </Tile>
    </>
  );
}

function NodeMap(): VNode {
  const picture = cluster();
  const usage = useUsage('node');
  const { field, matches } = useFilter('Filter by node or service');
  const servicesOn = (id: string): string[] =>
    picture.tasksOnNode(id).map(({ serviceId }) => picture.services.get(serviceId)?.name ?? '');
  const rank = (node: NodeSummary): number => (problemsAbout('node', node.id).length > 0 ? 0 : node.hasWorker ? 1 : 2);
  const nodes = [...picture.nodes.values()]
    .filter(({ id, name }) => matches(name) || matches(name, ...servicesOn(id)))
    .sort((a, b) => rank(a) - rank(b) || byName(a, b));
  const { shown, more } = useFirst(nodes, NODES_AT_ONCE);
  const legend = (
    <div class="toolbar">
      <ul class="legend">
        {LEGEND.map(([tone, label]) => (
          <li key={tone} class={tone}>
            {label}
          </li>
        ))}
      </ul>
      {field}
    </div>
  );
  return (
    <Section title="Nodes" actions={legend}>
      <div class="tiles">
        <Quorum />
        <Totals />
      </div>
      {nodes.length === 0 && <Empty title="No node matches the filter" />}
      <div class="map">
        {shown.map((node) => (
          <NodeCard key={node.id} node={node} machine={usage?.get(node.id)?.machine} />
        ))}
      </div>
      {more}
    </Section>
  );
}

function NodeCard({ node, machine }: { node: NodeSummary; machine: MachineUsage | undefined }): VNode {
  const picture = cluster();
  const tasks = picture
    .tasksOnNode(node.id)
    .filter((task) => !isTerminal(task.state) || hasFailedLately(task))
    .map((task) => ({ ...task, ...describeTaskState(task), name: picture.nameOfTask(task) }))
    .sort(byName);
  const isNamed = tasks.length <= NAMED_TASKS_MAX;
  return (
    <article class="card node" aria-label={node.name}>
      <div class="title">
        <Link href={`/nodes/${node.id}`}>{node.name}</Link>
        <span class="muted">{node.role}</span>
        <NodeBadge node={node} />
      </div>
      {machine !== undefined && <Machine {...machine} />}
      <div class={isNamed ? 'chips' : 'squares'}>
        {tasks.slice(0, SQUARES_MAX).map((task) => {
          const label = `${task.name}: ${task.word}`;
          // Squares are too many to tab through. The node's own page lists them.
          return (
            <Link
              key={task.id}
              href={`/tasks/${task.id}`}
              class={task.tone}
              title={label}
              aria-label={label}
              tabIndex={isNamed ? 0 : -1}
            >
              {isNamed ? task.name : ''}
            </Link>
          );
        })}
        {tasks.length > SQUARES_MAX && <span class="muted">+{tasks.length - SQUARES_MAX}</span>}
        {tasks.length === 0 && <span class="muted">No tasks</span>}
      </div>
    </article>
  );
}

function hasFailedLately(task: TaskSummary): boolean {
  return describeTaskState(task).tone === 'bad' && task.atMs > Date.now() - FAILURE_SHOWN_MS;
}

function Machine(machine: MachineUsage): VNode {
  const figures = [
    ['CPU', machine.nanoCpus, machine.totalNanoCpus, formatCores],
    ['Memory', machine.memoryBytes, machine.totalMemoryBytes, formatBytes],
    ['Disk', machine.diskBytes, machine.totalDiskBytes, formatBytes],
  ] as const;
  return (
    <div class="machine">
      {figures.map(([name, used, total, format]) => (
        <Share key={name} used={used} total={total} label={`${name} ${Math.round((100 * used) / total)}%`}>
          {total === 0 ? `${name} unknown` : `of ${format(total)}`}
        </Share>
      ))}
    </div>
  );
}
