import type { SubscribeLogsRequest, Task } from '@skep/contracts';
import { isTerminal } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { followKinds, type StoreView } from '@skep/store';
import { resolveService, resolveTask } from '../../state/references.ts';

/** The services and tasks whose logs a client requested. Invariant: at least one set is not empty. */
export interface LogSelection {
  readonly serviceIds: ReadonlySet<string>;
  readonly taskIds: ReadonlySet<string>;
}

/** Resolves the request's names and ID prefixes. Throws RpcError if one matches no object, or several. */
export function resolveSelection(view: StoreView, request: SubscribeLogsRequest): LogSelection {
  if (request.services.length + request.tasks.length === 0) {
    throw new RpcError('invalid-argument', 'The request selects nothing. Specify at least one service or task.');
  }
  return {
    serviceIds: new Set(request.services.map((reference) => resolveService(view, reference).id)),
    taskIds: new Set(request.tasks.map((reference) => resolveTask(view, reference).id)),
  };
}

/** The tasks that currently match the selection, without duplicates. */
export function selectedTasks(view: StoreView, selection: LogSelection): readonly Task[] {
  const tasks = new Map<string, Task>();
  for (const serviceId of selection.serviceIds) {
    for (const task of view.tasksOfService(serviceId)) tasks.set(task.id, task);
  }
  for (const taskId of selection.taskIds) {
    const task = view.get('task', taskId);
    if (task !== undefined) tasks.set(taskId, task);
  }
  return [...tasks.values()];
}

/**
 * Whether the task's log can be read: its container has started and is not marked for removal. The engine closes the
 * log stream of a container that has not started, so reading it too early would miss its later output.
 */
export function hasLog({ nodeId, status, desiredState }: Task): boolean {
  const { containerId = '', pid = 0 } = status.container ?? {};
  const hasStarted = pid > 0 || isTerminal(status.state);
  return nodeId !== '' && containerId !== '' && hasStarted && desiredState !== 'remove';
}

/** Whether the task should be running but has no log yet. Clients get a warning about such tasks. */
export function isMissing(task: Task): boolean {
  return task.desiredState === 'running' && !isTerminal(task.status.state) && !hasLog(task);
}

/** Whether the task will never have a log: it was removed, or it ended without one. */
export function isSilent(view: StoreView, taskId: string): boolean {
  const task = view.get('task', taskId);
  return task === undefined || (isTerminal(task.status.state) && !hasLog(task));
}

/** Whether the change may alter which nodes have logs for the selection. */
export const affectsSelection = followKinds<boolean, [LogSelection]>(
  {
    task: ({ object }, { serviceIds, taskIds }) => serviceIds.has(object.serviceId) || taskIds.has(object.id),
    service: ({ object }, { serviceIds }) => serviceIds.has(object.id),
    node: () => true,
  },
  false,
);
