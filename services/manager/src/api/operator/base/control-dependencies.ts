import type { Cluster, NodeAnswer, NodeInquiry, RootRotation, ServiceState } from '@skep/contracts';
import type { CapturedState } from '@skep/adapter-manager-state';
import type { Timeline } from '@skep/orchestration';
import type { Clock, Random } from '@skep/ports';
import type { SnapshotMeta } from '@skep/raft';
import type { HistorySources } from '../../../monitoring/history/history-reader.ts';
import type { RouteChecks } from '../../../orchestration/revisions/route-checks.ts';
import type { ReplicatedStore } from '../../../state/replicated-store.ts';

/** The part of consensus that operators reach through the API. */
interface RaftControl {
  /** Takes a member out of the configuration. Leader only; rejects with ReplicationError. */
  removeMember(raftId: string, options: { readonly deadlineMs: number }): Promise<void>;
  /** Hands leadership to another voter; nothing happens when there is none to take it. */
  giveUpLeadership(): Promise<void>;
  /** Captures the state that this manager has applied, consistent as of one log index. */
  captureState(): { readonly meta: SnapshotMeta; readonly state: CapturedState };
}

/** Dependencies of the Control API handlers. */
export interface ControlDependencies {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly random: Random;
  /** The node this manager runs on. */
  readonly selfNodeId: string;
  /** Product version, for people. */
  readonly productVersion: string;
  /** A fresh join token for a cluster with this root. */
  readonly createJoinToken: (rootCertificatePem: string) => string;
  /** Makes the successor of this cluster's root. */
  readonly createRotation: (cluster: Cluster) => Promise<RootRotation>;
  readonly raft: RaftControl;
  readonly history: HistorySources;
  /** Asks a node over its session with the leader, which this manager must be. Rejects with an RpcError. */
  readonly askNode: (
    nodeId: string,
    inquiry: NodeInquiry,
    deadlineMs: number,
    signal: AbortSignal,
  ) => Promise<NodeAnswer>;
  /** Adds what the leader's traffic figures say about a verdict. */
  readonly withAnswersWarnings?: (states: readonly ServiceState[]) => readonly ServiceState[];
  /** This and the next return undefined unless this manager leads. */
  readonly timeline?: () => Timeline | undefined;
  readonly routeChecks?: () => RouteChecks | undefined;
}
