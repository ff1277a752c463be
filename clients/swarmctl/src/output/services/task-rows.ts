import { formatPort } from '@skep/compose/values';
import { compareText } from '@skep/base';
import type { Task } from '@skep/contracts';
import { compareTaskStates, isTerminal, positionOfTask } from '@skep/objects';
import { describeAge } from '../formatting/age.ts';
import { capitalise, shortId, truncate } from '../formatting/format.ts';
import { withoutDigest } from './service-rows.ts';
import { roomInColumn } from '../formatting/table.ts';

export const TASK_HEADER = ['ID', 'NAME', 'IMAGE', 'NODE', 'DESIRED STATE', 'CURRENT STATE', 'ERROR', 'PORTS'] as const;

/** As much of an error as Docker's tables show; more where the terminal has room. */
const ERROR_LENGTH = 40;

export interface TaskRowOptions {
  /** From a node's id to its name. */
  readonly nodeNameOf: (nodeId: string) => string;
  readonly nowMs: number;
  /** Whole ids and errors. */
  readonly noTrunc: boolean;
  /** Ids instead of names. */
  readonly noResolve: boolean;
  /** Names alone, without the mark of what a slot held before. */
  readonly isUnmarked?: boolean;
  /** Characters in a line of the terminal; undefined when there is none. */
  readonly lineLength?: number | undefined;
}

/**
 * Rows of `service ps` and `task ls`, for tasks in the order of `sortTasks`. The reason a task is waiting is never
 * truncated, because it is what the user needs. Past errors are truncated to fit.
 */
export function taskRows(tasks: readonly Task[], options: TaskRowOptions): readonly (readonly string[])[] {
  const rows = wholeRows(tasks, options);
  if (options.noTrunc) return rows;
  const room =
    options.lineLength === undefined ? 0 : roomInColumn('ERROR', { header: TASK_HEADER, rows }, options.lineLength);
  const quotes = 2;
  const length = Math.max(ERROR_LENGTH, room - quotes);
  return rows.map((row, at) => {
    const task = tasks[at];
    if (task === undefined || isWaiting(task)) return row;
    return row.map((cell, column) =>
      TASK_HEADER[column] === 'ERROR' ? quoted(truncate(errorOf(task), length)) : cell,
    );
  });
}

function wholeRows(tasks: readonly Task[], options: TaskRowOptions): readonly (readonly string[])[] {
  let slotBefore: string | undefined;
  return tasks.map((task) => {
    const slot = slotKey(task);
    const isEarlier = slot === slotBefore;
    slotBefore = slot;
    return [
      options.noTrunc ? task.id : shortId(task.id),
      // What the slot held before hangs below what it holds now.
      `${isEarlier && options.isUnmarked !== true ? ' \\_ ' : ''}${taskName(task, options)}`,
      options.noTrunc ? task.spec.container.image : withoutDigest(task.spec.container.image),
      options.noResolve ? task.nodeId : options.nodeNameOf(task.nodeId),
      capitalise(task.desiredState),
      `${capitalise(task.status.state)} ${describeAge(task.status.timestampMs, options.nowMs)}`,
      quoted(errorOf(task)),
      hostPorts(task),
    ];
  });
}

/** By service and slot, the newest attempt of each slot first. */
export function sortTasks(tasks: readonly Task[]): readonly Task[] {
  return tasks.toSorted(
    (a, b) =>
      compareText(a.serviceName, b.serviceName) ||
      compareText(a.serviceId, b.serviceId) ||
      a.slot - b.slot ||
      (a.slot === 0 ? compareText(a.nodeId, b.nodeId) : 0) ||
      positionOfTask(b) - positionOfTask(a) ||
      compareText(b.id, a.id),
  );
}

/** The service name and slot (web.1), or the node for a global service (web.NODEID). */
export function taskName(task: Task, options: { readonly noResolve: boolean }): string {
  return `${options.noResolve ? task.serviceId : task.serviceName}.${task.slot === 0 ? task.nodeId : task.slot}`;
}

function slotKey(task: Task): string {
  return `${task.serviceId}.${task.slot === 0 ? task.nodeId : task.slot}`;
}

/** What is wrong comes before what is waited for. */
function errorOf({ status, stopReason, holdReason, stranded }: Task): string {
  if (stranded === true) return 'its node is down';
  if (status.state === 'complete' && stopReason !== undefined) return '';
  return (
    status.error || (stopReason ?? holdReason ?? (status.warning === undefined ? '' : `warning: ${status.warning}`))
  );
}

/** Whether the task is still to run. */
function isWaiting({ status, desiredState }: Task): boolean {
  return !isTerminal(desiredState) && compareTaskStates(status.state, 'running') < 0;
}

function quoted(error: string): string {
  return error === '' ? '' : `"${error}"`;
}

function hostPorts(task: Task): string {
  return (task.status.hostPorts?.ports ?? task.ports)
    .filter((port) => port.publishMode === 'host')
    .map(formatPort)
    .join(', ');
}
