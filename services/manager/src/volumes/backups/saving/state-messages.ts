import { createHash } from 'node:crypto';
import { type CapturedState, writeState } from '@skep/adapter-manager-state';
import type { BackUpClusterResponse, Cluster } from '@skep/contracts';

/** Well below the message limit, so that heartbeats on the same connection are not blocked. */
const CHUNK_BYTES = 256 * 1024;

type Header = Extract<BackUpClusterResponse, { kind: 'header' }>;

/** The unencrypted content of a backup of the cluster's state. */
export async function* stateMessages(
  { id, spec }: Cluster,
  { meta, state }: { readonly meta: { readonly index: number; readonly term: number }; readonly state: CapturedState },
  origin: Pick<Header, 'takenAtMs' | 'nodeId' | 'version' | 'stale'>,
): AsyncGenerator<BackUpClusterResponse> {
  const clusterName = spec.annotations.name;
  yield { kind: 'header', clusterId: id, clusterName, appliedIndex: meta.index, term: meta.term, ...origin };
  const hash = createHash('sha256');
  let sizeBytes = 0;
  for await (const piece of writeState(state)) {
    hash.update(piece);
    sizeBytes += piece.length;
    for (let at = 0; at < piece.length; at += CHUNK_BYTES) {
      yield { kind: 'data', data: piece.subarray(at, at + CHUNK_BYTES) };
    }
  }
  yield { kind: 'end', sizeBytes, digest: hash.digest() };
}
