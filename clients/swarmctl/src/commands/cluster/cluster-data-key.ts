import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { checkFormat, printJson } from '../../output/formatting/format.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Writing a snapshot of everything, at a size where that takes long. */
const ROTATE_DEADLINE_MS = 10 * 60_000;

/** `swarmctl cluster rotate-data-key` */
export function addClusterDataKey(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rotate-data-key')
    .description("Rotate the key that encrypts this manager's log and snapshots")
    .option('--format <format>', 'Output format: table or json');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Each manager has its own data key, stored in raft/data.key in its state directory. The manager keeps running during the
rotation and encrypts all new data with the new key. The command lists the files that still use an older key. That key
is deleted with the last of those files.`,
  );
  command.action(async (flags: { readonly format?: string }) => {
    checkFormat(flags);
    await withConnection(addressFor(command, terminal), async ({ recovery }) => {
      const done = await recovery.rotateDataKey({}, { deadlineMs: ROTATE_DEADLINE_MS });
      if (flags.format === 'json') return printJson(terminal.out, done);
      printLine(terminal.out, `The manager on node ${done.nodeId} now encrypts its log with key ${done.keyCheck}.`);
      const { filesWithEarlierKeys: files } = done;
      if (files.length === 0) return printLine(terminal.out, 'No files use an older key.');
      printLine(terminal.out, `These files use an older key until newer snapshots replace them: ${files.join(', ')}.`);
    });
  });
}
