import { type Command, Option } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { siblingSocket, WORKER_SOCKET, withConnection } from '../../client/connection.ts';
import { addHostFlag, localManagerAddress, machineAddress } from '../../client/host-flag.ts';
import {
  halfJoined,
  JOIN_DEADLINE_MS,
  joinSibling,
  printWarnings,
  untilDaemonListens,
} from '../../client/local-processes.ts';
import { mustBeAbleToRunTasks } from '../../client/machine-check.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Instead of the flag, where others see the command lines of this machine. */
const TOKEN_VARIABLE = 'SKEP_JOIN_TOKEN';

interface JoinFlags {
  readonly token?: string;
  readonly advertiseAddr?: string;
  readonly listenAddr?: string;
  readonly paused?: true;
}

/** `swarmctl join`: makes this machine a node of a cluster. */
export function addJoin(program: Command, terminal: Terminal): void {
  const command = program
    .command('join')
    .description('Join a cluster as a worker or a manager')
    .argument(
      '<address...>',
      'Manager addresses, as host or host:port (default port 2377); one reachable manager is enough',
    )
    .option(
      '--token <token>',
      `Join token from "swarmctl join-token", which determines the role (or set ${TOKEN_VARIABLE})`,
    )
    .option('--advertise-addr <address>', 'Address advertised to other nodes, as host or host:port')
    .option('--listen-addr <address>', 'Listen address of a manager, as host:port (default 0.0.0.0:2377)')
    .addOption(new Option('--paused', 'For "node add": take no tasks until the node is activated').hideHelp());
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Without --host or SKEP_HOST, the command uses ${WORKER_SOCKET} if it exists, or else the manager's socket.

Examples:
  swarmctl join --token SWMTKN-1-… 192.168.1.10
  swarmctl join --token SWMTKN-1-… --advertise-addr 192.168.1.11 192.168.1.10:2377 192.168.1.12:2377`,
  );
  command.action(async (addresses: readonly string[], flags: JoinFlags) => {
    const token = flags.token ?? terminal.environment[TOKEN_VARIABLE];
    if (token === undefined) throw new CliError('usage', `A join token is required. Use --token or ${TOKEN_VARIABLE}.`);
    await untilDaemonListens(localManagerAddress(command, terminal));
    await mustBeAbleToRunTasks(machineAddress(command, terminal));
    await withConnection(machineAddress(command, terminal), async (connection) => {
      const joined = await connection.localNode.join(
        {
          managerAddresses: addresses,
          token,
          advertiseAddress: flags.advertiseAddr ?? '',
          listenAddress: flags.listenAddr ?? '',
          ...(flags.paused && { paused: true }),
        },
        { deadlineMs: JOIN_DEADLINE_MS },
      );
      printLine(terminal.out, `This node joined the cluster as a ${joined.role}: node ${joined.nodeId}.`);
      printWarnings(joined, terminal);
      await joinSibling(connection, 'worker', addresses, terminal);
      if (joined.role !== 'manager') return;
      await joinSibling(connection, 'manager', addresses, terminal);
      if (joined.managerFailed === true && siblingSocket(connection.address, 'manager') === undefined) {
        throw halfJoined('manager', 'The manager process on this node did not join.');
      }
    });
  });
}
