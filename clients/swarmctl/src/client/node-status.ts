import type { GetLocalStatusResponse } from '@skep/contracts';
import type { UnaryCallOptions } from '@skep/ports';
import type { Connection } from './connection.ts';

/** The status of the node that answers. A context reaches no local socket, so its manager's status stands in. */
export async function readNodeStatus(
  connection: Connection,
  options: UnaryCallOptions,
): Promise<GetLocalStatusResponse> {
  if (!connection.address.startsWith('context:')) return connection.localNode.getLocalStatus({}, options);
  const [{ nodeId, version, members }, { cluster }] = await Promise.all([
    connection.control.getManagerStatus({}, options),
    connection.control.getCluster({ stale: true }, options),
  ]);
  const managerAddress = members.find((member) => member.nodeId === nodeId)?.address ?? '';
  return { nodeId, version, clusterId: cluster.id, role: 'manager', process: 'manager', managerAddress };
}
