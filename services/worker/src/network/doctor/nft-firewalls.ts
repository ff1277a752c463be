/** Tables to skip: Skep's own, and those managed by iptables, whose rules are read with iptables instead. */
const IGNORED_TABLES = /^(?:ip6? (?:filter|nat|mangle|raw|security)|\S+ skep\S*)$/;

/** An input chain that drops everything that its table does not explicitly accept. */
export interface ClosedChain {
  readonly family: string;
  readonly table: string;
  readonly chain: string;
}

/**
 * Finds the input chains in `nft list ruleset` that drop by default, in tables without a rule that accepts UDP to this
 * port. Rule order and jumps are not analysed, so the result is a hint. A rule that accepts only new connections does
 * not count, because tunnel packets are untracked.
 */
export function findClosedChains(ruleset: string, port: number): ClosedChain[] {
  const opens = (rule: string): boolean => acceptsUdpTo(rule, port) && /^(?!.*ct state )|untracked/.test(rule);
  return ruleset.split(/^(?=table )/m).flatMap((text): ClosedChain[] => {
    const [, family = '', table = ''] = /^table (\S+) (\S+) \{/.exec(text) ?? [];
    if (family === '' || IGNORED_TABLES.test(`${family} ${table}`) || text.split('\n').some(opens)) return [];
    const chains = text.split(/^\t(?=chain )/m).slice(1);
    return chains.filter(endsInput).map((chain) => ({ family, table, chain: /^chain (\S+)/.exec(chain)?.[1] ?? '' }));
  });
}

function acceptsUdpTo(rule: string, port: number): boolean {
  const ports = /udp dport ([\d-]+|\{[^}]*\}) .*accept/.exec(rule)?.[1] ?? '';
  return [...ports.matchAll(/(\d+)(?:-(\d+))?/g)].some(
    ([, first, last = first]) => Number(first) <= port && port <= Number(last),
  );
}

/** Whether this is an input chain that drops by its policy or by an unconditional last rule. */
function endsInput(chain: string): boolean {
  if (!/hook input .*policy (?:accept|drop)/.test(chain)) return false;
  return /policy drop;/.test(chain) || /^\t\t(?:counter )?(?:drop|reject\b[^\n]*)\n\t\}/m.test(chain);
}
