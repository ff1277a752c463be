import type { Service } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { didYouMean, lookUpService } from '../../client/service-reference.ts';
import { withSharedReads } from '../../client/shared-reads.ts';
import { addLogFlags, type LogFlags, readLogRange, showLogs } from '../log-streams.ts';

const EXAMPLES = `
In the folder of a Compose project, db also means the stack's service STACK_db.

Examples:
  swarmctl service logs web                    all logs of web so far
  swarmctl service logs -f --tail 20 web db    the last 20 lines of each task, then new lines
  swarmctl service logs --since 10m -t web     the last ten minutes, with timestamps`;

/** `swarmctl service logs` */
export function addServiceLogs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('logs')
    .description('Fetch the logs of services or tasks')
    .argument('<service|task...>', 'Service names or IDs, or task IDs, including removed ones');
  addLogFlags(command).addHelpText('after', EXAMPLES);
  addHostFlag(command);
  command.action(async (given: readonly string[], flags: LogFlags) => {
    const range = readLogRange(flags, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const control = withSharedReads(connection.control);
      const lookups = await Promise.all(given.map((one) => lookUpService(control, one, terminal)));
      const references = lookups.map(({ reference }) => reference);
      const { services, taskIds, unknown } = await resolve(control, references);
      const request = { ...range, services: [...services.map(({ id }) => id), ...unknown], tasks: taskIds };
      try {
        await showLogs(connection, { flags, services }, terminal, (stream) => stream(request));
      } catch (error) {
        // Of several, only the manager knows which is not in the archive, and its error names that one.
        const missing = unknown.length === 1 ? unknown[0] : undefined;
        if (missing === undefined || !failedWith(error, 'not-found')) throw error;
        const suggestions = lookups.find(({ reference }) => reference === missing)?.suggestions ?? [];
        const remedy = suggestions.length > 0 ? didYouMean(suggestions) : 'List services with "swarmctl service ls".';
        throw new CliError('failed', `No service or task "${missing}" was found. ${remedy}`);
      }
    });
  });
}

/** Each reference as a service, else as a task. The manager looks for the unknown ones in the archive. */
async function resolve(
  control: Connection['control'],
  references: readonly string[],
): Promise<{ readonly services: Service[]; readonly taskIds: string[]; readonly unknown: string[] }> {
  const found = { services: [] as Service[], taskIds: [] as string[], unknown: [] as string[] };
  for (const reference of references) {
    const service = (await control.getService({ reference }, READ).catch(unlessNotFound))?.service;
    const task = service ? undefined : (await control.getTask({ reference }, READ).catch(unlessNotFound))?.task;
    if (service !== undefined) found.services.push(service);
    else if (task !== undefined) found.taskIds.push(task.id);
    else found.unknown.push(reference);
  }
  return found;
}

function unlessNotFound(error: unknown): undefined {
  if (!failedWith(error, 'not-found')) throw error;
  return undefined;
}
