import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/format.ts';
import { HISTORY_HEADER, historyRows, listVersions } from '../../output/history-rows.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl service history` */
export function addServiceHistory(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('history')
    .description('list the versions of a service, and what each changed; * marks the present one')
    .argument('<service>', 'name or id')
    .option('-q, --quiet', 'print version numbers alone')
    .option('--no-trunc', 'print whole changes')
    .option('--format <format>', LIST_FORMATS);
  addHostFlag(command);
  command.action(async (reference: string, flags: ListFlags & { readonly trunc: boolean }) => {
    checkListFormat(flags);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const versions = listVersions((await control.getService({ reference }, READ)).service);
      printListing(terminal.out, flags, {
        header: HISTORY_HEADER,
        rows: historyRows(versions, { nowMs: terminal.now(), noTrunc: !flags.trunc }),
        objects: versions,
        ids: versions.map(({ version }) => String(version)),
      });
    });
  });
}
