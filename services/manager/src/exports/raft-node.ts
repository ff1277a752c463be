// What the simulator runs: the member of the consensus group, and the parts of it that its checkers look at.
export { computeLevelRaise } from '../controllers/feature-level.ts';
export type { Leadership, ManagerMember } from '../replicated-store.ts';
export { ReplicationError } from '../replicated-store.ts';
export { AppliedState } from '../raft-node/applied-state.ts';
export type { MemberAddress } from '@skep/adapter-manager-state';
export { GrpcRaftTransport } from '../raft-node/grpc-transport.ts';
export { addMember, type Joined, RemovedMemberError, removeMember } from '../raft-node/membership.ts';
export type { MemberDirectory, RaftNodeOptions } from '../raft-node/options.ts';
export { type ProposalResult, Proposals } from '../raft-node/proposals.ts';
export { RaftLoop } from '../raft-node/raft-loop.ts';
export { RaftNode } from '../raft-node/raft-node.ts';
export { ReadBarriers } from '../raft-node/read-barriers.ts';
export { createLogStore } from '../raft-node/sealed-log-store.ts';
