// What simulations and benchmarks run of a leader: its components, the operator API, and what they stand on.

export { AuditLog } from '../../api/audit/audit-log.ts';
export { AccessGuard } from '../../api/operator/access.ts';
export { OPERATOR_METHODS, type OperatorServices } from '../../api/operator/methods.ts';
export { createOperatorApi, type OperatorApi } from '../../api/operator/operator-api.ts';
export { listEngineVolumes } from '../../engines/pool/engine-access.ts';
export { EngineObserver } from '../../engines/pool/engine-observer.ts';
export { EnginePool } from '../../engines/pool/engine-pool.ts';
export type { EngineRequest, NodeEngine } from '../../engines/pool/node-engine.ts';
export { computeProblems } from '../../monitoring/problems/problems.ts';
export { UsageBoard } from '../../orchestration/autoscaling/usage-board.ts';
export { createControllers } from '../../orchestration/controllers.ts';
export { Dispatcher } from '../../orchestration/dispatcher/dispatcher.ts';
export { ReleaseJudge } from '../../orchestration/revisions/release-judge.ts';
export { ControllerFailures } from '../../state/reconcile/controller-failures.ts';
export { TimestampClock } from '../../state/reconcile/timestamp-clock.ts';
export type { Leadership, ManagerMember, RaftPosition, ReplicatedStore } from '../../state/replicated-store.ts';
export { ReplicationError } from '../../state/replicated-store.ts';
export { Restic } from '../../volumes/backups/restic/restic.ts';
export { SnapshotWriter } from '../../volumes/backups/restic/snapshot-writer.ts';
export { OperationProgress } from '../../volumes/local-volumes/operation-progress.ts';
export { OperationGroup } from '../../volumes/local-volumes/operations/operation-group.ts';
export { OperationRun } from '../../volumes/local-volumes/operations/operation-run.ts';
export { createLeaderComponents } from '../leader-components.ts';
export { WhileLeading } from '../while-leading.ts';
export { RevisionReleases } from '../../orchestration/revisions/stack-releases.ts';
export { wholeOperation } from '../../volumes/local-volumes/operations/operation-records.ts';
