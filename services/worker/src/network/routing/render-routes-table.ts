import { formatIpv4, PROXY_HTTP_PORT, PROXY_HTTPS_PORT, type ReservedRanges } from '@skep/objects';
import {
  BRIDGE_PREFIX,
  MESH_DEVICE,
  meshAddress,
  PROXY_DIAL_SUBNET,
  PROXY_MESH_INDEX,
} from '../model/data-plane-names.ts';
import { localAddressOf, type RoutingInput } from './routing-input.ts';

/**
 * The body of the host's table that connects proxies to tasks on other nodes. Empty while the proxy is disabled.
 *
 * A proxy dials a loopback address, which no container or other machine can do. The table translates it to the mesh
 * address of the task's node, and the source to an address that only proxies use. The task's node translates the mesh
 * port to the task. Replies return by the connection mark of the mesh table, so all proxies can share that source.
 *
 * Its chains run before those of the mesh table, because a mesh port may also be the number of a published port.
 */
export function renderRoutesTable(input: RoutingInput, ranges: ReservedRanges): string {
  const { routing } = input.state;
  if (routing === undefined) return '';
  const source = meshAddress(PROXY_MESH_INDEX, ranges);
  const translations = routing.ports.flatMap((port) => {
    const address = localAddressOf(port, input);
    return address === undefined ? [] : [`    tcp dport ${port.meshPort} dnat to ${address}:${port.port}`];
  });
  const lines = [
    '  chain nat_pre {',
    '    type nat hook prerouting priority -120; policy accept;',
    `    ip saddr != ${source} accept`,
    `    iifname != "${MESH_DEVICE}" drop`,
    // Rules instead of a map, whose elements a packet can miss while the table is replaced.
    ...translations,
    '    meta l4proto tcp reject with tcp reset',
    '    drop',
    '  }',
    '  chain nat_post {',
    '    type nat hook postrouting priority 80; policy accept;',
    // A task on internal networks has no route to the source.
    `    ip saddr ${source} masquerade`,
    `    ct status dnat ct original ip daddr ${PROXY_DIAL_SUBNET} oifname "${MESH_DEVICE}" snat to ${source}`,
    '  }',
    ...(routing.proxy === undefined ? [] : renderProxyChains(ranges)),
  ];
  return `${lines.join('\n')}\n`;
}

function renderProxyChains({ meshBase }: ReservedRanges): string[] {
  return [
    '  chain nat_out {',
    '    type nat hook output priority -120; policy accept;',
    `    ip daddr ${PROXY_DIAL_SUBNET} meta l4proto tcp dnat to ip daddr & 0.0.255.255 | ${formatIpv4(meshBase)}`,
    '  }',
    // As with published ports, a container on an internal network must not get out through the proxy.
    '  chain input {',
    '    type filter hook input priority -140; policy accept;',
    `    tcp dport { ${PROXY_HTTP_PORT}, ${PROXY_HTTPS_PORT} } iifname "${BRIDGE_PREFIX}*" reject with tcp reset`,
    '  }',
  ];
}
