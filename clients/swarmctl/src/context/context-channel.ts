import { isIP } from 'node:net';
import { RpcChannel } from '@skep/adapter-grpc';
import type { UsersMethods } from '@skep/contracts';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import type { ChosenContext, Context, SshContext } from './context-store.ts';

/** Longer than an election, so that a change of leader is not taken for a manager without a quorum. */
export const PROBE_DEADLINE_MS = 4_000;

/**
 * A channel to the first manager that has a quorum, or else to one that answers at all. It moves to the next manager
 * when its connection is lost. Throws CliError `unreachable` if no manager answers, and the refusal if one refuses.
 */
export async function openContextChannel(
  { name, store }: ChosenContext,
  context: Context,
  isStale: boolean,
): Promise<RpcChannel> {
  const { managerAddresses } = context;
  let answering: string | undefined;
  let lastFailure = '';
  for (const address of managerAddresses) {
    const channel = channelTo(address, context);
    try {
      const users = channel.client<UsersMethods>('Users');
      const caller = await users.getCaller({ stale: isStale }, { deadlineMs: PROBE_DEADLINE_MS });
      rememberManagers({ name, store }, context, caller.managerAddresses);
      return channel;
    } catch (error) {
      const isConnected = channel.state === 'ready';
      channel.close();
      if (!isFailedCall(error) || error.code === 'permission-denied') throw error;
      lastFailure = error.message;
      // Without a connection, the channel has tried all of its addresses.
      if (isConnected) answering ??= address;
      else if (managerAddresses.every((other) => other === address || isFallbackFor(address, other))) break;
    }
  }
  if (answering !== undefined) return channelTo(answering, context);
  const remedy = 'Check that a manager runs, is unlocked and can be reached, or import a newer bundle.';
  const problem = `Cannot reach a manager of context ${name} (${managerAddresses.join(', ')}).`;
  throw new CliError('unreachable', `${problem} ${lastFailure} ${remedy}`);
}

function channelTo(address: string, context: Context): RpcChannel {
  const fallbackAddresses = context.managerAddresses.filter((other) => isFallbackFor(address, other));
  const credentials = { kind: 'user', ...context } as const;
  return new RpcChannel({ address, fallbackAddresses, credentials, keepConnected: false });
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
