import type { ReadStack } from '@skep/compose';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { readBytes, readSource } from '../../client/source-files.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { type DefinedState, toDesiredState } from '../apply/apply.ts';
import type { Verb } from '../apply/deploy-shell.ts';

export interface ComposeFlags {
  readonly composeFile: readonly string[];
  readonly envFile?: readonly string[];
  readonly profile?: readonly string[];
}

/** What a stack's Compose files define. */
export interface StackInput extends Pick<Extract<ReadStack, { kind: 'services' }>, 'builds' | 'config'> {
  readonly stack: string;
  readonly defined: DefinedState;
}

export function addComposeFlags(command: Command): Command {
  return command
    .addOption(
      repeatable(
        '-c, --compose-file <file>',
        'Compose file, or - for stdin; later files override earlier ones',
      ).makeOptionMandatory(),
    )
    .addOption(repeatable('--env-file <file>', 'File of variables to read instead of .env'))
    .addOption(repeatable('--profile <name>', 'Also include the services of this profile'));
}

/** Reads and merges the files, and prints their notes and warnings. Throws CliError `usage` listing every problem. */
export async function readStack(
  stack: string,
  flags: ComposeFlags,
  terminal: Terminal,
  verb: Verb,
): Promise<StackInput> {
  if (!/^[a-z0-9][\w-]*$/i.test(stack)) {
    throw new CliError('usage', `Invalid stack name "${stack}". Use only letters, digits, "-" and "_".`);
  }
  const files = [];
  for (const file of new Set(flags.composeFile)) files.push(await readSource(file, terminal, verb));
  const { readStackFile } = await import('@skep/compose');
  const read = readStackFile(files, {
    stack,
    environment: terminal.environment,
    envFiles: flags.envFile ?? [],
    profiles: flags.profile ?? [],
    readBytes,
  });
  const { notes, warnings, builds, config } =
    read.kind === 'services' ? read : { notes: [], warnings: [], builds: [], config: {} };
  for (const note of notes) printLine(terminal.err, note);
  warn(terminal, ...warnings);
  return { stack, builds, config, defined: await toDesiredState(read, verb) };
}
