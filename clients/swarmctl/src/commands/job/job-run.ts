import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { resolveService } from '../../client/service-reference.ts';
import { addProgressFlags } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type ProgressFlags, readProgressFlags, waitForAll } from '../../wait/wait.ts';

/** `swarmctl job run` */
export function addJobRun(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('run')
    .description('Run a job or a one-shot service now and wait for it to complete')
    .argument('<job>', 'Name or ID');
  addProgressFlags(command);
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
If a run is in progress, the job's concurrency policy applies: allow, forbid or replace. A job without a schedule uses
forbid. The schedule is not affected, and suspended jobs can be run too. A running task counts as progress, so
--timeout does not limit the length of a run.

A one-shot service, such as a Compose migration, must have completed or failed. It runs again with the same image.`,
  );
  command.action(async (given: string, flags: ProgressFlags) => {
    const waiting = readProgressFlags(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const reference = await resolveService(connection.control, given, terminal, 'change');
      const { service, iteration } = await connection.control.runJob({ reference }, READ);
      printLine(terminal.out, `${service.spec.annotations.name} run ${iteration}`);
      await waitForAll(connection, [{ service, iteration }], waiting, terminal);
    });
  });
}
