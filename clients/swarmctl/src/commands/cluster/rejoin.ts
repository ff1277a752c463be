import type { Command } from 'commander';
import { siblingSocket, WORKER_SOCKET, withConnection } from '../../client/connection.ts';
import { addHostFlag, machineAddress } from '../../client/host-flag.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** A little more than the worker asks for, so that it can say who did not answer. */
const REJOIN_DEADLINE_MS = 5 * 60_000 + 5_000;

/** `swarmctl rejoin`: gives a worker new manager addresses. */
export function addRejoin(program: Command, terminal: Terminal): void {
  const command = program
    .command('rejoin')
    .description('Reconnect this worker to its cluster at new manager addresses')
    .argument(
      '<address...>',
      'Manager addresses, as host or host:port (default port 2377); one reachable manager is enough',
    );
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Use this when all managers that the worker knows are gone, such as after "swarmctl cluster restore" on another machine.
The node keeps its identity, and its containers keep running. The command waits up to five minutes for a manager. Start
it before the restore, so that the node reconnects before it is marked down and its tasks are replaced.

To rejoin a manager, use "swarmctl cluster rejoin".

Without --host or SKEP_HOST, the command uses ${WORKER_SOCKET}.

Example:
  swarmctl rejoin 192.168.1.20:2377`,
  );
  command.action(async (addresses: readonly string[]) => {
    const given = machineAddress(command, terminal);
    await withConnection(siblingSocket(given, 'worker') ?? given, async ({ localNode }) => {
      const { nodeId, managerAddresses } = await localNode.rejoin(
        { managerAddresses: addresses },
        { deadlineMs: REJOIN_DEADLINE_MS },
      );
      printLine(terminal.out, `Node ${nodeId} reconnected to its cluster at ${managerAddresses.join(', ')}.`);
    });
  });
}
