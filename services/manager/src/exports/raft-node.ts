// What the simulator and the benchmarks run of every manager: the Raft member, its parts, and the archive's feed.
export { computeLevelRaise } from '../controllers/feature-level.ts';
export { ArchiveFeeds } from '../history/archive-feeds.ts';
export { ArchiveHolder } from '../history/archive-holder.ts';
export { parseEvents } from '../history/event-entries.ts';
export { ReplicationError } from '../replicated-store.ts';
export { AppliedState } from '../raft-node/applied-state.ts';
export { GrpcRaftTransport } from '../raft-node/grpc-transport.ts';
export { addMember, type Joined, removeMember } from '../raft-node/membership.ts';
export type { MemberDirectory, RaftNodeOptions } from '../raft-node/options.ts';
export { Proposals } from '../raft-node/proposals.ts';
export { RaftLoop } from '../raft-node/raft-loop.ts';
export { RaftNode } from '../raft-node/raft-node.ts';
export { ReadBarriers } from '../raft-node/read-barriers.ts';
export { createLogStore } from '../raft-node/sealed-log-store.ts';
