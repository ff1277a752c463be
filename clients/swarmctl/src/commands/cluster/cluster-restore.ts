import type { BackUpClusterResponse } from '@skep/contracts';
import type { Command } from 'commander';
import { readBackup } from '../../backup/backup-file.ts';
import type { BackupSummary } from '../../backup/backup-summary.ts';
import { addPassphraseFlag, type PassphraseFlags, readPassphrase } from '../../backup/passphrase.ts';
import { confirm } from '../../cli/confirm.ts';
import { type Connection, isRemote, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { joinSibling, startLocalManager } from '../../client/local-processes.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Sending, reading and writing the largest store a manager holds. */
const RESTORE_DEADLINE_MS = 30 * 60_000;

interface RestoreFlags extends PassphraseFlags {
  readonly advertiseAddr?: string;
  readonly listenAddr?: string;
  readonly yes?: boolean;
}

/** `swarmctl cluster restore FILE` */
export function addClusterRestore(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('restore')
    .description('Restore a cluster from a backup, with this node as its only manager')
    .argument('<file>', 'File created by "cluster backup"')
    .option('--advertise-addr <address>', 'Address advertised to other nodes, as host or host:port')
    .option('--listen-addr <address>', 'Listen address, as host:port (default 0.0.0.0:2377)')
    .option('--yes', 'Do not prompt for confirmation');
  addPassphraseFlag(command);
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Run this on a manager that is not part of a cluster. Nodes, services, tasks, join tokens and the root certificate come
from the backup. The former managers become workers. Stop them first, or two clusters will control the same nodes.

Example:
  swarmctl cluster restore --advertise-addr 192.168.1.20 cluster.backup`,
  );
  command.action(async (file: string, flags: RestoreFlags) => {
    const passphrase = await readPassphrase(flags, terminal, 'present');
    // As a whole before anything is sent: a damaged file must not get as far as a manager.
    const { summariseBackup } = await import('../../backup/backup-summary.ts');
    const backup = await summariseBackup(file, passphrase);
    const { header, managerAddresses } = backup;
    for (const line of describeRestore(backup)) printLine(terminal.out, line);
    await confirm(flags, terminal, 'Restore this cluster on this node?');
    const endpoint = addressFor(command, terminal);
    const isLocal = !isRemote(endpoint.address);
    if (isLocal) await startLocalManager(endpoint.address);
    await withConnection(endpoint, async (connection) => {
      const restored = await send(connection, readBackup(file, passphrase), flags);
      printLine(terminal.out, `Restored cluster ${restored.clusterId} at log index ${header.appliedIndex}.`);
      printLine(terminal.out, `This node is its only manager: node ${restored.nodeId}, ${restored.advertiseAddress}.`);
      printLine(terminal.out);
      if (!managerAddresses.includes(restored.advertiseAddress)) {
        printLine(
          terminal.out,
          `The workers still expect managers at ${managerAddresses.join(', ')}. On each worker, run:`,
        );
        printLine(terminal.out);
        printLine(terminal.out, `    swarmctl rejoin ${restored.advertiseAddress}`);
        printLine(terminal.out);
      }
      if (restored.formerManagerIds.length > 0) {
        printLine(terminal.out, `Former managers, now workers: ${restored.formerManagerIds.join(', ')}.`);
      }
      printLine(terminal.out, 'To add a manager, run "swarmctl join-token manager" and follow the instructions.');
      if (isLocal) await joinSibling(connection, 'worker', [restored.advertiseAddress], terminal);
    });
  });
}

/** What restoring a backup will do, before it is done. */
function describeRestore({ header, managerAddresses }: BackupSummary): readonly string[] {
  const { clusterName, clusterId, appliedIndex, takenAtMs } = header;
  return [
    `This node will be the only manager of cluster ${clusterName} (${clusterId}).`,
    `  Kept: everything in the backup (log index ${appliedIndex}, taken ${new Date(takenAtMs).toISOString()}).`,
    '  Lost: all changes made after the backup.',
    `  Dropped: the managers at ${managerAddresses.join(', ')}.`,
    '  Stop the dropped managers first. If they keep running, they form a second cluster that also controls the nodes.',
  ];
}

async function send(
  { recovery }: Connection,
  messages: AsyncIterable<BackUpClusterResponse>,
  flags: RestoreFlags,
): ReturnType<Awaited<ReturnType<typeof recovery.restoreCluster>>['end']> {
  const stream = recovery.restoreCluster({ signal: AbortSignal.timeout(RESTORE_DEADLINE_MS) });
  for await (const message of messages) {
    if (message.kind === 'header') {
      const { advertiseAddr: advertiseAddress = '', listenAddr: listenAddress = '' } = flags;
      await stream.write({ kind: 'header', advertiseAddress, listenAddress, backup: message });
    } else {
      await stream.write(message);
    }
  }
  return stream.end();
}
