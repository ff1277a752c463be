import { commentsIn, deletionsFor, type ChainRule } from '@skep/adapter-iproute';
import { PROXY_HTTP_PORT, PROXY_HTTPS_PORT } from '@skep/objects';
import {
  BRIDGE_PREFIX,
  CHAIN_RULE_PREFIX,
  HELPER_LINK_PORT,
  MESH_DEVICE,
  WIREGUARD_PREFIX,
} from '../model/data-plane-names.ts';
import type { Gateway } from '../model/gateways.ts';

/** The comment prefix of Skep's rules in INPUT and FORWARD. A diagnosis uses another prefix for its rules. */
const NODE_RULE_PREFIX = `${CHAIN_RULE_PREFIX}node-`;

const DNS_PORT = '53';

/** The traffic that iptables' filter table must accept despite other software's rules. */
export interface FirewallNeeds {
  readonly gateways: readonly Gateway[];
  readonly overlayBridges: readonly string[];
  readonly hasMesh: boolean;
  /** The VXLAN port, or 0 without tunnels. The guard table restricts it to peers. */
  readonly vxlanPort: number;
  /** The WireGuard ports. Absent without encrypted networks. */
  readonly wireguardPorts?: readonly number[];
  /** Absent while the cluster's proxy is disabled. */
  readonly routing?: { readonly runsProxy: boolean } | undefined;
  /** Plan for ip6tables, which needs no rules for tunnels or DNS, since those use IPv4. */
  readonly isIpv6?: true;
}

/** For a node that leaves the cluster. */
export const NO_NEEDS: FirewallNeeds = { gateways: [], overlayBridges: [], hasMesh: false, vxlanPort: 0 };

/**
 * The iptables arguments that make the filter table accept the data plane's traffic. `listing` is the output of
 * `iptables -S`. The result is empty if all rules are present.
 *
 * Two kinds of firewall get in the way. The engine drops forwarded traffic that it does not know, and provides the
 * chain DOCKER-USER for exceptions. Firewalls like ufw drop incoming traffic by default, so traffic for the node itself
 * (tunnels, DNS, relays) is accepted at the head of INPUT.
 *
 * `iptables -F` removes the engine's jump from FORWARD but leaves the policy at DROP. Fallback rules then replace the
 * engine's until it restores them.
 */
export function planFirewall(listing: string, needs: FirewallNeeds): string[][] {
  const engineForwards = /^-A FORWARD (?:.* )?-j DOCKER-USER$/m.test(listing);
  const engineRules = [...publishedRules(needs), ...meshRules(needs)];
  return [
    ...(hasEngineChain(listing) ? planChain(listing, 'DOCKER-USER', CHAIN_RULE_PREFIX, engineRules) : []),
    ...planChain(listing, 'FORWARD', NODE_RULE_PREFIX, engineForwards ? [] : fallbackRules(needs)),
    ...planChain(listing, 'INPUT', NODE_RULE_PREFIX, inputRules(needs)),
  ];
}

/** Whether the engine's DOCKER-USER chain exists. */
export function hasEngineChain(listing: string): boolean {
  return /^-N DOCKER-USER$/m.test(listing);
}

/** Reconciles Skep's rules in one chain. Their order matters, so all are reinserted if one is missing. */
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
 * Over IPv6, containers that reach each other through a published port need neighbour discovery, which passes this
 * chain but belongs to no connection. The IPv6 gateway table isolates them from each other.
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

