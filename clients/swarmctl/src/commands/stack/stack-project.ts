import { existsSync } from 'node:fs';
import type { SourceBytes } from '@skep/compose';
import { CliError } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { readBytes, readSource } from '../../client/source-files.ts';
import { nothingChanged, type Verb } from '../apply/deploy-shell.ts';

export interface ProjectFlags {
  readonly composeFile?: readonly string[];
  readonly envFile?: readonly string[];
}

/** A project's Compose files, and the variables to read them with. */
interface Project {
  /** Empty if none was given or found. */
  readonly files: readonly SourceBytes[];
  readonly environment: Terminal['environment'];
  readonly envFiles: readonly string[];
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** Reads the files of -c, or else those that Compose would find from the working directory. */
export async function openProject(flags: ProjectFlags, terminal: Terminal, verb: Verb): Promise<Project> {
  const { findComposeFiles } = await import('@skep/compose');
  const { environment } = terminal;
  const envFiles = flags.envFile ?? [];
  const found =
    flags.composeFile === undefined
      ? findComposeFiles('.', { environment, envFiles, readBytes, exists: existsSync })
      : { paths: flags.composeFile, environment, warnings: [], notes: [] };
  if ('lines' in found) throw unreadable(found.lines, verb);
  const files = [];
  for (const file of new Set(found.paths)) files.push(await readSource(file, terminal, verb));
  return { files, environment: found.environment, envFiles, notes: found.notes, warnings: found.warnings };
}

/** The name that Compose would give the project. */
export async function nameOfProject({ files, environment, envFiles }: Project, verb: Verb): Promise<string> {
  const { readProjectName } = await import('@skep/compose');
  const read = readProjectName(files, { environment, envFiles, readBytes });
  if (read.kind === 'problems') throw unreadable(read.lines, verb);
  if (read.name !== '') return read.name;
  throw new CliError(
    'usage',
    `Cannot derive a stack name from ${files[0]?.name} or its directory. Specify the stack, or set "name" in the file.`,
  );
}

/** The stack of the working directory, for a command that works without one. It prints nothing, and reads no input. */
export async function findProjectName(terminal: Terminal): Promise<string | undefined> {
  const named = terminal.environment['COMPOSE_PROJECT_NAME'];
  if (named) return named;
  const refuseInput = (): Promise<never> => Promise.reject(new CliError('usage', 'The input is not for the project.'));
  const withoutInput = { ...terminal, readInputBytes: refuseInput };
  try {
    const project = await openProject({}, withoutInput, 'read');
    return project.files.length === 0 ? undefined : await nameOfProject(project, 'read');
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

function unreadable(lines: readonly string[], verb: Verb): CliError {
  return new CliError('usage', [...lines, nothingChanged(lines.length, verb)].join('\n'));
}
