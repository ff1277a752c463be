import { type Command, CommanderError } from 'commander';
import { CliCommand } from './cli/cli-command.ts';
import { CliError, ContainerExited, EXIT_CODES, isFailedCall, toCliError } from './cli/cli-error.ts';
import { addCommands, type CommandTable } from './cli/command-table.ts';
import { addCompletion } from './commands/completion.ts';
import { addVersion, clientVersion } from './commands/version.ts';
import { warnOfCollisions } from './cli/flag-collisions.ts';
import { addHostFlag, addStaleFlag, warnOfUnusedStale } from './client/host-flag.ts';
import { groupCommands, listCommands, OWN_GROUP } from './cli/listed-commands.ts';
import type { Terminal } from './cli/terminal.ts';

const EXIT_HELP = `
Exit codes:
  0  Success
  1  The request failed
  2  Usage error, such as an unknown flag or an invalid value
  3  The change was accepted but the service has not converged, the job failed, or "status" found a problem
  4  No manager is reachable
"swarmctl run" and "swarmctl exec" exit with the exit code of what they ran.`;

/** In the order of the help. */
const COMMANDS: CommandTable = [
  ['init', async () => (await import('./commands/cluster/init.ts')).addInit],
  ['join-token', async () => (await import('./commands/cluster/join-token.ts')).addJoinToken],
  ['join', async () => (await import('./commands/cluster/join.ts')).addJoin],
  ['leave', async () => (await import('./commands/cluster/leave.ts')).addLeave],
  ['rejoin', async () => (await import('./commands/cluster/rejoin.ts')).addRejoin],
  ['set-address', async () => (await import('./commands/cluster/set-address.ts')).addSetAddress],
  ['import', async () => (await import('./commands/import/import.ts')).addImport],
  ['swarm', async () => (await import('./commands/cluster/swarm.ts')).addSwarm],
  ['service', async () => (await import('./commands/service/service.ts')).addService],
  ['stack', async () => (await import('./commands/stack/stack.ts')).addStack],
  ['apply', async () => (await import('./commands/apply/apply.ts')).addApply],
  ['run', async () => (await import('./commands/run.ts')).addRun],
  ['exec', async () => (await import('./commands/streams/exec.ts')).addExec],
  ['cp', async () => (await import('./commands/streams/cp.ts')).addCp],
  ['port-forward', async () => (await import('./commands/streams/port-forward.ts')).addPortForward],
  ['job', async () => (await import('./commands/job/job.ts')).addJob],
  ['task', async () => (await import('./commands/task.ts')).addTask],
  ['plan', async () => (await import('./commands/apply/plan.ts')).addPlan],
  ['why', async () => (await import('./commands/why.ts')).addWhy],
  ['network', async () => (await import('./commands/network/network.ts')).addNetwork],
  ['route', async () => (await import('./commands/routes/route.ts')).addRoute],
  ['proxy', async () => (await import('./commands/routes/proxy.ts')).addProxy],
  ['secret', async () => (await import('./commands/secret.ts')).addSecret],
  ['config', async () => (await import('./commands/config.ts')).addConfig],
  ['volume', async () => (await import('./commands/volume/volume.ts')).addVolume],
  ['image', async () => (await import('./commands/image/image.ts')).addImage],
  ['node', async () => (await import('./commands/node/node.ts')).addNode],
  ['cluster', async () => (await import('./commands/cluster/cluster.ts')).addCluster],
  ['status', async () => (await import('./commands/status.ts')).addStatus],
  ['notify', async () => (await import('./commands/notify.ts')).addNotify],
  ['info', async () => (await import('./commands/cluster/info.ts')).addInfo],
  ['events', async () => (await import('./commands/events.ts')).addEvents],
  ['stats', async () => (await import('./commands/stats.ts')).addStats],
  ['doctor', async () => (await import('./commands/doctor.ts')).addDoctor],
  ['user', async () => (await import('./commands/access/user.ts')).addUser],
  ['context', async () => (await import('./commands/access/context.ts')).addContext],
  ['audit', async () => (await import('./commands/access/audit.ts')).addAudit],
  ['dashboard', async () => (await import('./commands/access/dashboard.ts')).addDashboard],
  ['version', async () => addVersion],
];

