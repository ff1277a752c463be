import type { ReadStack } from '@skep/compose';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { readBytes } from '../../client/source-files.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { type DefinedState, toDesiredState } from '../apply/apply.ts';
import type { Verb } from '../apply/deploy-shell.ts';
import type { Warn } from './repeated-warnings.ts';
import { nameOfProject, openProject, type ProjectFlags } from './stack-project.ts';

/** The help of an optional `[stack]` argument. */
export const STACK_ARGUMENT = "Stack name; by default that of the current directory's Compose project";

const NO_FILE = 'No compose.yaml or docker-compose.yml was found in this directory or its parents.';

export interface ComposeFlags extends ProjectFlags {
  readonly profile?: readonly string[];
}

/** What a stack's Compose files define. */
export interface StackInput
  extends Pick<Extract<ReadStack, { kind: 'services' }>, 'builds' | 'config' | 'hostMounts' | 'folders' | 'variables'> {
  readonly stack: string;
  readonly defined: DefinedState;
  /** Those of --env-file. */
  readonly envFiles: readonly string[];
  /** For further warnings about the files. */
  readonly onWarning: Warn;
}

export function addComposeFlags(command: Command): Command {
  return command
    .addOption(
      repeatable(
        '-c, --compose-file <file>',
        'Compose file to read instead of compose.yaml, or - for stdin; later files override earlier ones',
      ),
    )
    .addOption(repeatable('--env-file <file>', 'File of variables to read instead of .env'))
    .addOption(repeatable('--profile <name>', 'Also include the services of this profile'));
}

export function addSendFlag(command: Command): Command {
  return command.option('--send-files', 'Send the read-only mounts with a relative source, even when run on a node');
}

/** For the commands that ask the cluster what a mount becomes. */
export function addMountFlags(command: Command): Command {
  return addSendFlag(command).addOption(
    repeatable('--overwrite <path>', "Apply all of the project's edits at this path, over what containers wrote"),
  );
}

/** Reads and merges the files, and prints their notes and warnings. Throws CliError `usage` listing every problem. */
export async function readStack(
  given: string | undefined,
  flags: ComposeFlags,
  terminal: Terminal,
  verb: Verb,
  onWarning: Warn = (message) => warn(terminal, message),
): Promise<StackInput> {
  const project = await openProject(flags, terminal, verb);
  for (const line of project.warnings) onWarning(line, line);
  const { files, environment, envFiles } = project;
  if (files.length === 0) throw new CliError('usage', `${NO_FILE} Specify one with -c.`);
  const stack = given ?? (await nameOfProject(project, verb));
  if (!/^[a-z0-9][\w-]*$/i.test(stack)) {
    const origin = given === undefined ? ' in COMPOSE_PROJECT_NAME' : '';
    throw new CliError('usage', `Invalid stack name "${stack}"${origin}. Use only letters, digits, "-" and "_".`);
  }
  if (given === undefined || flags.composeFile === undefined) {
    printLine(terminal.err, `using ${files.map(({ name }) => name).join(' and ')} for stack ${stack}`);
  }
  const { readStackFile } = await import('@skep/compose');
  const read = readStackFile(files, { stack, environment, envFiles, profiles: flags.profile ?? [], readBytes });
  const { notes, warnings, standing } = read.kind === 'services' ? read : { notes: [], warnings: [] };
  for (const note of new Set([...project.notes, ...notes])) printLine(terminal.err, note);
  for (const line of new Set(warnings)) onWarning(line, standing?.get(line));
  const defined = await toDesiredState(read, verb);
  const { builds, config, hostMounts, folders, variables } = read as Extract<ReadStack, { kind: 'services' }>;
  return { stack, builds, config, hostMounts, folders, variables, defined, envFiles, onWarning };
}

/** The given name, or else that of the Compose project in or above the working directory. */
export async function resolveStackName(given: string | undefined, terminal: Terminal): Promise<string> {
  if (given !== undefined) return given;
  const named = terminal.environment['COMPOSE_PROJECT_NAME'];
  if (named) return named;
  const project = await openProject({}, terminal, 'read');
  warn(terminal, ...project.warnings);
  if (project.files.length === 0) throw new CliError('usage', `${NO_FILE} Specify the name of the stack.`);
  return nameOfProject(project, 'read');
}
