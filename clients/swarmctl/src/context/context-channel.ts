import { isIP } from 'node:net';
import type { UsersMethods } from '@skep/contracts';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import type { ReachedContext, ReachedManager } from '../client/failover.ts';
import { type AttemptOptions, raceManagers } from '../client/manager-race.ts';
import type { ChosenContext, Context, SshContext } from './context-store.ts';

/** Longer than an election, so that a change of leader is not taken for a manager without a quorum. */
export const PROBE_DEADLINE_MS = 4_000;

/**
 * A channel to the first manager that has a quorum, or else to one that answers at all. It moves to the next manager
 * when its connection is lost. Throws CliError `unreachable` if no manager answers, and the refusal if one refuses.
 */
export async function reachTlsContext(
  { name, store }: ChosenContext,
  context: Context,
  isStale: boolean,
  onWait: ((line: string) => void) | undefined,
): Promise<ReachedContext> {
  const grpc = await import('@skep/adapter-grpc');
  const { managerAddresses: addresses } = context;
  const credentials = { kind: 'user', ...context } as const;
  let reported: readonly string[] = [];
  const attempt = async (address: string, { signal }: AttemptOptions): Promise<ReachedManager> => {
    const fallbackAddresses = addresses.filter((other) => isFallbackFor(address, other));
    const channel = new grpc.RpcChannel({ address, fallbackAddresses, credentials, keepConnected: false, isFar: true });
    const close = (): void => channel.close();
    try {
      const users = channel.client<UsersMethods>('Users');
      const caller = await users.getCaller({ stale: isStale }, { deadlineMs: PROBE_DEADLINE_MS, signal });
      reported = caller.managerAddresses;
      return { address, channel, close, hasQuorum: true };
    } catch (error) {
      const answers = channel.state === 'ready' && isFailedCall(error) && error.code !== 'permission-denied';
      if (answers) return { address, channel, close, hasQuorum: false };
      close();
      throw error;
    }
  };
  const toError = ([first]: readonly Error[]): CliError => {
    const remedy = 'Check that a manager runs, is unlocked and can be reached, or import a newer bundle.';
    const problem = `Cannot reach a manager of context ${name} (${addresses.join(', ')}).`;
    return new CliError('unreachable', `${problem} ${first?.message ?? ''} ${remedy}`);
  };
  const first = await raceManagers({ addresses, attempt, onWait, toError });
  rememberManagers({ name, store }, context, reported);
  return { first, addresses: [...reported, ...addresses], attempt };
}

function isFallbackFor(address: string, other: string): boolean {
  const familyOf = (hostAndPort: string): number => isIP(hostAndPort.replace(/^\[|]?:\d+$/g, ''));
  return other !== address && familyOf(address) !== 0 && familyOf(other) === familyOf(address);
}

/** A context outlives the managers that its bundle named. */
export function rememberManagers(
  { name, store }: ChosenContext,
  context: Context | SshContext,
  managerAddresses: readonly string[],
): void {
  if (managerAddresses.length === 0 || managerAddresses.join() === context.managerAddresses.join()) return;
  try {
    store.write(name, { ...context, managerAddresses });
  } catch (error) {
    // A CI job may have its contexts on a read-only mount.
    if (!(error instanceof CliError)) throw error;
  }
}
