import { envFileLines, withDatabaseLabel } from '@skep/compose/values';
import type { CreateServiceRequest, Service } from '@skep/contracts';
import { serviceWarningsOf } from '@skep/deploy/control';
import { CliError, failedWith } from '../cli/cli-error.ts';
import type { Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';
import type { Connection } from './connection.ts';
import { READ } from './listing.ts';
import { readBytes } from './source-files.ts';
import { generateServiceName } from '../spec/generated-name.ts';

/** A generated name may be taken already; another one is then tried. */
const NAMES_TRIED_MAX = 5;

/** Creates a service, retrying with a new name if a generated name is taken. */
export async function createService(
  connection: Connection,
  request: CreateServiceRequest,
  nameIsGenerated: boolean,
  terminal: Terminal,
): Promise<Service> {
  let wanted = withDatabaseLabel(request.spec);
  for (let attempt = 1; ; attempt += 1) {
    try {
      const created = await connection.control.createService({ ...request, spec: wanted }, READ);
      warn(terminal, ...serviceWarningsOf(created));
      return created.service;
    } catch (error) {
      if (!nameIsGenerated || !failedWith(error, 'already-exists') || attempt === NAMES_TRIED_MAX) throw error;
      wanted = { ...wanted, annotations: { ...wanted.annotations, name: generateServiceName() } };
    }
  }
}

/** The lines of all the files that --env-file names. They are literal, as for `docker run`. */
export async function readEnvFiles(paths: readonly string[]): Promise<readonly string[]> {
  if (paths.length === 0) return [];
  const { readText } = await import('@skep/compose');
  return paths.flatMap((name) => {
    const read = readText({ name, bytes: readEnvFile(name) });
    if ('text' in read) return envFileLines(read.text);
    const lines = read.problems.map(
      ({ place, text }) => `Cannot read --env-file "${name}", line ${place.line}: ${text}`,
    );
    throw new CliError('usage', lines.join('\n'));
  });
}

function readEnvFile(path: string): Uint8Array {
  try {
    return readBytes(path);
  } catch (error) {
    throw new CliError(
      'usage',
      `Cannot read --env-file "${path}": ${(error as Error).message}. Specify a readable file.`,
    );
  }
}
