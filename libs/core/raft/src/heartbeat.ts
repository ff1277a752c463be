import type { Raft } from './raft.ts';
import type { LogIndex } from './types.ts';

/**
 * Tells everyone that this leader lives (paper 5.2). The commit index in it never passes what the member is known to
 * hold: its log beyond may still differ.
 */
export function sendHeartbeats(raft: Raft): void {
  const readContext = raft.reads.heartbeatContext;
  for (const [to, progress] of raft.progress) {
    if (to === raft.id) continue;
    const commit: LogIndex = Math.min(progress.match, raft.log.commit);
    raft.send({ kind: 'heartbeat', from: raft.id, to, term: raft.term, commit, readContext });
  }
}
