import { envFileLines } from '@skep/compose/values';
import { readFile } from 'node:fs/promises';
import type { CreateServiceRequest, Service } from '@skep/contracts';
import { CliError, failedWith } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';
import { READ } from './listing.ts';
import { generateServiceName } from '../spec/generated-name.ts';

/** A generated name may be taken already; another one is then tried. */
const NAMES_TRIED_MAX = 5;

/** Creates a service, retrying with a new name if a generated name is taken. */
export async function createService(
  connection: Connection,
  request: CreateServiceRequest,
  nameIsGenerated: boolean,
): Promise<Service> {
  let wanted = request.spec;
  for (let attempt = 1; ; attempt += 1) {
    try {
      return (await connection.control.createService({ ...request, spec: wanted }, READ)).service;
    } catch (error) {
      if (!nameIsGenerated || !failedWith(error, 'already-exists') || attempt === NAMES_TRIED_MAX) throw error;
      wanted = { ...wanted, annotations: { ...wanted.annotations, name: generateServiceName() } };
    }
  }
}

/** The lines of all the files that --env-file names. */
export async function readEnvFiles(paths: readonly string[]): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const path of paths) {
    try {
      lines.push(...envFileLines(await readFile(path, 'utf8')));
    } catch (error) {
      throw new CliError(
        'usage',
        `Cannot read --env-file "${path}": ${(error as Error).message}. Specify a readable file.`,
      );
    }
  }
  return lines;
}
