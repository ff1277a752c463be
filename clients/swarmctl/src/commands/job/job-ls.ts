import { isJob } from '@skep/objects';
import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices } from '../../client/listing.ts';
import { findWaitingRuns } from '../../client/waiting-runs.ts';
import { checkListFormat, isPlainTable, type ListFlags, printListing } from '../../output/formatting/format.ts';
import { JOB_HEADER, jobRows } from '../../output/services/job-rows.ts';
import { addListFlags, ANNOTATED_FILTERS, readFilters, sortByName } from '../../output/formatting/selection.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl job ls` */
export function addJobLs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('ls')
    .alias('list')
    .description('List jobs with their schedules and results')
    .option('--no-trunc', 'Do not truncate output');
  addListFlags(command, ANNOTATED_FILTERS);
  addHostFlag(command);
  command.action(async (flags: ListFlags & { readonly trunc: boolean }) => {
    checkListFormat(flags);
    const isSelected = readFilters(flags, ANNOTATED_FILTERS);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const jobs = (await listServices(control)).filter(
        ({ service }) => isJob(service.spec.mode) && isSelected(service),
      );
      const listed = sortByName(jobs, ({ service }) => service.spec.annotations.name);
      const services = listed.map(({ service }) => service);
      const waiting = isPlainTable(flags) ? await findWaitingRuns(control, services) : undefined;
      printListing(terminal.out, flags, {
        header: JOB_HEADER,
        rows: jobRows(listed, { wholeIds: !flags.trunc, nowMs: terminal.now(), waiting }),
        objects: listed.map(({ service, status }) => ({ ...service, status })),
        ids: listed.map(({ service }) => service.id),
      });
    });
  });
}
