import type { ControlMethods } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import { stateMessages } from '../../../volumes/backups/saving/state-messages.ts';
import { mustHaveCluster } from './cluster.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess } from '../base/store-access.ts';

/**
 * Streams the cluster's state with its keys, for admins only. Only the connection encrypts it, so the receiver must
 * encrypt it before writing it to disk.
 */
export function backupHandlers(
  access: StoreAccess,
  { clock, selfNodeId, productVersion, raft }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'backUpCluster'>> {
  return {
    backUpCluster: async (request, context, out) => {
      const cluster = mustHaveCluster(await access.read(context, request));
      const origin = { takenAtMs: clock.wallTimeMs(), nodeId: selfNodeId, version: productVersion };
      // No `await` since the read: what is captured is what was read.
      const messages = stateMessages(cluster, raft.captureState(), { ...origin, stale: request.stale === true });
      for await (const message of messages) await out.write(message);
    },
  };
}
