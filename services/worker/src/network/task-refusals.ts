import type { NetworkState, Task } from '@skep/contracts';
import { encryptedNetworks } from './encryption/tunnel-plan.ts';
import { NetworkAgentError } from './model/network-agent-error.ts';

/** What this node can't do for networks. */
export interface NodeLimits {
  readonly hasIpv6: boolean;
  /** Why it can't encrypt, in one sentence; undefined when it can. */
  readonly encryptionProblem: string | undefined;
  /** Why it can't isolate networks from each other, with the remedy; undefined when it can. */
  readonly isolationProblem: string | undefined;
}

/** Throws when a task's networks ask for what this node can't do; nothing is done by halves, or in plain. */
export function refuseImpossible(task: Task, state: NetworkState | undefined, limits: NodeLimits): void {
  const cannot = `Task ${task.id} cannot be created`;
  if (limits.isolationProblem !== undefined) {
    throw new NetworkAgentError('no-isolation', `${cannot}. ${limits.isolationProblem}`);
  }
  if (!limits.hasIpv6 && task.networks.some(({ ipv6Address }) => ipv6Address !== undefined)) {
    const message = `${cannot}: it is on a network with IPv6, and the kernel of this node has none.`;
    throw new NetworkAgentError('no-ipv6', message);
  }
  if (limits.encryptionProblem === undefined) return;
  const ids = new Set(task.networks.map(({ networkId }) => networkId));
  const network = encryptedNetworks(state).find(({ networkId }) => ids.has(networkId));
  if (network === undefined) return;
  const message = `${cannot}: its network "${network.name}" is encrypted. ${limits.encryptionProblem}`;
  throw new NetworkAgentError('no-encryption', message);
}
