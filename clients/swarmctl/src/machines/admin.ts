import { CliError } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';

/** Refuses a user with a smaller role before any machine is touched. A manager's socket is always an admin. */
export async function mustBeAdmin({ address, users }: Connection): Promise<void> {
  if (!address.startsWith('context:')) return;
  const { name, role } = await users.getCaller({}, READ);
  if (role === 'admin') return;
  throw new CliError('failed', `Only an admin can work on machines, and ${name} has the role ${role}. Use --context.`);
}
