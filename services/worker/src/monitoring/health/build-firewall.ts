import type { NetworkFinding, NodeFault } from '@skep/contracts';
import type { Clock, CommandRunner } from '@skep/ports';
import { finding } from '../../network/doctor/finding.ts';
import { BUILD_BRIDGE, closedForwardChains, iptablesDropsBuilds, nftChainDropsBuilds } from './forward-rules.ts';

export const BUILDS_BLOCKED = 'builds blocked';

const COMMAND_TIMEOUT_MS = 5_000;
/** The period while nothing is found. It is longer than for other checks, because this one starts two programs. */
const CALM_PERIOD_MS = 30_000;

const UFW_REMEDY = `Run "ufw route allow in on ${BUILD_BRIDGE}" on the node.`;
const TASKS_REMEDY = 'Tasks need that chain to accept iifname "sk*" and oifname "sk*" too.';

/**
 * Finds a firewall that keeps builds off the network. An engine with the nftables backend does not open iptables'
 * FORWARD chain for its bridge, and no engine opens another program's nftables chain. Skep does not open them either,
 * since the bridge also carries containers that are not the cluster's.
 */
export async function findBuildFirewall(
  commands: CommandRunner,
  signal: AbortSignal,
): Promise<NetworkFinding | undefined> {
  // Other checks report a program that is missing or fails.
  const read = async (...argv: [string, ...string[]]): Promise<string> => {
    const result = await commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal }).catch(() => undefined);
    return result?.code === 0 ? result.stdout : '';
  };
  const blockedBy = async (firewall: string, remedy: string): Promise<NetworkFinding | undefined> => {
    if ((await read('ip', 'link', 'show', BUILD_BRIDGE)) === '') return undefined;
    const message = `The firewall (${firewall}) drops traffic from ${BUILD_BRIDGE}, so builds have no network.`;
    return finding('builds-blocked', 'warning', message, remedy);
  };
  const rules = await read('iptables', '-w', '2', '-S');
  if (iptablesDropsBuilds(rules)) {
    if (/^-A ufw-before-forward /m.test(rules)) return await blockedBy('ufw', UFW_REMEDY);
    const replies = `-o ${BUILD_BRIDGE} -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT`;
    return await blockedBy('iptables', toRemedy('iptables -I FORWARD', `-i ${BUILD_BRIDGE} -j ACCEPT`, replies));
  }
  for (const chain of closedForwardChains(await read('nft', 'list', 'chains'))) {
    const listing = await read('nft', 'list', 'chain', ...chain.split(' '));
    if (listing === '' || !nftChainDropsBuilds(listing)) continue;
    const replies = `oifname ${BUILD_BRIDGE} ct state established,related accept`;
    const remedy = toRemedy(`nft insert rule ${chain}`, `iifname ${BUILD_BRIDGE} accept`, replies);
    return await blockedBy(`nftables chain ${chain}`, `${remedy} ${TASKS_REMEDY}`);
  }
  return undefined;
}

function toRemedy(insert: string, requests: string, replies: string): string {
  return `Run "${insert} ${requests}" and "${insert} ${replies}" on the node, and add both to its saved rules.`;
}

/** A check for NodeHealth. It reports what it finds twice in a row, since a starting engine rewrites its rules. */
export function watchBuildFirewall(
  find: (signal: AbortSignal) => Promise<NetworkFinding | undefined>,
  clock: Clock,
): (signal: AbortSignal) => Promise<NodeFault | undefined> {
  let wasFound = false;
  let dueAtMs = clock.monotonicMs();
  return async (signal) => {
    if (!wasFound && clock.monotonicMs() < dueAtMs) return undefined;
    dueAtMs = clock.monotonicMs() + CALM_PERIOD_MS;
    const found = await find(signal);
    const confirmed = wasFound ? found : undefined;
    wasFound = found !== undefined;
    return (
      confirmed && { kind: BUILDS_BLOCKED, message: `${confirmed.message} ${confirmed.remedy}`, blocksTasks: false }
    );
  };
}
