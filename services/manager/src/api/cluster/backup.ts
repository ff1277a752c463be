import { createHash } from 'node:crypto';
import { writeState } from '@skep/adapter-manager-state';
import type { ControlMethods } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import { mustHaveCluster } from './cluster.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess } from '../base/store-access.ts';

/** Well below the message limit, so that heartbeats on the same connection are not held up. */
const CHUNK_BYTES = 256 * 1024;

/**
 * The cluster's state with its keys, for managers and the local socket alone (as all of the API). What it sends is not
 * encrypted beyond the connection: the receiver seals it before it touches a disk.
 */
export function backupHandlers(
  access: StoreAccess,
  { clock, selfNodeId, productVersion, raft }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'backUpCluster'>> {
  return {
    backUpCluster: async (request, context, out) => {
      const { id, spec } = mustHaveCluster(await access.read(context, request));
      // No `await` since the read: what is captured is what was read.
      const { meta, state } = raft.captureState();
      await out.write({
        kind: 'header',
        clusterId: id,
        clusterName: spec.annotations.name,
        appliedIndex: meta.index,
        term: meta.term,
        takenAtMs: clock.wallTimeMs(),
        nodeId: selfNodeId,
        version: productVersion,
        stale: request.stale === true,
      });
      const hash = createHash('sha256');
      let sizeBytes = 0;
      for await (const piece of writeState(state)) {
        hash.update(piece);
        sizeBytes += piece.length;
        for (let at = 0; at < piece.length; at += CHUNK_BYTES) {
          await out.write({ kind: 'data', data: piece.subarray(at, at + CHUNK_BYTES) });
        }
      }
      await out.write({ kind: 'end', sizeBytes, digest: hash.digest() });
    },
  };
}
