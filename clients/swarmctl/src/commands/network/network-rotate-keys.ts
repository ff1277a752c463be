import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes, nodeNamer, READ } from '../../client/listing.ts';
import {
  checkListFormat,
  LIST_FORMATS,
  type ListFlags,
  printListing,
  shortId,
} from '../../output/formatting/format.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl network rotate-keys` */
export function addNetworkRotateKeys(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rotate-keys')
    .description("Rotate the nodes' keys for encrypted networks without packet loss")
    .argument('[node...]', 'Node names or IDs (default: all nodes)')
    .option('-q, --quiet', 'Only show IDs')
    .option('--format <format>', LIST_FORMATS);
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Nodes rotate their keys automatically every 12 hours. A node accepts packets for both keys until all other nodes use the
new one, which takes a minute or two. "swarmctl node inspect" shows a node's keys.

Exit codes: 0 if every node is rotating its key, 1 otherwise (the reason is shown).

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
          error === '' ? 'rotating' : `not rotated: ${error}`,
        ]),
        objects: answers,
        ids: answers.map(({ nodeId }) => nodeId),
      });
      const refused = answers.filter(({ error }) => error !== '').length;
      if (refused > 0) throw new CliError('failed', `${refused} of ${answers.length} nodes did not rotate their keys.`);
    });
  });
}
