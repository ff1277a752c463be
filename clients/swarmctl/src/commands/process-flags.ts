// The flags that `exec` and `stack run` share.
import type { Command } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import type { Terminal } from '../cli/terminal.ts';
import type { InteractiveFlags } from '../client/interactive.ts';
import { repeatable } from '../spec/service-flags.ts';

export interface ProcessFlags extends InteractiveFlags {
  readonly env?: readonly string[];
  readonly user?: string;
  readonly workdir?: string;
}

export function addProcessFlags(command: Command): Command {
  return command
    .addOption(repeatable('-e, --env <name[=value]>', 'Set an environment variable, or pass on one of this shell'))
    .option('-u, --user <user[:group]>', 'Run as this user')
    .option('-w, --workdir <path>', 'Run in this directory');
}

/** An entry of --env as NAME=value. */
export function withValue(entry: string, { environment }: Terminal): string {
  if (entry.includes('=')) return entry;
  const value = environment[entry];
  if (value !== undefined) return `${entry}=${value}`;
  throw new CliError('usage', `The variable "${entry}" of --env is not set. Set it, or use --env ${entry}=VALUE.`);
}
