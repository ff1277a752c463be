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
 * The IPv6 rules that the engine, at least up to version 27, provides only for IPv4. Containers' egress is masqueraded,
 * and only published ports are reachable from outside. Containers on the gateway network are isolated from each other,
 * and overlays from all other traffic. `overlayBridges` are those of the networks with IPv6.
 */
export function renderIpv6GatewayTable(overlayBridges: readonly string[]): FilterTable {
  const lines = [
    '  chain forward {',
    // Before the engine's own chain, if it has any.
    '    type filter hook forward priority -10; policy accept;',
    // Containers that reach each other through a published port need neighbour discovery.
    '    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept',
    // Frames within one overlay pass here on nodes whose bridges show frames to the packet filter.
    ...overlayBridges.map((bridge) => `    iifname "${bridge}" oifname "${bridge}" accept`),
    `    iifname "${BRIDGE_PREFIX}*" drop`,
    `    oifname "${BRIDGE_PREFIX}*" drop`,
    '    ct status dnat accept',
    '    ct state established,related accept',
    `    oifname { "${DUAL_GATEWAY_BRIDGE}", "${MESH_DEVICE}" } drop`,
    `    iifname "${MESH_DEVICE}" drop`,
    // The detour for the node's connections from [::1]. They may reach only a replica or the node itself.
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
