/** Our own tables, and those that iptables keeps for itself: its rules are read with iptables. */
const NOT_MEANT = /^(?:ip6? (?:filter|nat|mangle|raw|security)|\S+ skep\S*)$/;

/** A chain that drops what comes in and is not let in by its table. */
export interface ClosedChain {
  readonly family: string;
  readonly table: string;
  readonly chain: string;
}

/**
 * The chains in `nft list ruleset` that end what comes in for the node, without a rule anywhere in their table that
 * lets datagrams to this port in. Which rule comes first, and what leads to it, can't be told for certain: so this
 * tells where to look, not what is so. A rule for new connections lets no tunnel in: their packets are not tracked.
 */
export function findClosedChains(ruleset: string, port: number): ClosedChain[] {
  const isMeant = new RegExp(`udp dport (?:${port}|\\{[^}]*\\b${port}\\b[^}]*\\}) .*accept`);
  const opens = (rule: string): boolean => isMeant.test(rule) && /^(?!.*ct state )|untracked/.test(rule);
  return ruleset.split(/^(?=table )/m).flatMap((text): ClosedChain[] => {
    const [, family = '', table = ''] = /^table (\S+) (\S+) \{/.exec(text) ?? [];
    if (family === '' || NOT_MEANT.test(`${family} ${table}`) || text.split('\n').some(opens)) return [];
    const chains = text.split(/^\t(?=chain )/m).slice(1);
    return chains.filter(endsInput).map((chain) => ({ family, table, chain: /^chain (\S+)/.exec(chain)?.[1] ?? '' }));
  });
}

/** By its policy, or by a last rule without a condition. */
function endsInput(chain: string): boolean {
  if (!/hook input .*policy (?:accept|drop)/.test(chain)) return false;
  return /policy drop;/.test(chain) || /^\t\t(?:counter )?(?:drop|reject\b[^\n]*)\n\t\}/m.test(chain);
}
