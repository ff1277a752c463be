import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { forEachObject } from '../../cli/each-object.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { resolveVolume, VOLUME_ARGUMENT } from './volume-reference.ts';

const ADOPT_HELP = `
A machine that leaves and joins again is a new node. --all adopts every volume that is pinned to a removed or down node
with the same hostname.

Examples:
  swarmctl volume adopt shop_db worker-2
  swarmctl volume adopt --all worker-1`;

/** `swarmctl volume release` */
export function addVolumeRelease(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('release')
    .description("Give up a local volume's data, so that its next task starts empty; deletes nothing")
    .argument('<volume>', VOLUME_ARGUMENT);
  addHostFlag(command);
  command.action(async (given: string) => {
    await withConnection(addressFor(command, terminal), async (connection) => {
      const name = await resolveVolume(connection, given, terminal, 'change');
      const { formerHostname } = await connection.volumePins.releaseVolume({ name }, READ);
      const outcome = formerHostname === '' ? 'was already released' : `was released from node ${formerHostname}`;
      printLine(terminal.out, `Volume ${name} ${outcome}. Its next task starts empty, on a node that has no copy.`);
      printLine(terminal.out, `Nothing was deleted. To use a copy again, run "swarmctl volume adopt ${name} NODE".`);
    });
  });
}

/** `swarmctl volume adopt` */
export function addVolumeAdopt(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('adopt')
    .description("Pin a local volume to a node's existing copy")
    .usage('[flags] VOLUME NODE | --all NODE')
    .argument('[volume]', VOLUME_ARGUMENT)
    .argument('[node]', 'Hostname or ID')
    .option('--all <node>', 'Adopt the volumes that this machine had before it joined again');
  addHostFlag(command);
  command.addHelpText('after', ADOPT_HELP);
  command.action(async (volume: string | undefined, given: string | undefined, { all }: { readonly all?: string }) => {
    const node = all ?? given;
    if (node === undefined || (all !== undefined && volume !== undefined)) {
      throw new CliError('usage', 'Specify a volume and a node, or --all NODE.');
    }
    await withConnection(addressFor(command, terminal), async (connection) => {
      const names =
        volume === undefined
          ? await formerVolumesOf(connection, node)
          : [await resolveVolume(connection, volume, terminal, 'change')];
      if (names.length === 0)
        printLine(terminal.err, `No volume is pinned to an earlier node with the name of ${node}.`);
      await forEachObject(names, async (name) => {
        const { hostname } = await connection.volumePins.adoptVolume({ name, node }, READ);
        printLine(terminal.out, `Volume ${name} is pinned to node ${hostname}.`);
      });
    });
  });
}

async function formerVolumesOf({ control, volumePins }: Connection, reference: string): Promise<readonly string[]> {
  const { node } = await control.getNode({ reference }, READ);
  const { volumes } = await volumePins.listLocalVolumes({ names: [], withSizes: false }, READ);
  return volumes
    .filter(({ state }) => state === 'node-down' || state === 'node-removed')
    .filter(({ hostname }) => hostname === node.description?.hostname)
    .map(({ name }) => name);
}
