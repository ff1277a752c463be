// What simulations and benchmarks run of a leader: the loops that decide, the dispatcher, and what they stand on.
export { Autoscaler } from '../controllers/autoscaling/autoscaler.ts';
export { UsageBoard } from '../controllers/autoscaling/usage-board.ts';
export { Dispatcher } from '../dispatcher/dispatcher.ts';
export type { Leadership, ManagerMember, RaftPosition, ReplicatedStore } from '../replicated-store.ts';
export { ReplicationError } from '../replicated-store.ts';
export { createControllers } from '../controllers/controllers.ts';
