import { CliError } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';
import { type ListedService, listServices } from './listing.ts';

/** The services of a stack, of which there must be one. Throws CliError `failed`. */
export async function servicesOfStack({ control }: Connection, stack: string): Promise<readonly ListedService[]> {
  const found = await listServices(control, { stack });
  if (found.length > 0) return found;
  throw new CliError('failed', `Stack "${stack}" was not found. List stacks with "swarmctl stack ls".`);
}
