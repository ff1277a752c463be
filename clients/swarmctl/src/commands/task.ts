import type { TaskState } from '@skep/contracts';
import type { Command } from 'commander';
import { withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { resolveServices } from '../client/service-reference.ts';
import { addInspectFlags, type InspectFlags, printInspection } from '../output/formatting/inspection.ts';
import { listNodes, listTasks, nodeNamer, READ } from '../client/listing.ts';
import { describeTask } from '../output/services/task-description.ts';
import { repeatable } from '../spec/service-flags.ts';
import {
  addTaskListFlags,
  checkTaskListFlags,
  printTasks,
  type TaskListFlags,
} from '../output/services/task-listing.ts';
import type { Terminal } from '../cli/terminal.ts';

/** What is listed without --all: what the managers want to run. */
const WANTED_STATES: readonly TaskState[] = ['ready', 'running', 'complete'];

interface TaskLsFlags extends TaskListFlags {
  readonly service?: readonly string[];
  readonly node?: readonly string[];
  readonly all?: boolean;
}

/** `swarmctl task …` */
export function addTask(program: Command, terminal: Terminal): void {
  const task = program.command('task').description('List and inspect tasks');
  addTaskLs(task, terminal);
  addTaskInspect(task, terminal);
}

function addTaskLs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('ls')
    .alias('list')
    .description('List the tasks of all services')
    .addOption(repeatable('--service <service>', 'Only show tasks of this service'))
    .addOption(repeatable('--node <node>', 'Only show tasks on this node'))
    .option('-a, --all', 'Include terminated tasks');
  addTaskListFlags(command);
  addHostFlag(command);
  command.action(async (flags: TaskLsFlags) => {
    checkTaskListFlags(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const tasks = listTasks(connection.control, {
        services: await resolveServices(connection.control, flags.service ?? [], terminal),
        nodes: flags.node ?? [],
        desiredStates: flags.all === true ? [] : WANTED_STATES,
      });
      await printTasks(connection, tasks, flags, terminal);
    });
  });
}

function addTaskInspect(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('inspect')
    .description('Show details of tasks')
    .argument('<task...>', 'Task IDs or ID prefixes');
  addInspectFlags(command);
  addHostFlag(command);
  command.action(async (references: readonly string[], flags: InspectFlags) => {
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const found = await Promise.all(references.map((reference) => control.getTask({ reference }, READ)));
      const { nodes } = flags.pretty === true ? await listNodes(control) : { nodes: [] };
      const nameOf = nodeNamer(nodes);
      const objects = found.map(({ task }) => task);
      const pretty = () => objects.map((task) => describeTask(task, nameOf(task.nodeId), terminal.now()));
      await printInspection(terminal.out, flags, { objects, pretty }, control);
    });
  });
}
