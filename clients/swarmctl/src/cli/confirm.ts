import { CliError } from './cli-error.ts';
import type { Terminal } from './terminal.ts';

/** Prompts for confirmation unless --yes is set. Throws CliError if the user does not confirm. */
export async function confirm(flags: { readonly yes?: boolean }, terminal: Terminal, question: string): Promise<void> {
  if (flags.yes === true) return;
  const answer = await terminal.ask(`${question} [y/N] `);
  if (answer === undefined)
    throw new CliError(
      'usage',
      'Confirmation is required, but there is no terminal to prompt on. Use --yes to confirm.',
    );
  if (!/^y(es)?$/i.test(answer.trim())) throw new CliError('failed', 'Cancelled. Nothing was changed.');
}
