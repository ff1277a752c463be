import type { DesiredFile } from '@skep/compose';
import { present } from '@skep/compose/values';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import type { DesiredState, Problem } from '@skep/deploy';
import { describeProblems, validateConfigSpec, validateSecretSpec } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { readData } from '../file-commands.ts';

/** Reads the content of secrets and configs. One with a problem is returned too, so that its users can be checked. */
export async function readFiles(
  desired: readonly DesiredFile[],
  terminal: Terminal,
  { mayLackSecrets = false } = {},
): Promise<{ readonly files: DesiredState['files']; readonly problems: readonly Problem[] }> {
  const files: DesiredState['files'][number][] = [];
  const problems: Problem[] = [];
  for (const { kind, annotations, content, documentFile, templateDriver } of desired) {
    const spec = { annotations, data: '', ...present('templateDriver', templateDriver) };
    const file = 'path' in content ? path.resolve(path.dirname(documentFile), content.path) : undefined;
    if (mayLackSecrets && kind === 'secret' && file !== undefined && (await isMissing(file))) {
      files.push({ kind, spec, missingFile: file });
      continue;
    }
    try {
      spec.data = 'text' in content ? Buffer.from(content.text).toString('base64') : await readData(file, terminal);
      const found = kind === 'secret' ? validateSecretSpec(spec) : validateConfigSpec(spec);
      if (found.length > 0)
        throw new CliError('usage', `Invalid ${kind} "${annotations.name}": ${describeProblems(found)}`);
      files.push({ kind, spec });
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      problems.push({ kind: 'invalid', message: error.message });
      files.push({ kind, spec: { ...spec, data: '' } });
    }
  }
  return { files, problems };
}

/** Whether the file does not exist. A permission error does not count. */
function isMissing(file: string): Promise<boolean> {
  return stat(file).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT',
  );
}
