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
    .description('go on with one manager when a majority of the managers is gone for good')
    .option('--force-new-cluster', 'make the manager on this machine the only one; asks first')
    .option('--yes', 'do not ask');
  addHostFlag(command);
  command.action(async (flags: { readonly forceNewCluster?: boolean; readonly yes?: boolean }) => {
    if (flags.forceNewCluster !== true) {
      throw new CliError('usage', 'Cannot recover without --force-new-cluster: there is no other way to recover.');
    }
    await withConnection(addressFor(command, terminal), async ({ recovery }) => {
      const status = await recovery.getRecoveryStatus({}, { deadlineMs: STATUS_DEADLINE_MS });
      for (const line of describeForce(status)) printLine(terminal.out, line);
      await confirm(flags, terminal, 'Make this manager the only one?');
      const done = await recovery.forceNewCluster({}, { deadlineMs: RECOVER_DEADLINE_MS });
      printLine(
        terminal.out,
        `This manager is the only one now. Dropped: ${done.dropped.map(nameOf).join(', ') || 'none'}.`,
      );
      if (done.unconfirmedEntries > 0) {
        printLine(terminal.out, `${done.unconfirmedEntries} log entries that a majority may not have had were kept.`);
      }
      printLine(terminal.out, `The former log lies in ${done.setAsidePath}.`);
      printLine(
        terminal.out,
        'On each dropped machine that is to be a manager again, run "swarmctl cluster rejoin ADDRESS".',
      );
    });
  });
}

/** What forcing a new cluster will do, before it is done. */
function describeForce(status: GetRecoveryStatusResponse): readonly string[] {
  const { nodeId, clusterId, appliedIndex, commitIndex, term, members, leaderAddress, refusal } = status;
  if (nodeId === '') throw new CliError('failed', 'This machine belongs to no cluster: there is nothing to recover.');
  if (refusal !== '') throw new CliError('failed', refusal);
  if (leaderAddress !== '') {
    throw new CliError('failed', `The cluster has a leader (${leaderAddress}): nothing is to be forced.`);
  }
  const dropped = members.filter((member) => member.nodeId !== nodeId);
  const self = members.find((member) => member.nodeId === nodeId);
  const isUp = dropped.filter(({ reachable }) => reachable);
  return [
    `${self === undefined ? nodeId : nameOf(self)} will be the only manager of cluster ${clusterId}.`,
    `  Dropped: ${dropped.map(nameOf).join(', ') || 'nobody'}.`,
    `  Kept: everything in the log of this manager (applied ${appliedIndex}, committed ${commitIndex}, term ${term}).`,
    '  Lost: changes that the dropped managers acknowledged and this one has never received.',
    '  A dropped manager that still runs would go on as a second cluster that the nodes obey as well: stop them first.',
    ...(isUp.length > 0 ? [`  WARNING: these still answer: ${isUp.map(nameOf).join(', ')}.`] : []),
    '  The present log is kept beside the new one.',
  ];
}

function addRejoin(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rejoin')
    .description('make the manager on this machine a member anew, with the log of the other managers; asks first')
    .argument('[address...]', 'host:port of managers that work (default: those last heard of)')
    .option('--yes', 'do not ask');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
For a manager whose log is damaged, that was dropped by a recovery, or that was promoted and has no worker beside it,
which would see to it. Its identity stays; its raft directory is moved aside once another manager has agreed.`,
  );
  command.action(async (addresses: readonly string[], flags: { readonly yes?: boolean }) => {
    await withConnection(addressFor(command, terminal), async ({ recovery }) => {
      const { refusal } = await recovery.getRecoveryStatus({}, { deadlineMs: STATUS_DEADLINE_MS });
      if (refusal !== '') printLine(terminal.out, refusal);
      printLine(
        terminal.out,
        'The log of this manager will be moved aside, and replaced by that of the other managers.',
      );
      await confirm(flags, terminal, 'Rejoin?');
      const done = await recovery.rejoinCluster({ managerAddresses: addresses }, { deadlineMs: RECOVER_DEADLINE_MS });
      printLine(terminal.out, `This manager has rejoined as raft member ${done.raftId}.`);
      if (done.setAsidePath !== '') printLine(terminal.out, `The former log lies in ${done.setAsidePath}.`);
    });
  });
}

function nameOf({ nodeId, hostname, address }: RecoveryMember): string {
  return `${hostname === '' ? nodeId : hostname} (${address})`;
}
