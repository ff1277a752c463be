import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { followStackOperation } from '../../wait/stack-operation.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';

/** How long the command waits for a leader that does not answer. */
const SILENCE_MS_MAX = 2 * 60_000;

const HELP = `
An operation that has changed no service ends at once, and its routes open again. A release that has written its
services is rolled back, or takes the way back that x-release declares. Without x-release, new images stay on a stack
with data, which the old ones may no longer read. Cancel again to end the way back too.
A restore cannot be cancelled once it swaps the data. Exits with 3 if the stack is left with an unfinished release.

Examples:
  swarmctl stack cancel shop`;

/** `swarmctl stack cancel` */
export function addStackCancel(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('cancel')
    .description("End a stack's deploy, rollback, upgrade or restore")
    .argument('[stack]', STACK_ARGUMENT)
    .option('-q, --quiet', 'Suppress progress output');
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, { quiet = false }: { readonly quiet?: boolean }) => {
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { id, kind, phase } = (await connection.stacks.cancelOperation({ stack }, READ)).operation;
      if (phase === 'releasing' && kind !== 'rollback' && !quiet)
        printLine(terminal.err, 'A way back waits for a migration that still runs. To end that wait, cancel again.');
      const options = { stack, quiet, detach: false, stallMs: SILENCE_MS_MAX };
      const { operation, failure } = await followStackOperation(connection, { id, kind }, options, terminal);
      if (failure === undefined)
        throw new CliError('failed', `The ${kind} of ${stack} succeeded before it could be cancelled.`);
      if (operation.outcome === 'stopped') throw failure;
      const result = operation.outcome === 'not-started' ? 'No service was changed.' : escapeLine(operation.summary);
      printLine(terminal.out, `Cancelled the ${kind} of ${stack}. ${result}`);
    });
  });
}
