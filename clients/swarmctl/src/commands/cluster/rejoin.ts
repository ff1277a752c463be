import type { Command } from 'commander';
import { siblingSocket, WORKER_SOCKET, withConnection } from '../../client/connection.ts';
import { addHostFlag, machineAddress } from '../../client/host-flag.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** A little more than the worker asks for, so that it can say who did not answer. */
const REJOIN_DEADLINE_MS = 5 * 60_000 + 5_000;

/** `swarmctl rejoin`: tells a worker where its cluster is now. */
export function addRejoin(program: Command, terminal: Terminal): void {
  const command = program
    .command('rejoin')
    .description('let the worker on this machine find its cluster at other addresses')
    .argument('<address...>', 'host or host:port of managers (default port 2377); any that answers will do');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
For a worker that knew only managers that are gone, as after "swarmctl cluster restore" on another machine. It stays the
node that it is, and its containers run on. It waits for five minutes until a manager answers: begin before the restore,
and the node is back before it is taken for dead and its tasks are replaced.

A manager is made a member anew with "swarmctl cluster rejoin".

Without --host or SKEP_HOST it speaks to ${WORKER_SOCKET}.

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
      printLine(terminal.out, `Node ${nodeId} goes on with its cluster at ${managerAddresses.join(', ')}.`);
    });
  });
}
