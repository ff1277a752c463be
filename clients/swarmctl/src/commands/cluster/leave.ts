import type { Command } from 'commander';
import { siblingSocket, WORKER_SOCKET, withConnection } from '../../client/connection.ts';
import { addHostFlag, machineAddress } from '../../client/host-flag.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Containers may take their stop grace period. What is not done by then, the worker goes on with. */
const LEAVE_DEADLINE_MS = 10 * 60_000;

/** `swarmctl leave`: removes this node from its cluster. */
export function addLeave(program: Command, terminal: Terminal): void {
  const command = program
    .command('leave')
    .description('Leave the cluster')
    .option('-f, --force', 'Leave even if this node is a manager, which can break the quorum');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Stops and removes the node's task containers, and removes their networks, devices, routes and rules. Named volumes,
images and anything Skep did not create are kept. The node can then join any cluster. The cluster marks the node as down
and replaces its tasks according to their services' policies. Drain the node first to avoid dropping requests. Demote a
manager before it leaves.

Without --host or SKEP_HOST, the command uses ${WORKER_SOCKET} if it exists, or else the manager's socket.

Examples:
  swarmctl node update --availability drain w3     (on a manager)
  swarmctl leave                                   (on w3)
  swarmctl node rm w3                              (on a manager, once the node is down)`,
  );
  command.action(async ({ force }: { readonly force?: boolean }) => {
    const given = machineAddress(command, terminal);
    // The worker has the manager process beside it leave as well; the other way round its containers would stay.
    await withConnection(siblingSocket(given, 'worker') ?? given, async ({ localNode }) => {
      const left = await localNode.leave({ force: force === true }, { deadlineMs: LEAVE_DEADLINE_MS });
      printLine(terminal.out, `Node ${left.nodeId} left the cluster.`);
      const advice =
        left.role === 'manager'
          ? `If the cluster has other managers, run "swarmctl node rm --force ${left.nodeId}" on one of them.`
          : `To remove it from the node list, run "swarmctl node rm ${left.nodeId}" on a manager.`;
      printLine(terminal.out, advice);
    });
  });
}
