import type { LocalNodeMethods, UsersMethods } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import type { ReachedContext, ReachedManager } from '../client/failover.ts';
import { type AttemptOptions, NOTICE_AFTER_MS, raceManagers } from '../client/manager-race.ts';
import { openSshChannel, type SshChannelOptions } from '../client/ssh-channel.ts';
import { PROBE_DEADLINE_MS, rememberManagers } from './context-channel.ts';
import type { ChosenContext, SshContext } from './context-store.ts';

/** How `ssh` fails where it may not ask for a password or about a host key. */
const NEEDS_PROMPT = /Permission denied|Host key verification failed|Too many authentication failures/;

/**
 * A channel to the first of a context's machines whose manager has a quorum, or else to one whose manager answers at
 * all. The next command starts with that machine. Throws CliError `unreachable` if none answers.
 */
export async function reachSshContext(
  chosen: ChosenContext,
  context: SshContext,
  isStale: boolean,
  options: SshChannelOptions,
): Promise<ReachedContext> {
  const { clusterId, managerAddresses } = context;
  const attempt = async (address: string, own: AttemptOptions): Promise<ReachedManager> => {
    const opened = await openSshChannel(address, { ...options, ...own });
    const call = { deadlineMs: PROBE_DEADLINE_MS, signal: own.signal };
    const [status, quorum] = await Promise.allSettled([
      opened.channel.client<LocalNodeMethods>('LocalNode').getLocalStatus({}, call),
      managerAddresses.length > 1
        ? opened.channel.client<UsersMethods>('Users').getCaller({ stale: isStale }, call)
        : undefined,
    ]);
    if (status.status === 'fulfilled' && status.value.clusterId === clusterId && status.value.role === 'manager') {
      return { ...opened, hasQuorum: quorum.status === 'fulfilled' };
    }
    await opened.close();
    if (status.status === 'rejected') throw status.reason;
    throw new CliError('unreachable', `${address} is not a manager of cluster ${clusterId}.`);
  };
  const problem = `Cannot reach a manager of context ${chosen.name}.`;
  const managers = {
    addresses: managerAddresses,
    // Firewalls count logins, so there is no second one while the first may only be slow.
    headStartMs: NOTICE_AFTER_MS,
    attempt,
  };
  const first = await raceManagers({
    ...managers,
    needsPrompt: ({ message }) => NEEDS_PROMPT.test(message),
    onWait: options.onWait,
    toError: (failures) => new CliError('unreachable', [problem, ...failures.map(({ message }) => message)].join('\n')),
  });
  rememberManagers(chosen, context, [...new Set([first.address, ...managerAddresses])]);
  return { ...managers, first };
}
