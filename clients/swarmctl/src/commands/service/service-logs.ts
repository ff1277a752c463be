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
  swarmctl service logs web                    what the tasks of web have printed so far
  swarmctl service logs -f --tail 20 web db    the last 20 lines of each task, and what follows
  swarmctl service logs --since 10m -t web     of the last ten minutes, with times`;

/** `swarmctl service logs` */
export function addServiceLogs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('logs')
    .description('show what the containers of services or tasks print')
    .argument('<service|task...>', 'names or ids of services, ids of tasks')
    .option('-f, --follow', 'go on with what is printed from now on, also by tasks that start later')
    .option('-n, --tail <lines>', "so many lines from the end of each task's log", 'all')
    .option('--since <time>', 'lines since a time (2026-01-02T13:23:37Z) or for so long (42m)')
    .option('-t, --timestamps', 'show when each line was printed')
    .option('--details', 'show the attributes that the log options labels, env and tag add')
    .option('--raw', 'print the lines alone')
    .option('--no-task-ids', 'leave the ids of tasks out')
    .option('--no-trunc', 'print whole ids')
    .option('--no-resolve', 'print ids in place of names')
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
      const request = { ...range, services: found.services.map(({ id }) => id), tasks: found.taskIds };
      await printAll(connection, request, printer, terminal);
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

/** Each reference as a service, else as a task. */
async function resolve(
  control: Connection['control'],
  references: readonly string[],
): Promise<{ readonly services: readonly Service[]; readonly taskIds: readonly string[] }> {
  const services: Service[] = [];
  const taskIds: string[] = [];
  for (const reference of references) {
    try {
      services.push((await control.getService({ reference }, READ)).service);
    } catch (error) {
      if (!failedWith(error, 'not-found')) throw error;
      taskIds.push(await taskIdOf(control, reference));
    }
  }
  return { services, taskIds };
}

async function taskIdOf(control: Connection['control'], reference: string): Promise<string> {
  try {
    return (await control.getTask({ reference }, READ)).task.id;
  } catch (error) {
    if (!failedWith(error, 'not-found')) throw error;
    throw new CliError('failed', `There is no service or task "${reference}".`);
  }
}
