import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { addProgressFlags } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type ProgressFlags, readProgressFlags, waitForAll } from '../../wait/wait.ts';

/** `swarmctl job run` */
export function addJobRun(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('run')
    .description('run a job once more, now, and wait until it has completed')
    .argument('<job>', 'name or id');
  addProgressFlags(command);
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
A run that is under way is met as the job's schedule says: allow, forbid or replace; without a schedule it is forbid.
The schedule goes on as before; a job that is suspended can be run too.`,
  );
  command.action(async (reference: string, flags: ProgressFlags) => {
    const waiting = readProgressFlags(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { service, iteration } = await connection.control.runJob({ reference }, READ);
      printLine(terminal.out, `${service.spec.annotations.name} run ${iteration}`);
      await waitForAll(connection, [{ service, iteration }], waiting, terminal);
    });
  });
}
