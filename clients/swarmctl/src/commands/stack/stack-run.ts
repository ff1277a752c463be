import { fstatSync } from 'node:fs';
import { parseShellWords } from '@skep/compose/values';
import type { Service } from '@skep/contracts';
import { resolveStopGracePeriodMs } from '@skep/objects';
import type { Command } from 'commander';
import { CliError, ContainerExited, failedWith } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { checkTerminal } from '../../client/interactive.ts';
import { listServices, READ } from '../../client/listing.ts';
import { didYouMean } from '../../client/service-reference.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { type Attachment, Detached, EXIT_INTERRUPTED, NotStarted, runAttached } from '../../wait/attached-run.ts';
import { findProjectName } from './stack-project.ts';
import { addProcessFlags, type ProcessFlags, withValue } from '../process-flags.ts';

const STOP_MARGIN_MS = 5_000;

const HELP = `
The container gets the image, environment, secrets, networks and volumes of the service's running version, on the node
of its data. It gets no requests, a deploy does not stop it, and it is removed when it exits. The command exits with the
container's exit code. It always passes its input on, so in a script that must keep its own, add </dev/null.

Examples:
  swarmctl stack run web python manage.py createsuperuser
  swarmctl stack run --entrypoint sh web
  swarmctl stack run shop_db psql -h db -U shop < fix.sql`;

/** `swarmctl stack run` */
export function addStackRun(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('run')
    .description('Run a one-off command in a new container of a service')
    .argument('<service>', "A service of the current directory's Compose project, or STACK_SERVICE")
    .argument('[command...]', "Command and its arguments (default: the service's)")
    .option('--entrypoint <command>', 'Override the entrypoint');
  addProcessFlags(command)
    .option('-t, --tty', 'Allocate a pseudo-TTY (default: if the input and the output are terminals)')
    .option('-T, --no-tty', 'Do not allocate a pseudo-TTY')
    .option('-i, --interactive', 'Pass standard input to the command (default)')
    .option('--rm', 'Remove the container after it exits (default)')
    .option('--no-deps', 'Start no other services (default)')
    .passThroughOptions();
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string, words: readonly string[], flags: ProcessFlags) => {
    const streams = terminal.raw();
    const tty = flags.tty ?? (streams.input.isTTY === true && streams.out.rows !== undefined);
    const attachment = { interactive: true, tty };
    checkTerminal(attachment, streams);
    terminal.endOnBrokenPipe?.('fail');
    const entrypoint = new FlagReader({ ...flags }, 'create').parse('entrypoint', parseShellWords);
    const settings = {
      entrypoint: entrypoint?.length === 0 ? [''] : (entrypoint ?? []),
      args: words[0] === '--' ? words.slice(1) : words,
      env: (flags.env ?? []).map((entry) => withValue(entry, terminal)),
      user: flags.user ?? '',
      dir: flags.workdir ?? '',
      tty,
      stopSignal: words.length > 0 || entrypoint ? stopSignalOfCommand() : '',
    };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const reference = await findService(connection, given, terminal);
      const exitCode = await terminal.interruptible(async (interrupted) => {
        const { service } = await connection.control.runOneOff({ reference, ...settings }, READ);
        return follow(connection, service, { flags: attachment, terminal }, interrupted);
      });
      if (exitCode !== 0) throw new ContainerExited(exitCode ?? EXIT_INTERRUPTED);
    });
  });
}

/** Finds a service by name, first in the current project. ID prefixes are not matched, because "db" could be one. */
async function findService({ control }: Connection, given: string, terminal: Terminal): Promise<string> {
  const names = (await listServices(control)).map(({ service }) => service.spec.annotations.name);
  const project = await findProjectName(terminal);
  const wanted = project === undefined ? [given] : [`${project}_${given.replaceAll('.', '-')}`, given];
  const found = wanted.find((one) => names.some((name) => name.toLowerCase() === one.toLowerCase()));
  if (found !== undefined) return found;
  const similar = names.filter((name) => name.endsWith(`_${given}`));
  const remedy =
    similar.length > 0 ? didYouMean(similar) : 'Only a deployed one can run a command: see "swarmctl service ls".';
  throw new CliError('failed', `There is no service "${given}". ${remedy}`);
}

/**
 * Ctrl-C stops the task, and a command expects SIGINT for that. One that reads a file or a pipe gets SIGTERM instead,
 * because at SIGINT psql commits what it has read so far.
 */
function stopSignalOfCommand(): string {
  return fstatSync(0).isCharacterDevice() ? 'SIGINT' : 'SIGTERM';
}

/** Attaches to the job and then removes it, unless only the connection has ended. The leader removes leftovers. */
async function follow(
  connection: Connection,
  { id, spec }: Service,
  options: Attachment,
  interrupted: AbortSignal,
): Promise<number | undefined> {
  const { control } = connection;
  const { name } = spec.annotations;
  const advice = `See "swarmctl service ps ${name}", and end it with "swarmctl service rm ${name}".`;
  const remove = (): Promise<unknown> =>
    control.removeService({ reference: id }, READ).catch((error: unknown) => {
      if (!failedWith(error, 'not-found')) warn(options.terminal, `The run could not be removed. ${advice}`);
    });
  const detached = new AbortController();
  // It stays attached while the container stops, so that the input does not end and the last output arrives.
  const stop = (): void => {
    void remove();
    setTimeout(() => detached.abort(), resolveStopGracePeriodMs(spec.task) + STOP_MARGIN_MS).unref();
  };
  interrupted.addEventListener('abort', stop);
  try {
    interrupted.throwIfAborted();
    const exitCode = await runAttached(connection, id, { ...options, stopping: interrupted }, detached.signal);
    await remove();
    return interrupted.aborted ? undefined : exitCode;
  } catch (error) {
    if (interrupted.aborted) return void (await remove());
    if (error instanceof NotStarted || error instanceof Detached) await remove();
    else (error as Error).message += `\nThe command may have gone on, or got only part of its input. ${advice}`;
    throw error;
  }
}
