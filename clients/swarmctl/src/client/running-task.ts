import type { Task } from '@skep/contracts';
import { CliError, failedWith } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';
import { listTasks, READ } from './listing.ts';

/** A task's container, and where it is. */
export interface TaskContainer {
  readonly taskId: string;
  readonly nodeId: string;
  readonly containerId: string;
}

export const TASK_REFERENCE_HELP = 'Service (its first running task), SERVICE.SLOT, or task ID';

/** The container that a reference stands for. A task that is named by its ID need not be running. */
export async function findTaskContainer(
  { control }: Pick<Connection, 'control'>,
  reference: string,
): Promise<TaskContainer> {
  const tasksOf = (service: string): Promise<readonly Task[] | undefined> =>
    unlessMissing(listTasks(control, { services: [service] }));
  const ofService = await tasksOf(reference);
  if (ofService !== undefined) return firstRunning(ofService, reference, reference);
  const [, service = '', slot = ''] = /^(.+)\.([^.]+)$/.exec(reference) ?? [];
  const inSlot = (service === '' ? undefined : await tasksOf(service))?.filter((task) =>
    task.slot === 0 ? task.nodeId.startsWith(slot) : String(task.slot) === slot,
  );
  if (inSlot !== undefined) return firstRunning(inSlot, reference, service);
  const task = (await unlessMissing(control.getTask({ reference }, READ)))?.task;
  if (task === undefined) {
    throw new CliError('failed', `There is no service or task "${reference}". Run "swarmctl task ls" to list tasks.`);
  }
  const container = containerOf(task);
  if (container !== undefined) return container;
  throw new CliError('failed', `Task ${task.id} has no container: it is ${task.status.state}.`);
}

export function containerOf({ id: taskId, nodeId, status }: Task): TaskContainer | undefined {
  const containerId = status.container?.containerId ?? '';
  return containerId === '' ? undefined : { taskId, nodeId, containerId };
}

/** A container that is still waiting for its health check counts too, after the healthy ones. A down node's is last. */
function firstRunning(tasks: readonly Task[], reference: string, service: string): TaskContainer {
  const rank = ({ status, stranded }: Task): number => (stranded === true ? 2 : status.state === 'running' ? 0 : 1);
  const [first] = tasks
    .filter(({ status, desiredState }) => ['running', 'starting'].includes(status.state) && desiredState === 'running')
    .sort((a, b) => rank(a) - rank(b) || a.slot - b.slot)
    .flatMap((task) => containerOf(task) ?? []);
  if (first !== undefined) return first;
  throw new CliError('failed', `"${reference}" has no running task. Run "swarmctl service ps ${service}" to see why.`);
}

function unlessMissing<T>(call: Promise<T>): Promise<T | undefined> {
  return call.catch((error: unknown) => {
    if (failedWith(error, 'not-found')) return undefined;
    throw error;
  });
}