/** Fallback rules that do for Skep's bridges what the engine's chains normally do. */
function fallbackRules(needs: FirewallNeeds): ChainRule[] {
  const renamed = [...publishedRules(needs), ...meshRules(needs)].map((rule) => ({
    ...rule,
    comment: rule.comment.replace(CHAIN_RULE_PREFIX, NODE_RULE_PREFIX),
  }));
  const egressRules = needs.gateways.flatMap(({ bridge }): ChainRule[] => [
    { comment: `${NODE_RULE_PREFIX}out-${bridge}`, match: ['-i', bridge, '!', '-o', bridge, '-j', 'ACCEPT'] },
    {
      comment: `${NODE_RULE_PREFIX}back-${bridge}`,
      match: ['-o', bridge, '-m', 'conntrack', '--ctstate', 'RELATED,ESTABLISHED', '-j', 'ACCEPT'],
    },
  ]);
  // Needed on nodes where bridged frames pass through iptables.
  const overlays = needs.overlayBridges.map((bridge) => {
    return { comment: `${NODE_RULE_PREFIX}overlay-${bridge}`, match: ['-i', bridge, '-o', bridge, '-j', 'ACCEPT'] };
  });
  if (overlays.length === 0) return [...renamed, ...egressRules];
  const closed = (['-i', '-o'] as const).map((direction) => ({
    comment: `${NODE_RULE_PREFIX}overlays${direction}`,
    match: [direction, `${BRIDGE_PREFIX}+`, '-j', 'DROP'],
  }));
  // Overlay traffic must not leave its bridge, so it is dropped before any rule that allows egress.
  return [...overlays, ...closed, ...renamed, ...egressRules];
}

/**
 * Rules for traffic to the node itself: tunnel packets, answers to its probes, DNS queries, and connections to relays,
 * helpers and the proxy.
 */
function inputRules(needs: FirewallNeeds): ChainRule[] {
  const { gateways, overlayBridges, vxlanPort, wireguardPorts = [], routing, isIpv6 } = needs;
  const accept = (name: string, ...match: string[]): ChainRule => {
    return { comment: `${NODE_RULE_PREFIX}${name}`, match: [...match, '-j', 'ACCEPT'] };
  };
  const relays = gateways.map(({ bridge, address, ipv6 }) => {
    const relay = isIpv6 === true ? `${ipv6?.gateway}/128` : `${address}/32`;
    return accept(`relays-${bridge}`, '-d', relay, '-p', 'tcp', '-m', 'conntrack', '--ctstate', 'DNAT');
  });
  const proxyPorts = routing?.runsProxy === true ? [PROXY_HTTP_PORT, PROXY_HTTPS_PORT] : [];
  const proxy = proxyPorts.map((port) => accept(`proxy-${port}`, '-p', 'tcp', '-m', 'tcp', '--dport', String(port)));
  if (isIpv6) return [...relays, ...proxy];
  const toHostTasks = ['-d', '127.0.0.1/32', '-i', MESH_DEVICE, '-m', 'conntrack', '--ctstate', 'DNAT'];
  const toLinks = ['-i', MESH_DEVICE, '-p', 'tcp', '-m', 'tcp', '--dport', String(HELPER_LINK_PORT)];
  const names = (bridge: string, label: string): ChainRule[] =>
    ['udp', 'tcp'].map((protocol) =>
      accept(`names-${protocol}-${label}`, '-i', bridge, '-p', protocol, '-m', protocol, '--dport', DNS_PORT),
    );
  const answers = (device: string, label: string): ChainRule =>
    accept(`answers-${label}`, '-i', device, '-p', 'icmp', '-m', 'conntrack', '--ctstate', 'RELATED');
  return [
    ...(vxlanPort === 0 ? [] : [accept('tunnels', '-p', 'udp', '-m', 'udp', '--dport', String(vxlanPort))]),
    ...wireguardPorts.map((port) => accept(`wireguard-${port}`, '-p', 'udp', '-m', 'udp', '--dport', String(port))),
    ...(needs.hasMesh ? [answers(MESH_DEVICE, 'mesh'), accept('links', ...toLinks)] : []),
    ...(wireguardPorts.length === 0 ? [] : [answers(`${WIREGUARD_PREFIX}+`, 'encrypted')]),
    ...gateways.flatMap(({ bridge }) => names(bridge, bridge)),
    ...(overlayBridges.length === 0 ? [] : names(`${BRIDGE_PREFIX}+`, 'overlays')),
    ...relays,
    ...proxy,
    ...(routing === undefined ? [] : [accept('routed-host-tasks', ...toHostTasks)]),
  ];
}
