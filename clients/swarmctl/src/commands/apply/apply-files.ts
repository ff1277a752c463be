import type { DesiredFile } from '@skep/compose';
import { present } from '@skep/compose/values';
import path from 'node:path';
import type { SecretSpec } from '@skep/contracts';
import { describeProblems, validateConfigSpec, validateSecretSpec } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import type { Connection } from '../../client/connection.ts';
import { fileMethods } from '../../client/file-objects.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { applyObjects } from './apply-objects.ts';
import { readData } from '../file-commands.ts';

/** A secret or config with its content. */
export interface ReadFile {
  readonly kind: DesiredFile['kind'];
  readonly spec: SecretSpec;
}

/** Reads the content of all secrets and configs first, so that nothing changes if one is unreadable. */
export async function readFiles(desired: readonly DesiredFile[], terminal: Terminal): Promise<readonly ReadFile[]> {
  const read: ReadFile[] = [];
  for (const { kind, annotations, content, documentFile, templateDriver } of desired) {
    const data =
      'text' in content
        ? Buffer.from(content.text).toString('base64')
        : await readData(path.resolve(path.dirname(documentFile), content.path), terminal);
    const spec = { annotations, data, ...present('templateDriver', templateDriver) };
    const problems = kind === 'secret' ? validateSecretSpec(spec) : validateConfigSpec(spec);
    if (problems.length > 0) {
      throw new CliError('usage', `Invalid ${kind} "${annotations.name}": ${describeProblems(problems)}`);
    }
    read.push({ kind, spec });
  }
  return read;
}

/** Creates missing secrets and configs, and updates the labels of existing ones. Changed data is rejected. */
export async function applyFiles(
  { control }: Connection,
  files: readonly ReadFile[],
  terminal: Terminal,
): Promise<void> {
  for (const kind of ['secret', 'config'] as const) {
    const specs = files.filter((file) => file.kind === kind).map(({ spec }) => spec);
    await applyObjects(kind, specs, fileMethods(control, kind), terminal);
  }
}
