import type { Cluster, Node, ServiceSpec } from '@skep/contracts';
import { DEFAULT_VXLAN_PORT } from '../specs/defaults.ts';

/** The service label that opens its ingress ports even on nodes where another program listens on them. */
export const TAKE_PORTS_LABEL = 'com.skep.take-ports';

/** The defaults of the Docker API, the cluster port, the dashboard, and the metrics of managers and workers. */
const DEFAULT_TCP_PORTS = [2376, 2377, 2378, 9323, 9324];

export function takesPorts({ annotations }: Pick<ServiceSpec, 'annotations'>): boolean {
  return annotations.labels[TAKE_PORTS_LABEL] === 'true';
}

/**
 * The ports that Skep itself uses on the nodes, by protocol. A port counts even while it is closed: the dashboard's
 * opens with the first login link. `ownPorts` are the TCP ports in this manager's settings.
 */
export function reservedPorts(
  cluster: Cluster | undefined,
  nodes: readonly Node[],
  ownPorts: readonly number[],
): Readonly<Record<string, readonly number[]>> {
  const clusterPorts = nodes.flatMap(({ manager }) => Number(manager?.address.split(':').at(-1)) || []);
  const vxlan = cluster?.spec.vxlanPort || DEFAULT_VXLAN_PORT;
  return {
    tcp: [...DEFAULT_TCP_PORTS, ...clusterPorts, ...ownPorts],
    // Encrypted networks use the two ports after that of VXLAN.
    udp: [vxlan, vxlan + 1, vxlan + 2],
  };
}
