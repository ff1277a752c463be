import type { SetAddressResponse } from '@skep/contracts';
import type { Command } from 'commander';
import { repeat } from '../../cli/repeat.ts';
import { isListening, siblingSocket, WORKER_SOCKET, withConnection } from '../../client/connection.ts';
import { addHostFlag, machineAddress } from '../../client/host-flag.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

const SET_ADDRESS_DEADLINE_MS = 30_000;
/** For a manager to restart at its new address, and for an election. */
const ANNOUNCE_TIMEOUT_MS = 30_000;
const ANNOUNCE_POLL_MS = 500;
const ASK_DEADLINE_MS = 2_000;

/** `swarmctl set-address`: changes the address that this node advertises. */
export function addSetAddress(program: Command, terminal: Terminal): void {
  const command = program
    .command('set-address')
    .description('Change the address that this node advertises')
    .argument('<address>', 'An IPv4 address, or the name of an interface whose address the node then follows');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Run this on a worker or a manager whose address has changed. The node keeps its identity, and its containers keep
running. An address that no interface has is taken for the outer address of a 1:1 NAT.

Without --host or SKEP_HOST, the command uses ${WORKER_SOCKET} if it exists, or else the manager's socket.

Examples:
  swarmctl set-address 192.168.1.34
  swarmctl set-address eth0`,
  );
  command.action(async (address: string) => {
    const given = machineAddress(command, terminal);
    const worker = siblingSocket(given, 'worker');
    const target = worker !== undefined && (await isListening(worker)) ? worker : given;
    await withConnection(target, async ({ localNode }) => {
      const set = await localNode.setAddress({ address }, { deadlineMs: SET_ADDRESS_DEADLINE_MS });
      printLine(terminal.out, `The address of node ${set.nodeId} is now ${set.advertiseAddress}.`);
      if (set.translated) printLine(terminal.err, 'Warning: No interface has it, so a 1:1 NAT must translate it.');
      if (set.role !== 'manager') return;
      if (!(await untilAnnounced(siblingSocket(given, 'manager') ?? given, set))) {
        const remedy = 'Check that the manager is running, unlocked, and can reach the other managers.';
        printLine(terminal.err, `Warning: The cluster does not list the manager at this address yet. ${remedy}`);
      }
      printLine(
        terminal.out,
        `If this is the only manager, run "swarmctl rejoin ${set.advertiseAddress}" on each worker.`,
      );
    });
  });
}

/** Waits until the cluster lists the manager at its new address. A worker that rejoins earlier is told the old one. */
function untilAnnounced(manager: string, { nodeId, advertiseAddress }: SetAddressResponse): Promise<boolean> {
  return repeat({ pauseMs: ANNOUNCE_POLL_MS, timeoutMs: ANNOUNCE_TIMEOUT_MS }, async (isLate) => {
    if (isLate() || !(await isListening(manager))) return false;
    // The manager refuses calls while it moves.
    const answer = await withConnection(manager, ({ control }) =>
      control.getNode({ reference: nodeId }, { deadlineMs: ASK_DEADLINE_MS }),
    ).catch(() => undefined);
    return answer?.node.manager?.address === advertiseAddress ? true : undefined;
  });
}
