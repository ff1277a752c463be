import type { Task } from '@skep/contracts';
import { listedDesiredState } from '@skep/objects';
import type { Command } from 'commander';
import type { Connection } from '../../client/connection.ts';
import { listNodes, nodeNamer } from '../../client/listing.ts';
import { checkListFormat, isForTemplate, type ListFlags, printListing } from '../formatting/format.ts';
import { sortTasks, TASK_HEADER, taskName, taskRows } from './task-rows.ts';
import { addListFlags, beginsWith, type Filters, readFilters } from '../formatting/selection.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** The flags of every listing of tasks. */
export interface TaskListFlags extends ListFlags {
  readonly trunc: boolean;
  readonly resolve: boolean;
}

interface ListedTask {
  readonly task: Task;
  readonly nodeName: string;
}

const FILTERS = {
  id: ({ task }, given) => task.id.startsWith(given),
  name: ({ task }, given) => beginsWith(taskName(task, { noResolve: false }), given),
  node: ({ task, nodeName }, given) => task.nodeId.startsWith(given) || nodeName === given,
  'desired-state': ({ task }, given) => listedDesiredState(task) === given.toLowerCase(),
} satisfies Filters<ListedTask>;

export function addTaskListFlags(command: Command): void {
  addListFlags(command, FILTERS);
  command.option('--no-trunc', 'Do not truncate output').option('--no-resolve', 'Do not map IDs to names');
}

/** Rejects invalid flags. Call it before making any request. */
export function checkTaskListFlags(flags: TaskListFlags): void {
  checkListFormat(flags);
  readFilters(flags, FILTERS);
}

/** Prints tasks by service and slot, with the names of their nodes, which it reads while the tasks are listed. */
export async function printTasks(
  connection: Connection,
  listing: Promise<readonly Task[]>,
  flags: TaskListFlags,
  terminal: Terminal,
): Promise<void> {
  const isForPeople = flags.resolve && flags.format !== 'json' && flags.quiet !== true;
  const needsNames = isForPeople || flags.filter !== undefined;
  const [tasks, named] = await Promise.all([listing, needsNames ? listNodes(connection.control) : undefined]);
  const nodeNameOf = nodeNamer(named?.nodes ?? []);
  const isSelected = readFilters(flags, FILTERS);
  const sorted = sortTasks(tasks.filter((task) => isSelected({ task, nodeName: nodeNameOf(task.nodeId) })));
  const rows = taskRows(sorted, {
    nodeNameOf,
    nowMs: terminal.now(),
    noTrunc: !flags.trunc,
    noResolve: !flags.resolve,
    isUnmarked: isForTemplate(flags),
    lineLength: terminal.out.isTty ? terminal.out.columns : undefined,
  });
  printListing(terminal.out, flags, { header: TASK_HEADER, rows, objects: sorted, ids: sorted.map(({ id }) => id) });
}
