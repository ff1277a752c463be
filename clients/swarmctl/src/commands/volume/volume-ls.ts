import type { LocalVolume, Volume } from '@skep/contracts';
import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor, wantsStale } from '../../client/host-flag.ts';
import { listNodes, listVolumes, nodeNamer, READ } from '../../client/listing.ts';
import { checkListFormat, type ListFlags, type Listing, printListing } from '../../output/formatting/format.ts';
import { LOCAL_VOLUME_HEADER, localVolumeRow } from '../../output/volumes/local-volume-description.ts';
import {
  addListFlags,
  ANNOTATED_FILTERS,
  beginsWith,
  type Filters,
  hasLabel,
  readFilters,
  sortAnnotated,
  sortByName,
} from '../../output/formatting/selection.ts';
import { VOLUME_HEADER, volumeRow } from '../../output/volumes/volume-description.ts';

const FILTERS = {
  ...ANNOTATED_FILTERS,
  driver: ({ spec }, given) => spec.driver === given,
  group: ({ spec }, given) => spec.group === given,
  node: () => false,
} satisfies Filters<Volume>;

const LOCAL_FILTERS = {
  id: ({ name }, given) => name.startsWith(given),
  name: ({ name }, given) => beginsWith(name, given),
  label: ({ labels }, given) => hasLabel(labels, given),
  driver: ({ driver }, given) => driver === given,
  group: () => false,
  node: (volume, given) =>
    [volume, ...volume.copies].some(({ nodeId, hostname }) => hostname === given || nodeId.startsWith(given)),
} satisfies Filters<LocalVolume>;

const HELP = `
The table and --quiet show cluster volumes and local volumes. The two kinds have different fields, so --format lists
cluster volumes only, or local volumes only with --local. The filter node= selects the local volumes that are pinned to
a node or have a copy there. KEY is what a stack's Compose file calls the volume. In the project's folder, the other
volume commands accept it in place of the name.`;

/** `swarmctl volume ls` */
export function addVolumeLs(parent: Command, terminal: Terminal): void {
  const command = parent.command('ls').alias('list').description('List volumes');
  addListFlags(command, FILTERS);
  command.option('--local', 'List local volumes only');
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (flags: ListFlags & { readonly local?: boolean }) => {
    checkListFormat(flags);
    const isSelected = readFilters(flags, FILTERS);
    const isLocalSelected = readFilters(flags, LOCAL_FILTERS);
    const localListing = (all: readonly LocalVolume[]): Listing => {
      const volumes = sortByName(all.filter(isLocalSelected), ({ name }) => name);
      const rows = volumes.map((volume) => localVolumeRow(volume, terminal.now()));
      return { header: LOCAL_VOLUME_HEADER, rows, objects: volumes, ids: volumes.map(({ name }) => name) };
    };
    const request = { names: [], withSizes: flags.quiet !== true, ...(wantsStale(command) && { stale: true }) };
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { control } = connection;
      if (flags.local === true) {
        const { volumes, warnings } = await connection.volumePins.listLocalVolumes(request, READ);
        printListing(terminal.out, flags, localListing(volumes));
        return warn(terminal, ...warnings);
      }
      const volumes = sortAnnotated((await listVolumes(control)).filter(isSelected));
      const nameOf = nodeNamer((await listNodes(control)).nodes);
      const rows = volumes.map((volume) => volumeRow(volume, nameOf));
      const cluster = { header: VOLUME_HEADER, rows, objects: volumes, ids: volumes.map(({ id }) => id) };
      if (flags.format !== undefined) return printListing(terminal.out, flags, cluster);
      const found = await connection.volumePins.listLocalVolumes(request, READ);
      const local = localListing(found.volumes);
      const [first = local, second] = [cluster, local].filter(({ ids }) => ids.length > 0);
      printListing(terminal.out, flags, first);
      if (second !== undefined) {
        if (flags.quiet !== true) terminal.out.write('\n');
        printListing(terminal.out, flags, second);
      }
      warn(terminal, ...found.warnings);
    });
  });
}
