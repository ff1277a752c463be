import { DUAL_GATEWAY_IPV6_SUBNET, hex } from '../model/data-plane-names.ts';
import { GATEWAYS } from '../model/nft-elements.ts';

/**
 * Marks a packet between two containers that belongs to a connection to a published port. It is set after routing and
 * cleared when the packet enters a container, and no container can set it.
 */
const PUBLISHED_MARK = 0x0e000000;

/**
 * The body of the `inet` table that lets only replies and connections to published ports be routed to the gateway
 * bridges. It does not rely on the engine, which from version 28 on is told not to filter there. For IPv6 the gateway's
 * own table does the dropping. With br_netfilter, frames between two containers pass here too.
 */
export function renderRoutedIsolation(): string {
  return [
    '  chain forward {',
    '    type filter hook forward priority -10; policy accept;',
    `    ct status dnat iifname ${GATEWAYS} oifname ${GATEWAYS} meta mark set ${hex(PUBLISHED_MARK)}`,
    '    ct state established,related accept',
    '    ct status dnat accept',
    `    meta nfproto ipv4 oifname ${GATEWAYS} drop`,
    '  }',
    '',
  ].join('\n');
}

/**
 * The body of the `bridge` table that keeps containers from reaching each other across a gateway bridge, which tasks of
 * all networks share. It holds with and without br_netfilter. With it, connections to published ports are bridged, and
 * were marked just before this chain; without it, they are routed and do not pass here.
 *
 * It matches addresses, because matching a bridge's name needs a kernel option that not every kernel has.
 */
export function renderBridgedIsolation(gatewaySubnets: readonly string[]): string {
  const subnets = `{ ${gatewaySubnets.join(', ')} }`;
  return [
    '  chain forward {',
    '    type filter hook forward priority 10; policy accept;',
    `    meta mark ${hex(PUBLISHED_MARK)} accept`,
    `    ip daddr ${subnets} drop`,
    `    ip saddr ${subnets} drop`,
    '    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept',
    `    ip6 daddr ${DUAL_GATEWAY_IPV6_SUBNET} drop`,
    `    ip6 saddr ${DUAL_GATEWAY_IPV6_SUBNET} drop`,
    '  }',
    '',
  ].join('\n');
}
