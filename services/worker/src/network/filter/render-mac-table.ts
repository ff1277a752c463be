import { compareText } from '@skep/base';
import type { NodeNetwork } from '@skep/contracts';
import { endpointMac, engineNetworkOf, TUNNEL_PREFIX } from '../model/data-plane-names.ts';
import type { LocalContainer } from '../model/local-containers.ts';

/**
 * The body of the `bridge` table that delivers frames from other nodes to containers with a MAC address of their own;
 * empty when there are none.
 *
 * Other nodes derive a container's MAC address from its IPv4 address, so they can reach it without being told. Tasks
 * are created with that address. Containers that users attach get a random one from Engine 28 on, or the user's choice.
 * Their frames need no change on the way out, because tunnels learn no addresses.
 */
export function renderMacTable(containers: readonly LocalContainer[], networks: readonly NodeNetwork[]): string {
  const translations = new Map<string, string>();
  for (const name of networks.map(engineNetworkOf)) {
    for (const { addresses, macAddresses } of containers) {
      const [address, actual] = [addresses[name], macAddresses?.[name]];
      if (address && actual && actual !== endpointMac(address)) translations.set(endpointMac(address), actual);
    }
  }
  if (translations.size === 0) return '';
  const elements = [...translations].map(([derived, actual]) => `${derived} : ${actual}`).sort(compareText);
  return [
    '  chain prerouting {',
    '    type filter hook prerouting priority -300; policy accept;',
    `    iifname "${TUNNEL_PREFIX}*" ether daddr set ether daddr map { ${elements.join(', ')} }`,
    '  }',
    '',
  ].join('\n');
}
