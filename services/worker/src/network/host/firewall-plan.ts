import { commentsIn, deletionsFor, type ChainRule } from '@skep/adapter-iproute';
import { BRIDGE_PREFIX, CHAIN_RULE_PREFIX, MESH_DEVICE } from '../model/data-plane-names.ts';
import type { Gateway } from '../model/gateways.ts';

/** Start of the comments of our rules in chains that are not the engine's; a diagnosis has others in INPUT. */
const NODE_RULE_PREFIX = `${CHAIN_RULE_PREFIX}node-`;

const DNS_PORT = '53';

/** What other people's rules in iptables' filter table must let through. */
export interface FirewallNeeds {
  readonly gateways: readonly Gateway[];
  readonly overlayBridges: readonly string[];
  readonly hasMesh: boolean;
  /** Where tunnels end on this node; 0 without any. The guard table lets peers only send there. */
  readonly vxlanPort: number;
  /** Where the tunnels of encrypted networks end; absent without any. */
  readonly wireguardPorts?: readonly number[];
  /** Tunnels and names are IPv4's. */
  readonly isIpv6?: true;
}

/** Nothing at all: for a node that leaves. */
export const NO_NEEDS: FirewallNeeds = { gateways: [], overlayBridges: [], hasMesh: false, vxlanPort: 0 };

/**
 * The iptables commands, without the program, that make the filter table let through what the data plane needs.
 * `listing` is what `iptables -S` prints; says nothing when all is there.
 *
 * Two kinds of firewall stand in the way. The engine drops what it does not know to be forwarded, and has the chain
 * DOCKER-USER for others to say otherwise. And ufw and the like drop what nobody has allowed to come in; what the node
 * itself ends (tunnels, names, relays) is therefore accepted at the head of INPUT. When the engine's jump to its chain
 * has gone from FORWARD, which `iptables -F` does while the policy stays at DROP, rules of ours stand in for those of
 * the engine until it brings them back.
 */
export function planFirewall(listing: string, needs: FirewallNeeds): string[][] {
  const engineForwards = /^-A FORWARD (?:.* )?-j DOCKER-USER$/m.test(listing);
  const engineRules = [...publishedRules(needs), ...meshRules(needs)];
  return [
    ...(hasEngineChain(listing) ? planChain(listing, 'DOCKER-USER', CHAIN_RULE_PREFIX, engineRules) : []),
    ...planChain(listing, 'FORWARD', NODE_RULE_PREFIX, engineForwards ? [] : standIns(needs)),
    ...planChain(listing, 'INPUT', NODE_RULE_PREFIX, inputRules(needs)),
  ];
}

/** Whether the engine has the chain in which it lets others say what is forwarded. */
export function hasEngineChain(listing: string): boolean {
  return /^-N DOCKER-USER$/m.test(listing);
}

/**
 * Brings our rules of one chain to those wanted, first come first. They depend on their order, so all of them are put
 * in anew when one is missing.
 */
function planChain(listing: string, chain: string, prefix: string, rules: readonly ChainRule[]): string[][] {
  const lines = listing.split('\n').filter((line) => line.startsWith(`-A ${chain} `));
  const present = commentsIn(lines.join('\n'), prefix);
  const isWhole = rules.every(({ comment }) => present.has(comment));
  const wanted = new Set(isWhole ? rules.map(({ comment }) => comment) : []);
  const obsolete = lines.filter((line) => [...commentsIn(line, prefix)].some((comment) => !wanted.has(comment)));
  const insertions = rules.toReversed().map(({ comment, match }) => {
    return ['-I', chain, '-m', 'comment', '--comment', comment, ...match];
  });
  return [...deletionsFor(obsolete.join('\n'), prefix), ...(isWhole ? [] : insertions)];
}

function publishedRules({ gateways, isIpv6 }: FirewallNeeds): ChainRule[] {
  return gateways.flatMap(({ bridge, ipv6 }) => {
    const suffix = ipv6 === undefined ? '' : '-dual';
    const within = ['-i', bridge, '-o', bridge];
    return [
      ...(isIpv6 ? neighbourRules(within, suffix) : [isolationRule(within, suffix)]),
      {
        comment: `${CHAIN_RULE_PREFIX}published${suffix}`,
        match: ['-o', bridge, '-m', 'conntrack', '--ctstate', 'DNAT', '-j', 'ACCEPT'],
      },
    ];
  });
}

