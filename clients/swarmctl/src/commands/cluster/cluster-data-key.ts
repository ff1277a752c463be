import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { checkFormat, printJson } from '../../output/format.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Writing a snapshot of everything, at a size where that takes long. */
const ROTATE_DEADLINE_MS = 10 * 60_000;

/** `swarmctl cluster rotate-data-key` */
export function addClusterDataKey(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rotate-data-key')
    .description('give the manager on this machine a new key for its log and snapshots')
    .option('--format <format>', 'table or json');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Every manager has a data key of its own, in raft/data.key of its state directory. From the rotation on everything is
written with the new key, while the manager goes on working. Files written before are named as long as they are kept;
with the last of them the earlier key is forgotten.`,
  );
  command.action(async (flags: { readonly format?: string }) => {
    checkFormat(flags);
    await withConnection(addressFor(command, terminal), async ({ recovery }) => {
      const done = await recovery.rotateDataKey({}, { deadlineMs: ROTATE_DEADLINE_MS });
      if (flags.format === 'json') return printJson(terminal.out, done);
      printLine(terminal.out, `The manager on node ${done.nodeId} seals its log with key ${done.keyCheck} now.`);
      const { filesWithEarlierKeys: files } = done;
      if (files.length === 0) return printLine(terminal.out, 'Nothing on its disk needs an earlier key.');
      printLine(
        terminal.out,
        `Still sealed with an earlier key, until newer snapshots replace them: ${files.join(', ')}.`,
      );
    });
  });
}
