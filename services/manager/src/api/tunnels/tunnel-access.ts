import { hasRole, roleDenial, stackDenial } from '@skep/access';
import type { TunnelTarget } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { type CallContext, RpcError } from '@skep/ports';
import { outcomeOf } from '../audit/audit-log.ts';
import type { ActiveCluster } from '../docker/backend.ts';
import { findContainerDenial } from '../../engines/pool/engine-access.ts';

type Cluster = Pick<ActiveCluster, 'guard' | 'audit' | 'pool' | 'store'>;

/** Dials if the caller may reach the target, and records the outcome. The pipeline records a denial. */
export async function dialAsCaller<T>(
  cluster: Cluster,
  target: TunnelTarget,
  context: CallContext,
  dial: () => Promise<T>,
): Promise<T> {
  if (target.transfer !== undefined) requireTransfer(target);
  const denial = await findDenial(cluster, target, context).catch((error: unknown) => {
    if (!(error instanceof DockerError)) throw error;
    throw new RpcError(error.status === 404 ? 'not-found' : 'unavailable', error.message);
  });
  if (denial !== undefined) throw new RpcError('permission-denied', denial);
  const { nodeId, containerId, port, transfer } = target;
  const entry =
    containerId === undefined
      ? {
          action: transfer === undefined ? 'dialNode' : `${transfer.files ? 'files' : 'image'}.begin-transfer`,
          objectKind: 'node',
          objectName: nodeId,
        }
      : {
          action: port === undefined ? 'container.attach' : 'container.port-forward',
          objectKind: 'container',
          objectName: containerId,
        };
  const tunnel = await dial().catch((error: unknown) => {
    const result = outcomeOf(error);
    if (result.outcome === 'failed') cluster.audit.record(context, { ...entry, ...result });
    throw error;
  });
  cluster.audit.record(context, { ...entry, outcome: 'succeeded' });
  return tunnel;
}

function requireTransfer({ containerId, port }: TunnelTarget): void {
  if (containerId !== undefined || port !== undefined) {
    throw new RpcError('invalid-argument', 'A tunnel leads to a transfer or to a container. Name only one.');
  }
}

async function findDenial(
  { guard, pool, store }: Cluster,
  { nodeId, containerId: id, transfer }: TunnelTarget,
  context: CallContext,
): Promise<string | undefined> {
  const principal = guard.principalOf(context);
  if (hasRole(principal, 'admin')) return undefined;
  if (transfer?.files) {
    const { stack, sentFilesId } = transfer.files;
    const reads = stack === '' || (sentFilesId ?? transfer.sentImageId) !== undefined;
    return reads ? roleDenial(principal, 'admin', "Reading a node's sent files") : stackDenial(principal, stack);
  }
  // Sending an image to a node is like loading an archive without names. Naming it is authorised separately.
  if (transfer !== undefined && transfer.sentImageId === undefined) return undefined;
  // A name could mean another container by the time that the worker looks it up.
  if (id === undefined || !/^[0-9a-f]{64}$/.test(id)) {
    return roleDenial(principal, 'admin', "A tunnel to anything but a container's full ID");
  }
  const engine = await pool.reach(nodeId, context.signal);
  return findContainerDenial(store.view, principal, { engine, id, enters: true }, context.signal);
}
