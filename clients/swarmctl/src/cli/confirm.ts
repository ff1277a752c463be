import { CliError } from './cli-error.ts';
import type { Terminal } from './terminal.ts';

/** Goes on if the user agrees, or has said so before; ends the command if not. */
export async function confirm(flags: { readonly yes?: boolean }, terminal: Terminal, question: string): Promise<void> {
  if (flags.yes === true) return;
  const answer = await terminal.ask(`${question} [y/N] `);
  if (answer === undefined)
    throw new CliError('usage', 'There is no terminal to ask on: give --yes; nothing was done.');
  if (!/^y(es)?$/i.test(answer.trim())) throw new CliError('failed', 'Nothing was done.');
}
