import type { Command } from 'commander';
import type { Terminal } from './terminal.ts';

/** Adds a command to the one above it; `words` are those that follow its name on the command line. */
type AddCommand = (parent: Command, terminal: Terminal, words: readonly string[]) => void | Promise<void>;

/** Commands by name, each loaded when it is needed: loading all takes longer than most commands run. */
export type CommandTable = readonly (readonly [name: string, load: () => Promise<AddCommand>])[];

/** Adds the command named by the first word, or else all commands, which help, completion and errors need. */
export async function addCommands(
  parent: Command,
  terminal: Terminal,
  table: CommandTable,
  words: readonly string[],
): Promise<void> {
  const [name, ...following] = words;
  const named = table.find(([known]) => known === name);
  if (named === undefined) {
    const all = await Promise.all(table.map(([, load]) => load()));
    for (const add of all) await add(parent, terminal, words);
  } else {
    const add = await named[1]();
    await add(parent, terminal, following);
  }
}
