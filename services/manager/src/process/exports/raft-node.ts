// What the simulator and the benchmarks run of every manager: the Raft member, its parts, and the archive's feed.
export { computeLevelRaise } from '../../cluster/feature-level.ts';
export { ArchiveFeeds } from '../../monitoring/history/archive-feeds.ts';
export { ArchiveHolder } from '../../monitoring/history/archive-holder.ts';
export { parseEvents } from '../../monitoring/history/event-entries.ts';
export { ReplicationError } from '../../state/replicated-store.ts';
export { AppliedState } from '../../cluster/raft/applied-state.ts';
export { GrpcRaftTransport } from '../../cluster/raft/grpc-transport.ts';
export { addMember, type Joined, removeMember } from '../../cluster/raft/membership.ts';
export type { MemberDirectory, RaftNodeOptions } from '../../cluster/raft/options.ts';
export { Proposals } from '../../cluster/raft/proposals.ts';
export { RaftLoop } from '../../cluster/raft/raft-loop.ts';
export { RaftNode } from '../../cluster/raft/raft-node.ts';
export { ReadBarriers } from '../../cluster/raft/read-barriers.ts';
export { createLogStore } from '../../cluster/raft/sealed-log-store.ts';
