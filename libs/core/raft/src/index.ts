export { bootstrapLog } from './bootstrap.ts';
export { firstEntryToKeep, type TailBounds } from './compaction.ts';
export { decodeConfChange, encodeConfChange, nextConfState } from './conf-change.ts';
export { type RaftConfig, type RandomSource } from './config.ts';
export { entryBytes, totalEntryBytes } from './entry-bytes.ts';
export { MemoryLog } from './memory-log.ts';
export { quorumSize } from './quorum.ts';
export { RawNode } from './raw-node.ts';
export type { MemberStatus, RaftStatus } from './status.ts';
export type {
  ConfChange,
  ConfState,
  Entry,
  EntryKind,
  HardState,
  InstallSnapshot,
  LogIndex,
  Message,
  ProposeOutcome,
  RaftId,
  RaftRole,
  ReadState,
  Ready,
  SnapshotMeta,
  SoftState,
  Term,
} from './types.ts';
export { EMPTY_CONF_STATE, EMPTY_HARD_STATE, NO_RAFT_ID } from './types.ts';
