import type { Command } from 'commander';
import { siblingSocket, WORKER_SOCKET, withConnection } from '../../client/connection.ts';
import { addHostFlag, machineAddress } from '../../client/host-flag.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Containers may take their stop grace period. What is not done by then, the worker goes on with. */
const LEAVE_DEADLINE_MS = 10 * 60_000;

/** `swarmctl leave`: ends this machine's part in its cluster. */
export function addLeave(program: Command, terminal: Terminal): void {
  const command = program
    .command('leave')
    .description('end the part of this machine in its cluster')
    .option('-f, --force', 'also when it is a manager, whatever that costs the cluster');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Stops and removes the containers of its tasks and takes back what was made for them: networks, devices, routes, rules.
Named volumes, images, and whatever others made stay. The machine can then join again, this cluster or another. The
cluster sees the node go down, and replaces its tasks as their services want; to lose no request, drain it first. A
manager is to be demoted first.

Without --host or SKEP_HOST it speaks to ${WORKER_SOCKET} when that is there, else to the manager's socket.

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
      printLine(terminal.out, `This machine has left the cluster. It was node ${left.nodeId}.`);
      const flag = left.role === 'manager' ? '--force ' : '';
      printLine(terminal.out, `To forget the node, run "swarmctl node rm ${flag}${left.nodeId}" on a manager.`);
    });
  });
}
