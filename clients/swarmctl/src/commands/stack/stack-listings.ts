import { present } from '@skep/compose/values';
import { stackOf } from '@skep/deploy';
import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices, listTasks, READ } from '../../client/listing.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/formatting/format.ts';
import { sortByName } from '../../output/formatting/selection.ts';
import {
  addServiceListFlags,
  checkServiceListFlags,
  printServices,
  type ServiceListFlags,
} from '../../output/services/service-listing.ts';
import { servicesOfStack } from '../../client/stack-members.ts';
import {
  addTaskListFlags,
  checkTaskListFlags,
  printTasks,
  type TaskListFlags,
} from '../../output/services/task-listing.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';

/** `swarmctl stack ls` */
export function addStackLs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('ls')
    .alias('list')
    .description('List stacks')
    .option('-q, --quiet', 'Only show names')
    .option('--format <format>', LIST_FORMATS);
  addHostFlag(command);
  command.action(async (flags: ListFlags) => {
    checkListFormat(flags);
    await withConnection(addressFor(command, terminal), async ({ control, problems }) => {
      const [services, listed] = await Promise.all([
        listServices(control, { withoutStatuses: true }),
        flags.quiet === true ? undefined : problems.listProblems({}, READ),
      ]);
      const counts = new Map<string, number>();
      for (const { service } of services) {
        const name = stackOf(service);
        if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + 1);
      }
      const operations = new Map(
        listed?.activities?.items.flatMap(({ stack, operation, reason }) =>
          operation ? [[stack, `${operation}: ${reason}`]] : [],
        ),
      );
      const stacks = sortByName([...counts], ([name]) => name);
      const isBusy = stacks.some(([name]) => operations.has(name));
      printListing(terminal.out, flags, {
        header: ['NAME', 'SERVICES', ...(isBusy ? ['OPERATION'] : [])],
        rows: stacks.map(([name, count]) => [name, String(count), ...(isBusy ? [operations.get(name) ?? '-'] : [])]),
        objects: stacks.map(([name, services]) => ({ name, services, ...present('operation', operations.get(name)) })),
        ids: stacks.map(([name]) => name),
      });
    });
  });
}

/** `swarmctl stack services` */
export function addStackServices(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('services')
    .description('List the services in a stack')
    .argument('[stack]', STACK_ARGUMENT);
  addServiceListFlags(command);
  addHostFlag(command);
  command.action(async (given: string | undefined, flags: ServiceListFlags) => {
    checkServiceListFlags(flags);
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      printServices(await servicesOfStack(connection, stack), flags, terminal);
    });
  });
}

/** `swarmctl stack ps` */
export function addStackPs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('ps')
    .description('List the tasks in a stack, including terminated tasks')
    .argument('[stack]', STACK_ARGUMENT);
  addTaskListFlags(command);
  addHostFlag(command);
  command.action(async (given: string | undefined, flags: TaskListFlags) => {
    checkTaskListFlags(flags);
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const tasks = servicesOfStack(connection, stack).then((listed) =>
        listTasks(connection.control, { services: listed.map(({ service }) => service.id) }),
      );
      await printTasks(connection, tasks, flags, terminal);
    });
  });
}
