import { present } from '@skep/compose/values';
import type { Service, SubscribeLogsRequest } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { LogNames } from '../../output/log-names.ts';
import { LogPrinter } from '../../output/log-printer.ts';
import { accept } from '../../spec/flag-reader.ts';
import { parseSince, parseTail } from '../../spec/since.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

interface LogsFlags {
  readonly follow?: boolean;
  readonly tail: string;
  readonly since?: string;
  readonly timestamps?: boolean;
  readonly details?: boolean;
  readonly raw?: boolean;
  readonly taskIds: boolean;
  readonly trunc: boolean;
  readonly resolve: boolean;
}

const EXAMPLES = `
Examples:
  swarmctl service logs web                    all logs of web so far
  swarmctl service logs -f --tail 20 web db    the last 20 lines of each task, then new lines
  swarmctl service logs --since 10m -t web     the last ten minutes, with timestamps`;

/** `swarmctl service logs` */
export function addServiceLogs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('logs')
    .description('Fetch the logs of services or tasks')
    .argument('<service|task...>', 'Service names or IDs, or task IDs, including removed ones')
    .option('-f, --follow', 'Follow log output, including that of tasks started later')
    .option('-n, --tail <lines>', "Number of lines to show from the end of each task's log", 'all')
    .option('--since <time>', 'Show logs since a timestamp (2026-01-02T13:23:37Z) or a duration (42m)')
    .option('-t, --timestamps', 'Show timestamps')
    .option('--details', 'Show the attributes added by the labels, env and tag log options')
    .option('--raw', 'Show log lines without a prefix')
    .option('--no-task-ids', 'Do not include task IDs')
    .option('--no-trunc', 'Do not truncate output')
    .option('--no-resolve', 'Do not map IDs to names')
    .addHelpText('after', EXAMPLES);
  addHostFlag(command);
  command.action(async (references: readonly string[], flags: LogsFlags) => {
    const range = {
      follow: flags.follow === true,
      ...present('details', flags.details),
      ...present('tail', accept('tail', flags.tail, parseTail(flags.tail))),
      ...present('sinceAtMs', sinceOf(flags, terminal)),
    };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const found = await resolve(connection.control, references);
      const names = new LogNames(
        connection.control,
        {
          raw: flags.raw === true,
          noTrunc: !flags.trunc,
          noResolve: !flags.resolve,
          noTaskIds: !flags.taskIds,
        },
        found.services,
      );
      const printer = new LogPrinter(
        { stdout: terminal.out, stderr: terminal.err },
        { timestamps: flags.timestamps === true, prefixOf: (line) => names.prefixOf(line), isFinite: !range.follow },
      );
      const services = [...found.services.map(({ id }) => id), ...found.unknown];
      await printAll(connection, { ...range, services, tasks: found.taskIds }, printer, terminal).catch(
        (error: unknown) => {
          const missing = found.unknown.find((reference) => String(error).includes(`"${reference}"`));
          if (missing === undefined || !failedWith(error, 'not-found')) throw error;
          throw new CliError(
            'failed',
            `No service or task "${missing}" was found. List services with "swarmctl service ls".`,
          );
        },
      );
    });
  });
}

function sinceOf({ since }: LogsFlags, terminal: Terminal): number | undefined {
  return since === undefined ? undefined : accept('since', since, parseSince(since, terminal.now()));
}

async function printAll(
  { logs }: Connection,
  request: SubscribeLogsRequest,
  printer: LogPrinter,
  terminal: Terminal,
): Promise<void> {
  const warn = (text: string): void => {
    if (terminal.out.isTty) printer.endLine(terminal.out);
    printer.endLine(terminal.err);
    printLine(terminal.err, `warning: ${text}`);
  };
  let expectsDetails = request.details === true;
  await terminal.interruptible(async (signal) => {
    try {
      for await (const { lines, warning } of logs.subscribeLogs(request, { signal })) {
        for (const line of lines) await printer.print(line);
        if (warning !== '') warn(warning);
        if (expectsDetails && lines.some(({ details }) => details === undefined)) {
          expectsDetails = false;
          warn('--details has no effect on some lines: their node or the leader runs an older version. Upgrade it.');
        }
      }
    } catch (error) {
      // Whoever has seen enough presses Ctrl-C.
      if (!signal.aborted) throw error;
    } finally {
      printer.finish();
    }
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
