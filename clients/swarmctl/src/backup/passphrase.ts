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
      `the passphrase is this file's first line (or ${VARIABLE}, else it is asked)`,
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
  const asked = await terminal.ask('Passphrase of the backup: ', { hidden: true });
  if (asked === undefined) {
    throw new CliError(
      'usage',
      `No passphrase given, and no terminal to ask on: use --passphrase-file or ${VARIABLE}.`,
    );
  }
  if (purpose === 'new' && (await terminal.ask('The same again: ', { hidden: true })) !== asked) {
    throw new CliError('usage', 'The two passphrases differ; nothing was done.');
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
  throw new CliError('usage', 'The passphrase is empty: a backup holds the keys of the cluster and must have one.');
}
