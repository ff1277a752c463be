import { readFile } from 'node:fs/promises';
import { type Command, Option } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import type { Terminal } from '../cli/terminal.ts';

/** Never a flag's value: command lines are seen by everyone on the machine and kept by shells. */
const VARIABLE = 'SKEP_BACKUP_PASSPHRASE';

export interface PassphraseFlags {
  readonly passphraseFile?: string;
}

export function addPassphraseFlag(command: Command): Command {
  return command.addOption(
    new Option(
      '--passphrase-file <file>',
      `Read the passphrase from the first line of a file (default: ${VARIABLE}, or a prompt)`,
    ),
  );
}

/** The passphrase of a backup. For a new one it is asked twice. */
export async function readPassphrase(
  flags: PassphraseFlags,
  terminal: Terminal,
  purpose: 'new' | 'present',
): Promise<string> {
  const given = await givenPassphrase(flags, terminal);
  if (given !== undefined) return checked(given);
  const asked = await terminal.ask('Backup passphrase: ', { hidden: true });
  if (asked === undefined) {
    throw new CliError(
      'usage',
      `A passphrase is required, but there is no terminal to prompt on. Use --passphrase-file or ${VARIABLE}.`,
    );
  }
  if (purpose === 'new' && (await terminal.ask('Repeat the passphrase: ', { hidden: true })) !== asked) {
    throw new CliError('usage', 'The passphrases do not match. Try again.');
  }
  return checked(asked);
}

async function givenPassphrase({ passphraseFile }: PassphraseFlags, terminal: Terminal): Promise<string | undefined> {
  if (passphraseFile === undefined) return terminal.environment[VARIABLE];
  const text = await readFile(passphraseFile, 'utf8').catch((error: Error) => {
    throw new CliError('usage', `Cannot read the passphrase from ${passphraseFile}: ${error.message}.`);
  });
  return text.split(/\r?\n/, 1)[0];
}

function checked(passphrase: string): string {
  if (passphrase !== '') return passphrase;
  throw new CliError('usage', 'The passphrase is empty. Backups contain the cluster keys, so enter a passphrase.');
}
