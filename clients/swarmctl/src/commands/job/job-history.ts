import type { JobRun, Task } from '@skep/contracts';
import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { resolveService } from '../../client/service-reference.ts';
import { requireJob } from './require-job.ts';
import { listTasks, READ } from '../../client/listing.ts';
import { findWaitingRuns } from '../../client/waiting-runs.ts';
import {
  checkListFormat,
  isPlainTable,
  LIST_FORMATS,
  type ListFlags,
  printListing,
} from '../../output/formatting/format.ts';
import { RUN_HEADER, runRows } from '../../output/services/job-rows.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl job history` */
export function addJobHistory(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('history')
    .description('List the retained runs of a job, newest first')
    .argument('<job>', 'Name or ID')
    .option('-q, --quiet', 'Only show run numbers')
    .option('--format <format>', LIST_FORMATS);
  addHostFlag(command);
  command.action(async (given: string, flags: ListFlags) => {
    checkListFormat(flags);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const reference = await resolveService(control, given, terminal, 'read');
      const { service, status } = await control.getService({ reference }, READ);
      requireJob(service, 'list the runs of');
      const tasks = await listTasks(control, { services: [service.id] });
      const runs = (service.jobStatus?.runs ?? []).map((run) => withLateOutcome(run, tasks));
      const waiting = isPlainTable(flags) ? await findWaitingRuns(control, [service]) : undefined;
      printListing(terminal.out, flags, {
        header: RUN_HEADER,
        rows: runRows(runs, status, terminal.now(), waiting),
        objects: runs.toReversed(),
        ids: runs.toReversed().map((run) => String(run.iteration)),
      });
    });
  });
}

/** A run's message is stored when it fails. Its task's node may report the outcome later. */
function withLateOutcome(run: JobRun, tasks: readonly Task[]): JobRun {
  const late = tasks.find(({ id, completedLate }) => completedLate === true && run.message.includes(id));
  return late === undefined ? run : { ...run, message: `task ${late.id}: ${late.status.error}` };
}
