import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import {
  awaitOperation,
  followOperation,
  latestOperation,
  mustBeHealthy,
  nounOf,
} from '../../wait/volume-operation.ts';
import { resolveVolume, VOLUME_ARGUMENT } from './volume-reference.ts';

interface WaitFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

/** `swarmctl volume move|wait|cancel` */
export function addVolumeMove(parent: Command, terminal: Terminal): void {
  addMove(parent, terminal);
  addWait(parent, terminal);
  addCancel(parent, terminal);
}

function addMove(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('move')
    .description('Move a pinned volume and its tasks to another node; the old copy is kept')
    .argument('<volume>', VOLUME_ARGUMENT)
    .argument('<node>', 'Node hostname or ID')
    .option('-d, --detach', 'Exit without waiting for the move')
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
The volume is copied while its services run. They are stopped only while the last changes are copied and verified.
Volumes that a service mounts together move together. Both nodes need rsync.
Exits with 3 if the data has moved, but a service is not healthy.

Examples:
  swarmctl volume move notes_db worker-2`,
  );
  command.action(async (given: string, node: string, flags: WaitFlags) => {
    if (node === '') throw new CliError('usage', 'No node was specified. Give its hostname or ID.');
    await withConnection(addressFor(command, terminal), async (connection) => {
      const name = await resolveVolume(connection, given, terminal, 'change');
      const { operation, warnings } = await connection.volumeOperations.moveVolume({ name, node }, READ);
      warn(terminal, ...(warnings?.items ?? []));
      const latest = flags.detach === true ? operation : await followOperation(connection, operation, terminal, flags);
      for (const volume of operation.volumes) printLine(terminal.out, volume);
      mustBeHealthy(latest);
    });
  });
}

function addWait(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('wait')
    .description("Wait for a volume's latest move, backup, restore or verification, and fail unless it succeeded")
    .argument('<volume>', VOLUME_ARGUMENT)
    .option('-q, --quiet', 'Do not show progress');
  addHostFlag(command);
  command.action(async (given: string, flags: WaitFlags) => {
    await withConnection(addressFor(command, terminal), async (connection) => {
      const name = await resolveVolume(connection, given, terminal, 'read');
      const ended = await followOperation(connection, await latestOperation(connection, name), terminal, flags);
      printLine(terminal.out, name);
      mustBeHealthy(ended);
    });
  });
}

function addCancel(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('cancel')
    .description("Cancel a volume's move, backup, restore or verification; its data stays as it was")
    .argument('<volume>', VOLUME_ARGUMENT);
  addHostFlag(command);
  command.action(async (given: string) => {
    await withConnection(addressFor(command, terminal), async (connection) => {
      const name = await resolveVolume(connection, given, terminal, 'change');
      const { operation } = await connection.volumeOperations.cancelVolumeOperation({ name }, READ);
      const ended = await awaitOperation(connection, operation, terminal, { quiet: true });
      if (ended.state === 'succeeded') {
        throw new CliError('failed', `The ${nounOf(ended)} of volume "${name}" had already finished.`);
      }
      printLine(terminal.out, name);
    });
  });
}
