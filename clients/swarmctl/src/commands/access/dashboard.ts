import { READ } from '@skep/deploy/control';
import type { Command } from 'commander';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';

const HELP = `
The page has the rights of the current user. Its certificate is signed by the cluster's root, so the browser warns until
you import the output of "swarmctl cluster ca".

Examples:
  swarmctl dashboard
  swarmctl --context prod dashboard`;

/** `swarmctl dashboard` */
export function addDashboard(program: Command, terminal: Terminal): void {
  const command = program
    .command('dashboard')
    .description('Print a one-time login link for the web dashboard')
    .addHelpText('after', HELP);
  addHostFlag(command);
  command.action(async () => {
    const link = await withConnection(addressFor(command, terminal), ({ dashboard }) =>
      dashboard.createLoginLink({}, READ),
    );
    printLine(terminal.out, link.url);
    const minutes = Math.round((link.expiresAtMs - terminal.now()) / 60_000);
    printLine(terminal.err, `The link works once, and expires in ${minutes} minutes.`);
  });
}