function isolationRule(within: readonly string[], suffix: string): ChainRule {
  const match = [...within, '-m', 'conntrack', '!', '--ctstate', 'DNAT', '-j', 'DROP'];
  return { comment: `${CHAIN_RULE_PREFIX}gateway-isolation${suffix}`, match };
}

/**
 * By IPv6 containers that talk to each other by a published port must find each other first, which passes here and is
 * no connection. The gateway's own table keeps them from each other.
 */
function neighbourRules(within: readonly string[], suffix: string): ChainRule[] {
  const types = { 'neighbour-solicitation': '135', 'neighbour-advertisement': '136' };
  return Object.entries(types).map(([name, type]) => ({
    comment: `${CHAIN_RULE_PREFIX}${name}${suffix}`,
    match: [...within, '-p', 'ipv6-icmp', '-m', 'icmp6', '--icmpv6-type', type, '-j', 'ACCEPT'],
  }));
}

function meshRules({ hasMesh }: FirewallNeeds): ChainRule[] {
  if (!hasMesh) return [];
  return [
    { comment: `${CHAIN_RULE_PREFIX}mesh-out`, match: ['-o', MESH_DEVICE, '-j', 'ACCEPT'] },
    { comment: `${CHAIN_RULE_PREFIX}mesh-in`, match: ['-i', MESH_DEVICE, '-j', 'ACCEPT'] },
  ];
}

/** What the engine's chains do for our bridges while it is well. */
function standIns(needs: FirewallNeeds): ChainRule[] {
  const renamed = [...publishedRules(needs), ...meshRules(needs)].map((rule) => ({
    ...rule,
    comment: rule.comment.replace(CHAIN_RULE_PREFIX, NODE_RULE_PREFIX),
  }));
  const waysOut = needs.gateways.flatMap(({ bridge }): ChainRule[] => [
    { comment: `${NODE_RULE_PREFIX}out-${bridge}`, match: ['-i', bridge, '!', '-o', bridge, '-j', 'ACCEPT'] },
    {
      comment: `${NODE_RULE_PREFIX}back-${bridge}`,
      match: ['-o', bridge, '-m', 'conntrack', '--ctstate', 'RELATED,ESTABLISHED', '-j', 'ACCEPT'],
    },
  ]);
  // On nodes whose bridges show their frames to iptables.
  const overlays = needs.overlayBridges.map((bridge) => {
    return { comment: `${NODE_RULE_PREFIX}overlay-${bridge}`, match: ['-i', bridge, '-o', bridge, '-j', 'ACCEPT'] };
  });
  if (overlays.length === 0) return [...renamed, ...waysOut];
  const closed = (['-i', '-o'] as const).map((direction) => ({
    comment: `${NODE_RULE_PREFIX}overlays${direction}`,
    match: [direction, `${BRIDGE_PREFIX}+`, '-j', 'DROP'],
  }));
  // Overlays lead nowhere else, so they are closed before anything lets their containers out.
  return [...overlays, ...closed, ...renamed, ...waysOut];
}

/** What this node itself takes: tunnelled frames, questions about names, and connections for its relays. */
function inputRules({ gateways, overlayBridges, vxlanPort, wireguardPorts = [], isIpv6 }: FirewallNeeds): ChainRule[] {
  const accept = (name: string, ...match: string[]): ChainRule => {
    return { comment: `${NODE_RULE_PREFIX}${name}`, match: [...match, '-j', 'ACCEPT'] };
  };
  const relays = gateways.map(({ bridge, address, ipv6 }) => {
    const relay = isIpv6 === true ? `${ipv6?.gateway}/128` : `${address}/32`;
    return accept(`relays-${bridge}`, '-d', relay, '-p', 'tcp', '-m', 'conntrack', '--ctstate', 'DNAT');
  });
  if (isIpv6) return relays;
  const names = (bridge: string, label: string): ChainRule[] =>
    ['udp', 'tcp'].map((protocol) =>
      accept(`names-${protocol}-${label}`, '-i', bridge, '-p', protocol, '-m', protocol, '--dport', DNS_PORT),
    );
  return [
    ...(vxlanPort === 0 ? [] : [accept('tunnels', '-p', 'udp', '-m', 'udp', '--dport', String(vxlanPort))]),
    ...wireguardPorts.map((port) => accept(`wireguard-${port}`, '-p', 'udp', '-m', 'udp', '--dport', String(port))),
    ...gateways.flatMap(({ bridge }) => names(bridge, bridge)),
    ...(overlayBridges.length === 0 ? [] : names(`${BRIDGE_PREFIX}+`, 'overlays')),
    ...relays,
  ];
}
