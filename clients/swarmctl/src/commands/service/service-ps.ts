import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listTasks, READ } from '../../client/listing.ts';
import { resolveServices } from '../../client/service-reference.ts';
import { withSharedReads, withTasksReadAhead } from '../../client/shared-reads.ts';
import {
  addTaskListFlags,
  checkTaskListFlags,
  printTasks,
  type TaskListFlags,
} from '../../output/services/task-listing.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl service ps` */
export function addServicePs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('ps')
    .description('List the tasks of services, including terminated tasks')
    .argument('<service...>', 'Names or IDs');
  addTaskListFlags(command);
  addHostFlag(command);
  command.action(async (given: readonly string[], flags: TaskListFlags) => {
    checkTaskListFlags(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const control = withTasksReadAhead(withSharedReads(connection.control), given);
      const tasks = resolveServices(control, given, terminal).then(async (services) => {
        // A listing leaves out the tasks that the user may not see, but reading their service is denied.
        const reads = services.map((reference) => control.getService({ reference }, READ));
        return (await Promise.all([Promise.all(reads), listTasks(control, { services })]))[1];
      });
      await printTasks(connection, tasks, flags, terminal);
    });
  });
}
