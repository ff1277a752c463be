import type { GetRecoveryStatusResponse, RecoveryMember } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { confirm } from '../../cli/confirm.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Reading a whole log and writing a snapshot of it, at a size where both take long. */
const RECOVER_DEADLINE_MS = 10 * 60_000;
const STATUS_DEADLINE_MS = 10_000;

/** `swarmctl cluster recover --force-new-cluster` and `swarmctl cluster rejoin`. */
export function addClusterRecover(parent: Command, terminal: Terminal): void {
  addRecover(parent, terminal);
  addRejoin(parent, terminal);
}

function addRecover(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('recover')
    .description('Recover from a permanent loss of quorum with a single manager')
    .option('--force-new-cluster', 'Make this node the only manager, after confirmation')
    .option('--yes', 'Do not prompt for confirmation');
  addHostFlag(command);
  command.action(async (flags: { readonly forceNewCluster?: boolean; readonly yes?: boolean }) => {
    if (flags.forceNewCluster !== true) {
      throw new CliError(
        'usage',
        'Recovery requires --force-new-cluster. Add the flag to make this node the only manager.',
      );
    }
    await withConnection(addressFor(command, terminal), async ({ recovery }) => {
      const status = await recovery.getRecoveryStatus({}, { deadlineMs: STATUS_DEADLINE_MS });
      for (const line of describeForce(status)) printLine(terminal.out, line);
      await confirm(flags, terminal, 'Make this node the only manager?');
      const done = await recovery.forceNewCluster({}, { deadlineMs: RECOVER_DEADLINE_MS });
      printLine(
        terminal.out,
        `This node is now the only manager. Dropped: ${done.dropped.map(nameOf).join(', ') || 'none'}.`,
      );
      if (done.unconfirmedEntries > 0) {
        printLine(terminal.out, `Kept ${done.unconfirmedEntries} log entries that may not have been committed.`);
      }
      printLine(terminal.out, `The previous log was moved to ${done.setAsidePath}.`);
      printLine(terminal.out, 'To restore a dropped manager, run "swarmctl cluster rejoin ADDRESS" on it.');
    });
  });
}

/** What forcing a new cluster will do, before it is done. */
function describeForce(status: GetRecoveryStatusResponse): readonly string[] {
  const { nodeId, clusterId, appliedIndex, commitIndex, term, members, leaderAddress, refusal } = status;
  if (nodeId === '')
    throw new CliError('failed', 'This node is not part of a cluster, so there is nothing to recover.');
  if (refusal !== '') throw new CliError('failed', refusal);
  if (leaderAddress !== '') {
    throw new CliError('failed', `The cluster has a leader (${leaderAddress}), so it does not need recovery.`);
  }
  const dropped = members.filter((member) => member.nodeId !== nodeId);
  const self = members.find((member) => member.nodeId === nodeId);
  const isUp = dropped.filter(({ reachable }) => reachable);
  return [
    `${self === undefined ? nodeId : nameOf(self)} will be the only manager of cluster ${clusterId}.`,
    `  Dropped: ${dropped.map(nameOf).join(', ') || 'none'}.`,
    `  Kept: everything in the log of this manager (applied ${appliedIndex}, committed ${commitIndex}, term ${term}).`,
    '  Lost: changes that the dropped managers acknowledged but this manager never received.',
    '  Stop the dropped managers first. If they keep running, they form a second cluster that also controls the nodes.',
    ...(isUp.length > 0 ? [`  WARNING: these managers are still reachable: ${isUp.map(nameOf).join(', ')}.`] : []),
    '  The current log is kept next to the new one.',
  ];
}

function addRejoin(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rejoin')
    .description("Replace this manager's log with that of the other managers and rejoin them")
    .argument('[address...]', 'Addresses (host:port) of healthy managers (default: the last known managers)')
    .option('--yes', 'Do not prompt for confirmation');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Use this on a manager that has a corrupt log, was dropped by a recovery, or was promoted but runs no worker to complete
the promotion. The node keeps its identity. Its raft directory is moved aside once another manager accepts it.`,
  );
  command.action(async (addresses: readonly string[], flags: { readonly yes?: boolean }) => {
    await withConnection(addressFor(command, terminal), async ({ recovery }) => {
      const { refusal } = await recovery.getRecoveryStatus({}, { deadlineMs: STATUS_DEADLINE_MS });
      if (refusal !== '') printLine(terminal.out, refusal);
      printLine(
        terminal.out,
        "This manager's log will be moved aside and replaced with the log of the other managers.",
      );
      await confirm(flags, terminal, 'Rejoin?');
      const done = await recovery.rejoinCluster({ managerAddresses: addresses }, { deadlineMs: RECOVER_DEADLINE_MS });
      printLine(terminal.out, `This manager has rejoined as Raft member ${done.raftId}.`);
      if (done.setAsidePath !== '') printLine(terminal.out, `The previous log was moved to ${done.setAsidePath}.`);
    });
  });
}

function nameOf({ nodeId, hostname, address }: RecoveryMember): string {
  return `${hostname === '' ? nodeId : hostname} (${address})`;
}
