// What simulations and benchmarks run of a leader: the loops that decide, the dispatcher, and what they stand on.
export { Autoscaler } from '../../orchestration/autoscaling/autoscaler.ts';
export { UsageBoard } from '../../orchestration/autoscaling/usage-board.ts';
export { Dispatcher } from '../../orchestration/dispatcher/dispatcher.ts';
export type { Leadership, ManagerMember, RaftPosition, ReplicatedStore } from '../../state/replicated-store.ts';
export { ReplicationError } from '../../state/replicated-store.ts';
export { createControllers } from '../../orchestration/controllers.ts';
export { ControllerFailures } from '../../state/reconcile/controller-failures.ts';
