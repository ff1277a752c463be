// Whether a firewall's rules drop what containers on the engine's default bridge send to the outside. Whatever is not
// understood counts in the firewall's favour, so that there is no false alarm.

/** The bridge on which the engine runs the RUN steps of builds. */
export const BUILD_BRIDGE = 'docker0';

/** Devices that do not lead out of the machine. */
const INNER_DEVICE = /^(docker|br-|virbr|sk(ep-|[bvw])|lo$)/;
/** Targets after which a packet goes on to the next rule. */
const PASSING_TARGETS = new Set(['', 'LOG', 'NFLOG', 'MARK', 'CONNMARK', 'TCPMSS']);

/** A TCP packet between the bridge and the outside. */
interface Packet {
  readonly bridgeOption: '-i' | '-o';
  readonly state: string;
}

const PACKETS: readonly Packet[] = [
  { bridgeOption: '-i', state: 'NEW' },
  { bridgeOption: '-o', state: 'ESTABLISHED' },
];

/** `intended`: a rule that names the bridge drops it. Undefined: the chain leaves it to its caller. */
type Verdict = 'may-pass' | 'dropped' | 'intended' | undefined;

/** Whether the filter table, as listed by `iptables -S`, drops requests or their replies without naming the bridge. */
export function iptablesDropsBuilds(listing: string): boolean {
  const lines = listing.replace(/ -m comment --comment ("(\\.|[^"\\])*"|\S+)/g, '').split('\n');
  const chains = Map.groupBy(lines, (line) => line.split(' ')[1] ?? '');
  const policy = lines.includes('-P FORWARD DROP') ? 'dropped' : 'may-pass';
  const verdicts = PACKETS.map((packet) => verdictOf(chains, 'FORWARD', packet) ?? policy);
  return verdicts.includes('dropped') && !verdicts.includes('intended');
}

/** The kernel refuses loops between chains, so the recursion ends. */
function verdictOf(chains: ReadonlyMap<string, readonly string[]>, chain: string, packet: Packet): Verdict {
  let mayHaveReturned = false;
  for (const rule of chains.get(chain) ?? []) {
    const [, conditions = '', jump, target = ''] = /^-A \S+(.*?) -([jg]) (\S+)/.exec(rule) ?? [];
    const matches = conditions
      .split(/(?<!!) (?=[!-])/)
      .slice(1)
      .map((condition) => isMet(condition, packet));
    if (matches.includes(false) || PASSING_TARGETS.has(target)) continue;
    const isCertain = !matches.includes(undefined);
    const isDrop = target === 'DROP' || target === 'REJECT';
    if (isDrop && isCertain && conditions.includes(BUILD_BRIDGE)) return 'intended';
    if (!isDrop && target !== 'RETURN' && !chains.has(target)) return 'may-pass';
    const verdict = isDrop ? 'dropped' : verdictOf(chains, target, packet);
    if (verdict === 'dropped') {
      if (isCertain) return mayHaveReturned ? undefined : verdict;
    } else if (verdict !== undefined) return verdict;
    else if (target === 'RETURN' || jump === 'g') {
      if (isCertain) return undefined;
      mayHaveReturned = true;
    }
  }
  return undefined;
}

/** Undefined if it depends on more than is known of the packet. */
function isMet(condition: string, packet: Packet): boolean | undefined {
  if (condition.startsWith('! ')) {
    const opposite = isMet(condition.slice(2), packet);
    return opposite === undefined ? undefined : !opposite;
  }
  const [option, value = ''] = condition.split(' ');
  if (option === packet.bridgeOption) {
    return value.endsWith('+') ? BUILD_BRIDGE.startsWith(value.slice(0, -1)) : value === BUILD_BRIDGE;
  }
  if (option === '-i' || option === '-o') return INNER_DEVICE.test(value) ? false : undefined;
  if (option === '-p') return value === 'tcp';
  if (option === '--ctstate' || option === '--state') return value.split(',').includes(packet.state);
  return option === '-m' && ['conntrack', 'state', 'tcp'].includes(value) ? true : undefined;
}

/** Family, table and name of the IPv4 forward chains in `nft list chains` that drop by default, except iptables'. */
export function closedForwardChains(listing: string): readonly string[] {
  return listing.split(/^(?=table )/m).flatMap((text) => {
    const table = /^table ((?:ip|inet) \S+) \{/.exec(text)?.[1];
    if (table === undefined || text.includes('flags dormant')) return [];
    const chains = [...text.matchAll(/chain (\S+) \{[^}]*hook forward [^}]*policy drop;/g)];
    return chains.map(([, chain]) => `${table} ${chain}`).filter((name) => name !== 'ip filter FORWARD');
  });
}

/** Whether such a chain, as listed by `nft list chain`, neither names the bridge nor can accept a new connection. */
export function nftChainDropsBuilds(listing: string): boolean {
  const mayAccept = (rule: string): boolean =>
    /\b(accept|jump|goto|vmap|queue)\b/.test(rule) &&
    !/ct state (established|related|[{}, ])+(counter|accept)/.test(rule);
  return !listing.includes(BUILD_BRIDGE) && !listing.split('\n').some(mayAccept);
}
