import type { LocalNodeMethods, UsersMethods } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import { PROBE_DEADLINE_MS, rememberManagers } from './context-channel.ts';
import type { ChosenContext, SshContext } from './context-store.ts';

/** The parts of a connection that tell whether it leads to the right manager. */
interface Probed {
  readonly localNode: RpcClient<LocalNodeMethods>;
  readonly users: RpcClient<UsersMethods>;
}

/**
 * Runs `use` on the first of a context's machines whose manager has a quorum, or else on one whose manager answers at
 * all. Throws CliError `unreachable` if none does.
 */
export async function throughSshContext<C extends Probed, T>(
  chosen: ChosenContext,
  context: SshContext,
  isStale: boolean,
  connect: (address: string, use: (connection: C) => Promise<T>) => Promise<T>,
  use: (connection: C) => Promise<T>,
): Promise<T> {
  const { clusterId, managerAddresses } = context;
  const failures: string[] = [];
  let answering: string | undefined;
  for (const address of managerAddresses) {
    const attempt = { hasBegun: false };
    try {
      return await connect(address, async (connection) => {
        const options = { deadlineMs: PROBE_DEADLINE_MS };
        const status = await connection.localNode.getLocalStatus({}, options);
        if (status.clusterId !== clusterId || status.role !== 'manager') {
          throw new CliError('unreachable', `${address} is not a manager of cluster ${clusterId}.`);
        }
        answering ??= address;
        if (managerAddresses.length > 1) await connection.users.getCaller({ stale: isStale }, options);
        rememberManagers(chosen, context, [address, ...managerAddresses.filter((other) => other !== address)]);
        attempt.hasBegun = true;
        return use(connection);
      });
    } catch (error) {
      if (attempt.hasBegun || !(error instanceof CliError || isFailedCall(error))) throw error;
      failures.push(error.message);
    }
  }
  if (answering !== undefined) return connect(answering, use);
  throw new CliError('unreachable', [`Cannot reach a manager of context ${chosen.name}.`, ...failures].join('\n'));
}
