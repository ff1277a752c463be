import { setTimeout as delay } from 'node:timers/promises';
import type { Command } from 'commander';
import { failedWith } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices } from '../../client/listing.ts';
import { servicesOfStack } from '../../client/stack-members.ts';
import { addLogFlags, type LogFlags, type LogRange, type LogStreamer, readLogRange, showLogs } from '../log-streams.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';

/** While following, the stack is checked for new services this often. */
const LIST_PERIOD_MS = 2_000;

const EXAMPLES = `
Without --since, --tail leaves out ended tasks, except the last of a replica that is not running or has just crashed.

Examples:
  swarmctl stack logs                      all logs of this directory's stack, in time order
  swarmctl stack logs -f --tail 20 shop    the last 20 lines of each task, then new lines`;

/** `swarmctl stack logs` */
export function addStackLogs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('logs')
    .description('Fetch the logs of all services in a stack')
    .argument('[stack]', STACK_ARGUMENT);
  addLogFlags(command).addHelpText('after', EXAMPLES);
  addHostFlag(command);
  command.action(async (given: string | undefined, flags: LogFlags) => {
    const asked = readLogRange(flags, terminal);
    const range = asked.tail !== undefined && asked.sinceAtMs === undefined ? { ...asked, skipReplaced: true } : asked;
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const services = (await servicesOfStack(connection, stack)).map(({ service }) => service);
      const ids = services.map(({ id }) => id);
      await showLogs(connection, { flags, services }, terminal, (stream) =>
        range.follow
          ? followStack(connection, { stack, ids, range }, stream)
          : stream({ ...range, services: ids, tasks: [] }),
      );
    });
  });
}

/** Services that appear later get another stream, from their first line. Ends when the last stream has. */
async function followStack(
  { control }: Connection,
  { stack, ids, range }: { readonly stack: string; readonly ids: readonly string[]; readonly range: LogRange },
  stream: LogStreamer,
): Promise<void> {
  const { tail: _, skipReplaced: __, ...fromStart } = range;
  const open = new Set<Promise<void>>();
  const over = new AbortController();
  const failures: unknown[] = [];
  const track = (streaming: Promise<void>): void => {
    const tracked = streaming
      .catch((error: unknown) => void failures.push(error))
      .then(() => {
        open.delete(tracked);
        if (open.size === 0 || failures.length > 0) over.abort();
      });
    open.add(tracked);
  };
  track(stream({ ...range, services: ids, tasks: [] }));
  for (let known = ids; await delay(LIST_PERIOD_MS, true, { signal: over.signal }).catch(() => false); ) {
    // If the managers stay away, the streams fail and say so.
    const listed = await listServices(control, { stack }).catch(() => undefined);
    const current = listed?.map(({ service }) => service.id);
    const added = current?.filter((id) => !known.includes(id)) ?? [];
    known = current ?? known;
    if (added.length > 0) track(stream({ ...fromStart, services: added, tasks: [] }).catch(unlessRemoved));
  }
  if (failures.length > 0) throw failures[0];
}

function unlessRemoved(error: unknown): void {
  if (!failedWith(error, 'not-found')) throw error;
}