/** The program with its own flags, and no commands. */
function bareProgram(terminal: Terminal): Command {
  const program = new CliCommand('swarmctl')
    .description('Manage a Skep cluster and its workloads')
    .usage('[--host ADDRESS | --context NAME] [--stale] COMMAND')
    .version(clientVersion(), '-v, --version', 'Show the swarmctl version')
    .enablePositionalOptions()
    .commandsGroup(OWN_GROUP)
    .helpOption('-h, --help', 'Show help')
    .helpCommand('help [command]', 'Show help for a command')
    .showHelpAfterError(false)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => terminal.out.write(text),
      writeErr: (text) => terminal.err.write(text),
      getOutHelpWidth: () => terminal.out.columns,
      getErrHelpWidth: () => terminal.err.columns,
      getOutHasColors: () => terminal.out.isTty,
      getErrHasColors: () => terminal.err.isTty,
      // `describeFailure` reports Commander's errors like all others, so they are not printed here too.
      outputError: () => undefined,
    })
    .hook('preAction', (_, command) => warnOfCollisions(command, terminal))
    .hook('postAction', (_, command) => warnOfUnusedStale(command, terminal))
    .addHelpText('after', EXIT_HELP);
  addHostFlag(program);
  addStaleFlag(program);
  return program;
}

/** The program with those of its commands that these arguments ask for. */
export async function buildProgram(args: readonly string[], terminal: Terminal): Promise<Command> {
  const program = bareProgram(terminal);
  // A throwaway program parses the flags before the command, because parsing stores their values.
  const { operands } = bareProgram(terminal)
    .passThroughOptions()
    .parseOptions([...args]);
  if (operands.length === 0) return listCommands(program);
  await addCommands(program, terminal, COMMANDS, operands);
  // Not in COMMANDS: completion covers all commands, so they must all be loaded when it is asked for.
  addCompletion(program, terminal);
  groupCommands(program);
  return program;
}

/**
 * Runs one command line, without the program's own name. Resolves with the exit code; never rejects. `onCompleted` gets
 * the name of a command that has succeeded, such as "service ls".
 */
export async function run(
  args: readonly string[],
  terminal: Terminal,
  onCompleted?: (command: string) => void,
): Promise<number> {
  try {
    const program = await buildProgram(args, terminal);
    program.hook('postAction', (_, command) => onCompleted?.(`${command.parent?.name()} ${command.name()}`));
    await program.parseAsync(args, { from: 'user' });
    return EXIT_CODES.done;
  } catch (error) {
    const failure = describeFailure(error);
    if (failure.message !== '') terminal.err.write(`${failure.message}\n`);
    return failure.exitCode;
  }
}

interface Failure {
  readonly exitCode: number;
  /** Empty if the failure has already been printed. */
  readonly message: string;
}

function describeFailure(error: unknown): Failure {
  if (error instanceof ContainerExited) return { exitCode: error.exitCode, message: '' };
  if (error instanceof CommanderError) return describeUsage(error);
  if (error instanceof CliError || isFailedCall(error)) {
    const { code, message } = toCliError(error);
    return { exitCode: EXIT_CODES[code], message };
  }
  return {
    exitCode: EXIT_CODES.failed,
    message: error instanceof Error ? (error.stack ?? error.message) : String(error),
  };
}

function describeUsage(error: CommanderError): Failure {
  if (error.exitCode === 0) return { exitCode: EXIT_CODES.done, message: '' };
  // A group of commands named without one of them: its help has been printed.
  if (error.code === 'commander.help') return { exitCode: EXIT_CODES.usage, message: '' };
  const text = error.message.replace(/^error: /, '').replace(/\s*\n\s*/g, ' ');
  return {
    exitCode: EXIT_CODES.usage,
    message: `Invalid command line: ${text.replace(/\.$/, '')}. See --help.`,
  };
}
