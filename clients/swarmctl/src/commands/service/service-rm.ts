import type { Command } from 'commander';
import { CliError, isFailedCall } from '../../cli/cli-error.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** `swarmctl service rm` */
export function addServiceRm(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rm')
    .alias('remove')
    .description('Remove services and stop their tasks')
    .argument('<service...>', 'Names or IDs');
  addHostFlag(command);
  command.action(async (references: readonly string[]) => {
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const refusals: string[] = [];
      for (const reference of references) {
        try {
          await control.removeService({ reference }, READ);
          printLine(terminal.out, reference);
        } catch (error) {
          // One that is not there need not keep the others.
          if (!isFailedCall(error) || error.code !== 'not-found') throw error;
          refusals.push(error.message);
        }
      }
      if (refusals.length > 0) throw new CliError('failed', refusals.join('\n'));
    });
  });
}
