import type { Command } from 'commander';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { forEachObject } from '../../cli/each-object.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { listLocalVolumes } from '../../client/local-volumes.ts';

/** An engine deletes a volume's files before it answers. */
const COPY_REMOVAL = { deadlineMs: 10 * 60_000 } as const;

const HELP = `
Examples:
  swarmctl volume rm data                          a cluster volume
  swarmctl volume rm --node worker-1 shop_db       a stale copy of a local volume, never the pinned one`;

/** `swarmctl volume rm` */
export function addVolumeRm(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rm')
    .alias('remove')
    .description('Remove unused cluster volumes, or copies of local volumes, and delete their data')
    .argument('<volume...>', 'Names or IDs')
    .option('--node <node>', "Remove this node's copy of a local volume")
    .option(
      '-f, --force',
      'Remove volumes from the cluster immediately, even if in use, without deleting their storage; ' +
        'with --node, delete a copy that may be the last',
    );
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (references: readonly string[], flags: { readonly force?: boolean; readonly node?: string }) => {
    const { node, force = false } = flags;
    await withConnection(addressFor(command, terminal), (connection) =>
      forEachObject(references, async (name) => {
        if (node === undefined) await removeClusterVolume(connection, name, force);
        else await connection.volumePins.removeVolumeCopy({ name, node, force }, COPY_REMOVAL);
        printLine(terminal.out, name);
      }),
    );
  });
}

async function removeClusterVolume(connection: Connection, reference: string, force: boolean): Promise<void> {
  try {
    await connection.control.removeVolume({ reference, force }, READ);
  } catch (error) {
    if (!failedWith(error, 'not-found')) throw error;
    const { volumes } = await listLocalVolumes(connection, { names: [reference], withSizes: false });
    if (volumes.length === 0) throw error;
    throw new CliError(
      'failed',
      `"${reference}" is a local volume, and was not removed. Delete it with "docker volume rm ${reference}" through ` +
        `the cluster's Docker API, or one stale copy with "swarmctl volume rm --node NODE ${reference}".`,
    );
  }
}
