import { Argument, type Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

interface JoinTokenFlags {
  readonly quiet?: boolean;
  readonly rotate?: boolean;
}

/** `swarmctl join-token`: how further machines join, and the tokens that let them. */
export function addJoinToken(program: Command, terminal: Terminal): void {
  const command = program
    .command('join-token')
    .description('show how a worker or a manager joins, or make a new token')
    .addArgument(new Argument('<role>', 'role of the node that is to join').choices(['worker', 'manager']))
    .option('-q, --quiet', 'print the token alone')
    .option('--rotate', 'make a new token; the old one is dead at once, nodes that have joined stay');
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
      if (flags.rotate === true) terminal.out.write(`The ${role} token is a new one; the old one is dead.\n\n`);
      printLine(terminal.out, `To add a ${role}, run on its machine:`);
      printLine(terminal.out);
      printLine(terminal.out, `    swarmctl join --token ${token} ${managerAddresses.join(' ')}`);
    });
  });
}
