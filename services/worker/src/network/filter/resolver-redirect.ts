import type { NetworkState } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import { ENGINE_NAMESERVER, engineNetworkOf } from '../model/data-plane-names.ts';
import { gatewaysFor } from '../model/gateways.ts';
import { type LocalContainer, networksOf } from '../model/local-containers.ts';
import { hasInternalOnly } from '../model/task-networking.ts';

/** Stands for 127.0.0.11 while a query passes the NAT hooks, where the engine's own rules would claim it. */
const STAND_IN = '127.0.53.11';
const DNS = 'meta l4proto { tcp, udp } th';

/** The way from a container to the worker's DNS server. */
export interface ResolverPath {
  readonly server: string;
  /** The container's own address on the server's bridge. */
  readonly client: string;
}

/** Undefined for a container that is also on a network of its engine, whose names only the engine's resolver knows. */
export function resolverPathOf(
  container: LocalContainer,
  state: NetworkState,
  ranges: ReservedRanges,
): ResolverPath | undefined {
  const networks = networksOf(container, state.networks);
  const overlays = networks.map((one) => ({ network: engineNetworkOf(one), address: one.gateway }));
  const gateways = gatewaysFor(state, ranges).filter(({ network }) => container.addresses[network]);
  if (overlays.length + gateways.length < Object.keys(container.addresses).length) return undefined;
  const [bridge] = hasInternalOnly(networks) ? overlays : [...gateways, ...overlays];
  return bridge && { server: bridge.address, client: container.addresses[bridge.network] ?? '' };
}

/**
 * The chains that take a container's queries for 127.0.0.11 to the worker.
 *
 * Such a query comes from 127.0.0.1, which the kernel routes to no other device. The sysctl `route_localnet` would
 * allow that, but also opens the container's loopback ports to its neighbours. So the source is replaced before
 * conntrack sees the query, and put back after conntrack has translated the reply. That also catches UDP sockets which
 * have asked the engine before.
 */
export function renderResolverRedirect({ server, client }: ResolverPath): string {
  const lines = [
    '  chain queries {',
    '    type filter hook output priority -300; policy accept;',
    `    ip saddr 127.0.0.1 ip daddr ${ENGINE_NAMESERVER} ${DNS} dport 53 ` +
      `ip saddr set ${client} ip daddr set ${STAND_IN}`,
    '  }',
    '  chain resolver {',
    '    type nat hook output priority -101; policy accept;',
    `    ip daddr ${STAND_IN} ${DNS} dport 53 dnat to ${server}`,
    '  }',
    '  chain replies {',
    '    type filter hook input priority 200; policy accept;',
    `    ip saddr ${STAND_IN} ${DNS} sport 53 ip saddr set ${ENGINE_NAMESERVER} ip daddr set 127.0.0.1`,
    '  }',
  ];
  return `${lines.join('\n')}\n`;
}
