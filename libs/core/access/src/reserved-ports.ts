import { DEFAULT_VXLAN_PORT } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { type Principal, roleDenial } from './principal.ts';

/** The defaults of the Docker API, the cluster port, the dashboard, and the metrics of managers and workers. */
const DEFAULT_TCP_PORTS = [2376, 2377, 2378, 9323, 9324];

/** A port of the nodes that a service or a container asks for. */
export interface WantedPort {
  readonly protocol?: string;
  readonly publishedPort: number;
}

/**
 * Why the caller may not publish one of these ports; undefined when it may. A port of Skep's counts even while it is
 * closed: the dashboard's opens with the first login link. `ownPorts` are the TCP ports in this manager's settings.
 */
export function reservedPortDenial(
  view: StoreView,
  principal: Principal,
  ports: readonly WantedPort[],
  ownPorts: readonly number[],
): string | undefined {
  if (ports.length === 0) return undefined;
  const clusterPorts = view.list('node').flatMap(({ manager }) => Number(manager?.address.split(':').at(-1)) || []);
  const vxlan = view.cluster()?.spec.vxlanPort || DEFAULT_VXLAN_PORT;
  const reserved: Readonly<Record<string, readonly number[]>> = {
    tcp: [...DEFAULT_TCP_PORTS, ...clusterPorts, ...ownPorts],
    // Encrypted networks use the two ports after that of VXLAN.
    udp: [vxlan, vxlan + 1, vxlan + 2],
  };
  const port = ports.find(({ protocol = 'tcp', publishedPort }) => reserved[protocol]?.includes(publishedPort));
  if (port === undefined) return undefined;
  const action = `Port ${port.publishedPort}/${port.protocol ?? 'tcp'} is used by Skep itself. Publishing it`;
  return roleDenial(principal, 'admin', action)?.replace('Ask an admin.', 'Choose another port.');
}
