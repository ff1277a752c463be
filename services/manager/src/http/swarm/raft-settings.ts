import type { RaftSettings } from '@skep/docker-api';
import { ELECTION_TIMEOUT_TICKS, HEARTBEAT_TICKS } from '../../raft-node/limits.ts';
import type { Backend } from '../backend.ts';

/** This manager's own settings, which Docker shows as the cluster's. */
export function raftSettings({ process: { snapshots } }: Backend): RaftSettings {
  return {
    SnapshotInterval: snapshots.snapshotEntries,
    KeepOldSnapshots: snapshots.keepOldSnapshots,
    ElectionTick: ELECTION_TIMEOUT_TICKS,
    HeartbeatTick: HEARTBEAT_TICKS,
  };
}
