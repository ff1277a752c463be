import type { FilterTable } from '@skep/ports';
import {
  BRIDGE_PREFIX,
  DETOUR_DEVICES,
  DUAL_GATEWAY_BRIDGE,
  DUAL_GATEWAY_IPV6_SUBNET,
  IPV6_GATEWAY_TABLE,
  MESH_DEVICE,
} from '../model/data-plane-names.ts';

/**
 * What the engine does for containers by IPv4 and, up to version 27 at least, not by IPv6: their egress behind the
 * node's own address, and nobody's way in but by published ports. Containers on the gateway are kept from each other,
 * overlays from everything that is not theirs. `overlayBridges` are those of networks with IPv6.
 */
export function renderIpv6GatewayTable(overlayBridges: readonly string[]): FilterTable {
  const lines = [
    '  chain forward {',
    // Before the engine's own chain, if it has any.
    '    type filter hook forward priority -10; policy accept;',
    // Containers that may talk to each other, by a published port, must find each other first.
    '    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept',
    // Frames within one overlay pass here on nodes whose bridges show frames to the packet filter.
    ...overlayBridges.map((bridge) => `    iifname "${bridge}" oifname "${bridge}" accept`),
    `    iifname "${BRIDGE_PREFIX}*" drop`,
    `    oifname "${BRIDGE_PREFIX}*" drop`,
    '    ct status dnat accept',
    '    ct state established,related accept',
    `    oifname { "${DUAL_GATEWAY_BRIDGE}", "${MESH_DEVICE}" } drop`,
    `    iifname "${MESH_DEVICE}" drop`,
    // The node's own way from [::1]: what has come by it is for a replica, or for the node.
    `    iifname "${DETOUR_DEVICES.back}" reject`,
    `    iifname "${DETOUR_DEVICES.out}" drop`,
    `    oifname "${DETOUR_DEVICES.out}" drop`,
    '  }',
    '  chain nat_post {',
    '    type nat hook postrouting priority 95; policy accept;',
    `    ip6 saddr ${DUAL_GATEWAY_IPV6_SUBNET} oifname != "${DUAL_GATEWAY_BRIDGE}" masquerade`,
    '  }',
  ];
  return { family: 'ip6', name: IPV6_GATEWAY_TABLE, body: `${lines.join('\n')}\n` };
}
