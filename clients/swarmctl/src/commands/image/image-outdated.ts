import type { ImageUpdate } from '@skep/contracts';
import type { Command } from 'commander';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { REGISTRY_CALL } from '../../client/registry-call.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/formatting/format.ts';
import { describeTime } from '../../output/volumes/volume-snapshots.ts';

const HELP = `
The leader asks the registries once a day. A service whose registry has not answered is listed as unknown.
Images that were built, pushed or named by a digest are left out. To install the others, run "swarmctl stack upgrade".`;

/** `swarmctl image outdated` */
export function addImageOutdated(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('outdated')
    .description('List the services whose tag has a newer image in its registry')
    .option('--refresh', 'Ask the registries now')
    .option('--format <format>', LIST_FORMATS)
    .option('-q, --quiet', 'Only show the names of the outdated services');
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (flags: ListFlags & { readonly refresh?: boolean }) => {
    checkListFormat(flags);
    const { updates, currentCount } = await withConnection(addressFor(command, terminal), ({ upgrades }) =>
      flags.refresh === true
        ? upgrades.checkImageUpdates({ stack: '' }, REGISTRY_CALL)
        : upgrades.listImageUpdates({ stack: '' }, READ),
    );
    const since = ({ sinceAtMs }: ImageUpdate): string =>
      sinceAtMs === undefined ? 'unknown' : describeTime(sinceAtMs, terminal.now());
    printListing(terminal.out, flags, {
      header: ['STACK', 'SERVICE', 'TAG', 'OUTDATED SINCE', 'NOTE'],
      rows: updates.map((one) => [one.stack || '-', one.service, one.tag, since(one), one.note]),
      objects: updates,
      ids: updates.filter(({ sinceAtMs }) => sinceAtMs !== undefined).map(({ service }) => service),
    });
    if (flags.format === undefined && flags.quiet !== true)
      printLine(terminal.err, `${currentCount} ${currentCount === 1 ? 'service is' : 'services are'} up to date.`);
  });
}
