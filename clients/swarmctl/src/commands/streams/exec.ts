import type { Command } from 'commander';
import { CliError, ContainerExited } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { checkTerminal, followSize, relayStreams } from '../../client/interactive.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import { findTaskContainer, TASK_REFERENCE_HELP } from '../../client/running-task.ts';
import { resolveService } from '../../client/service-reference.ts';
import { withTasksReadAhead } from '../../client/shared-reads.ts';
import { findTaskEnd } from '../../client/stopped-task.ts';
import { warn } from '../../cli/warning.ts';
import { addProcessFlags, type ProcessFlags, withValue } from '../process-flags.ts';

/** SIGHUP, SIGKILL and SIGTERM. */
const EXIT_CODES_OF_STOPS = [129, 137, 143];
const REPORT_WAIT_MS = 1_000;

const EXAMPLES = `
The command exits with the exit code of the command in the container.

Examples:
  swarmctl exec -it web sh
  swarmctl exec web.2 cat /etc/hostname
  swarmctl exec -i db psql < dump.sql`;

/** `swarmctl exec` */
export function addExec(program: Command, terminal: Terminal): void {
  const command = program
    .command('exec')
    .description('Run a command in a running task')
    .argument('<task>', TASK_REFERENCE_HELP)
    .argument('<command...>', 'Command and its arguments')
    .option('-i, --interactive', 'Pass standard input to the command')
    .option('-t, --tty', 'Allocate a pseudo-TTY');
  addProcessFlags(command).passThroughOptions();
  addHostFlag(command).addHelpText('after', EXAMPLES);
  command.action(async (reference: string, words: readonly string[], flags: ProcessFlags) => {
    const streams = terminal.raw();
    checkTerminal(flags, streams);
    terminal.endOnBrokenPipe?.('fail');
    const Tty = flags.tty === true;
    const { rows, columns } = streams.out;
    const spec = {
      Cmd: words[0] === '--' ? words.slice(1) : words,
      Env: (flags.env ?? []).map((entry) => withValue(entry, terminal)),
      User: flags.user,
      WorkingDir: flags.workdir,
      AttachStdin: flags.interactive === true,
      AttachStdout: true,
      AttachStderr: true,
      Tty,
      ...(Tty && rows !== undefined ? { ConsoleSize: [rows, columns] } : {}),
    };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const control = withTasksReadAhead(connection.control, [reference]);
      const task = await resolveService(control, reference, terminal, 'task');
      const { taskId, nodeId, containerId } = await findTaskContainer({ control }, task);
      const engine = RemoteEngine.ofCluster(connection, nodeId);
      const create = { method: 'POST', path: `/containers/${containerId}/exec`, json: spec };
      const path = `/exec/${(await engine.json<{ readonly Id: string }>(create)).Id}`;
      const socket = await engine.upgrade({ method: 'POST', path: `${path}/start`, json: { Tty } });
      const stopResizing = Tty ? followSize(engine, path, streams) : undefined;
      const { ExitCode } = await relayStreams(socket, flags, streams)
        .finally(stopResizing)
        .then(() => engine.json<{ ExitCode: number | null }>({ method: 'GET', path: `${path}/json` }))
        .catch(async (error: unknown) => {
          await explainEnd(connection, taskId, terminal);
          throw error;
        });
      if (ExitCode === null || EXIT_CODES_OF_STOPS.includes(ExitCode)) await explainEnd(connection, taskId, terminal);
      if (ExitCode === null) throw new CliError('failed', 'The connection closed while the command was still running.');
      if (ExitCode !== 0) throw new ContainerExited(ExitCode);
    });
  });
}

/** Warns if the command has ended with its container. The kernel then kills it, and it prints nothing itself. */
async function explainEnd(connection: Connection, taskId: string, terminal: Terminal): Promise<void> {
  const end = await findTaskEnd(connection, taskId, REPORT_WAIT_MS);
  if (end === undefined) return;
  const cause = end === 'stopped' ? 'was stopped, as by a deploy, a drain or a backup' : 'has exited';
  const remedy = '"swarmctl stack run" gives a command a container of its own';
  warn(terminal, `The command did not finish, because its task ${taskId} ${cause}. ${remedy}.`);
}
