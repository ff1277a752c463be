import { Argument, type Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

interface JoinTokenFlags {
  readonly quiet?: boolean;
  readonly rotate?: boolean;
}

/** `swarmctl join-token`: shows or rotates the join tokens. */
export function addJoinToken(program: Command, terminal: Terminal): void {
  const command = program
    .command('join-token')
    .description('Show or rotate the join token for workers or managers')
    .addArgument(new Argument('<role>', 'Role of the joining node').choices(['worker', 'manager']))
    .option('-q, --quiet', 'Only show the token')
    .option('--rotate', 'Create a new token and invalidate the old one; existing nodes are not affected');
  addHostFlag(command);
  command.action(async (role: 'worker' | 'manager', flags: JoinTokenFlags) => {
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      if (flags.rotate === true) await control.rotateJoinToken({ role }, READ);
      const { tokens, managerAddresses } = await control.getJoinTokens({}, READ);
      const token = tokens[role];
      if (flags.quiet === true) {
        printLine(terminal.out, token);
        return;
      }
      if (flags.rotate === true)
        terminal.out.write(`Rotated the ${role} join token. The old token is no longer valid.\n\n`);
      printLine(terminal.out, `To add a ${role}, run this command on it:`);
      printLine(terminal.out);
      printLine(terminal.out, `    swarmctl join --token ${token} ${managerAddresses.join(' ')}`);
    });
  });
}
