import type { NetworkState } from '@skep/contracts';
import { needsIpv6Mesh } from './gateways.ts';

/**
 * What devices, forwarding and engine networks are made from; services and ports come and go without touching them.
 * `destinations` are those of the tunnels for encrypted networks.
 */
export function structureOf(
  state: NetworkState | undefined,
  destinations: ReadonlyMap<string, string> | undefined,
): string {
  if (state === undefined) return 'gateway only';
  const networks = state.networks.map((network) => ({ ...network, services: [] }));
  const peers = state.peers.map(({ encryption: _keys, ...peer }) => peer);
  const { vxlanPort, meshIndex } = state;
  const tunnels = destinations === undefined ? null : [...destinations];
  return JSON.stringify({ vxlanPort, meshIndex, peers, networks, tunnels, hasIpv6Mesh: needsIpv6Mesh(state) });
}
