import type { GetUnlockKeyResponse } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor, localManagerAddress } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';

/** The manager reads its log before it answers. */
const UNLOCK_DEADLINE_MS = 5 * 60_000;
/** Far more than a key with stray whitespace. */
const INPUT_BYTES_MAX = 4096;

/** `swarmctl cluster unlock` */
export function addClusterUnlock(parent: Command, terminal: Terminal): void {
  const command = parent.command('unlock').description('Unlock the manager on this node');
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Reads the unlock key from standard input, or prompts for it on a terminal.

Examples:
  swarmctl cluster unlock
  swarmctl --host ssh://admin@m1 cluster unlock < unlock-key.txt`,
  );
  command.action(async () => {
    const { address } = addressFor(command, terminal);
    const manager = address.startsWith('ssh:') ? address : localManagerAddress(command, terminal);
    await withConnection(manager, async ({ localNode }) => {
      const { locked } = await localNode.getLocalStatus({}, READ);
      if (locked !== true) throw new CliError('failed', 'This manager is not locked, so it needs no key.');
      await localNode.unlock({ unlockKey: await readKey(terminal) }, { deadlineMs: UNLOCK_DEADLINE_MS });
      printLine(terminal.out, 'Unlocked.');
    });
  });
}

/** `swarmctl cluster unlock-key` */
export function addClusterUnlockKey(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('unlock-key')
    .description('Show or rotate the key that unlocks managers')
    .option('--rotate', 'Replace the key with a new one')
    .option('-q, --quiet', 'Only print the key');
  addHostFlag(command);
  command.action(async (flags: { readonly rotate?: true; readonly quiet?: true }) => {
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { control } = connection;
      const key = await (flags.rotate
        ? control.updateAutolock({ action: 'rotate' }, READ)
        : control.getUnlockKey({}, READ));
      if (key.unlockKey === '') {
        throw new CliError(
          'failed',
          'There is no unlock key, because autolock is off. Run "swarmctl cluster update --autolock".',
        );
      }
      await deliverKey(connection, terminal, key, flags.quiet);
      if (flags.rotate && !flags.quiet) {
        printLine(terminal.out, 'Keep the previous key too: a manager that is down or locked now still needs it.');
      }
    });
  });
}

/** Turns autolock on and prints the key, or turns it off. */
export async function setAutolock(connection: Connection, terminal: Terminal, isOn: boolean): Promise<void> {
  const key = await connection.control.updateAutolock({ action: isOn ? 'enable' : 'disable' }, READ);
  if (isOn) return deliverKey(connection, terminal, key);
  printLine(terminal.out, 'Autolock is off. A manager that is down or locked now needs its unlock key once more.');
}

/** Prints the key before it takes effect, so that no manager is ever locked with a key that nobody has seen. */
async function deliverKey(
  { control }: Connection,
  terminal: Terminal,
  { unlockKey, pending }: GetUnlockKeyResponse,
  isQuiet = false,
): Promise<void> {
  const explained = [
    'To unlock a manager after it restarts, run "swarmctl cluster unlock" on it and enter this key:',
    '',
    `    ${unlockKey}`,
    '',
    'Store the key in a password manager. Without it, a restarted manager cannot be opened.',
  ];
  for (const line of isQuiet ? [unlockKey] : explained) printLine(terminal.out, line);
  if (!pending) return;
  try {
    await control.confirmUnlockKey({ unlockKey }, READ);
  } catch (error) {
    printLine(
      terminal.err,
      'The new key may not be in effect. Keep it and any previous key, and run "swarmctl cluster unlock-key".',
    );
    throw error;
  }
}

async function readKey(terminal: Terminal): Promise<string> {
  const key =
    (await terminal.ask('Unlock key: ', { hidden: true })) ??
    new TextDecoder().decode(await terminal.readInputBytes(INPUT_BYTES_MAX));
  if (key.trim() !== '') return key;
  throw new CliError('usage', 'No unlock key was given. Enter it at the prompt, or pass it on standard input.');
}
