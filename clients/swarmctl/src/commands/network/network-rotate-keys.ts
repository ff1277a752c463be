import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes, nodeNamer, READ } from '../../client/listing.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing, shortId } from '../../output/format.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl network rotate-keys` */
export function addNetworkRotateKeys(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rotate-keys')
    .description('have nodes change their keys for encrypted networks, without a packet lost')
    .argument('[node...]', 'names or ids (default: every node)')
    .option('-q, --quiet', 'print ids alone')
    .option('--format <format>', LIST_FORMATS);
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Nodes change their keys every 12 hours by themselves. A node takes packets for both keys until all others use the new
one, which takes a minute or two; "swarmctl node inspect" shows its keys.

Exit codes: 0 every node changes its key; 1 one does not, and says why.

Examples:
  swarmctl network rotate-keys
  swarmctl network rotate-keys worker-1`,
  );
  command.action(async (references: readonly string[], flags: ListFlags) => {
    checkListFormat(flags);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const [{ nodes: answers }, { nodes }] = await Promise.all([
        control.rotateNetworkKeys({ nodes: references }, READ),
        listNodes(control),
      ]);
      const nameOf = nodeNamer(nodes);
      printListing(terminal.out, flags, {
        header: ['ID', 'NODE', 'KEY'],
        rows: answers.map(({ nodeId, error }) => [
          shortId(nodeId),
          nameOf(nodeId),
          error === '' ? 'changes' : `stays: ${error}`,
        ]),
        objects: answers,
        ids: answers.map(({ nodeId }) => nodeId),
      });
      const refused = answers.filter(({ error }) => error !== '').length;
      if (refused > 0) throw new CliError('failed', `${refused} of ${answers.length} nodes keep their keys.`);
    });
  });
}
