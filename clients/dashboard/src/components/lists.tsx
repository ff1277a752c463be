import type { ServiceSummary, TaskSummary } from '@skep/dashboard-model';
import { isTerminal } from '@skep/objects';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { cluster, countsOf } from '../session/cluster.ts';
import { byName, describeSchedule, formatPorts, formatTime } from './format.ts';
import { Empty, Message } from './layout.tsx';
import { NodeLink, ServiceBadge, TaskBadge } from './status.tsx';
import { idOf, Table } from './table.tsx';

export function ServiceTable({
  services,
  empty,
}: {
  readonly services: readonly ServiceSummary[];
  readonly empty: VNode;
}): VNode {
  return (
    <Table
      rows={services.toSorted(byName)}
      keyOf={idOf}
      empty={empty}
      columns={[
        ['Service', ({ id, name }) => <Link href={`/services/${id}`}>{name}</Link>],
        ['State', (service) => <ServiceBadge service={service} />],
        ['Tasks', describeCounts],
        ['Image', ({ image }) => <code>{image}</code>],
        ['Ports', ({ ports }) => formatPorts(ports) || '–'],
      ]}
    />
  );
}

export function describeCounts(service: ServiceSummary): string {
  const { lastRun, mode, schedule } = service;
  if (mode.endsWith('job')) {
    const run = lastRun ? `${lastRun.completedTasks} of ${lastRun.desiredTasks} completed` : 'not run yet';
    if (schedule === undefined) return run;
    return `${run}; schedule ${describeSchedule(schedule)}${schedule.suspend ? ', suspended' : ''}`;
  }
  const { running, unknown, desired, completed } = countsOf(service);
  if (completed > 0 && desired === 0) return `${completed} of ${completed} completed`;
  return `${running} of ${desired}${mode === 'global' ? ' (global)' : ''}${unknown > 0 ? `, ${unknown} unknown` : ''}`;
}

/** Live tasks by name, then ended ones, the newest first. */
export function TaskTable({ tasks }: { readonly tasks: readonly TaskSummary[] }): VNode {
  const picture = cluster();
  const named = (task: TaskSummary): { readonly name: string } => ({ name: picture.nameOfTask(task) });
  // Comparing names is slow, and a service's replicas differ only in their slots.
  const live = tasks
    .filter(({ state }) => !isTerminal(state))
    .sort((a, b) => (a.serviceId === b.serviceId && a.slot - b.slot) || byName(named(a), named(b)));
  const ended = tasks.filter(({ state }) => isTerminal(state)).sort((a, b) => b.atMs - a.atMs);
  return (
    <Table
      rows={[...live, ...ended]}
      keyOf={idOf}
      empty={<Empty title="No tasks" />}
      columns={[
        ['Task', (task) => <Link href={`/tasks/${task.id}`}>{picture.nameOfTask(task)}</Link>],
        ['State', (task) => <TaskBadge task={task} />],
        ['Node', ({ nodeId }) => <NodeLink id={nodeId} />],
        ['Since', ({ atMs }) => <time>{formatTime(atMs)}</time>],
        ['Reason', ({ note }) => <Message>{note || '–'}</Message>],
      ]}
    />
  );
}
