import type { FileSystem, KeyFileLock } from '@skep/adapter-log-store';
import type { MemberAddress } from '@skep/adapter-manager-state';
import type { Clock, Logger, LogStore, RaftTransport, RaftTransportEvents, Random } from '@skep/ports';
import type { RaftId } from '@skep/raft';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import {
  CATCH_UP_BYTES_MAX,
  LOG_BYTES_MAX,
  SNAPSHOT_BYTES,
  SNAPSHOT_ENTRIES,
  TAIL_ENTRIES_MAX,
  TICK_PERIOD_MS,
} from './limits.ts';

/** What a transport may ask about the members, to know whom it talks to. */
export interface MemberDirectory {
  readonly self: RaftId;
  /** Where this machine is reached, host:port. */
  readonly selfAddress: string;
  /** The highest feature level that this program supports. */
  readonly selfFeatureLevel: number;
  /** Undefined for a member that this manager has not heard of. */
  find(raftId: RaftId): MemberAddress | undefined;
  /** Records members that another manager reported, because this manager's log may lag. */
  learn(members: readonly MemberAddress[]): void;
  /** A member has said where it is reached. */
  hearFrom(raftId: RaftId, address: string): void;
  /** A member that this one has not heard of has spoken up. */
  introduce(member: MemberAddress): void;
}

/** What the driver tells of itself as it goes. Called within the loop: quick, and never throws. */
export interface RaftObserver {
  /** A proposal of this leader has ended. */
  observeProposal?(durationMs: number, outcome: 'applied' | 'conflict' | 'failed'): void;
  /** A snapshot of this manager's own was saved. */
  observeSnapshot?(durationMs: number, sizeBytes: number): void;
  /** One write to the log was made durable. */
  observeLogWrite?(durationMs: number): void;
}

/** What an operator may decide about the snapshots of a manager. */
export interface SnapshotSettings {
  /** Entries applied since the last snapshot that make the next one due. */
  readonly snapshotEntries: number;
  /** Bytes of them that do so, if that comes first. They are in memory until then. */
  readonly snapshotBytes: number;
  /** Snapshots kept behind the newest, for a person to fall back to. */
  readonly keepOldSnapshots: number;
}

export interface RaftNodeOptions extends Partial<SnapshotSettings> {
  /** The machine's state directory: the driver keeps to `raft/` in it. */
  readonly stateDirectory: string;
  /** Tests only: 32 bytes that seal everything in `raft/` while `raft/data.key` holds none. */
  readonly dataKey?: Uint8Array;
  /** Encrypts `raft/data.key` while autolock is on. */
  readonly lock?: KeyFileLock;
  /** This machine, and where the other managers reach it (host:port). */
  readonly self: { readonly nodeId: string; readonly address: string };
  /** Tests only: another program's. The highest feature level supported. */
  readonly featureLevel?: number;
  readonly createTransport: (events: RaftTransportEvents, directory: MemberDirectory) => RaftTransport;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly observer?: RaftObserver;
  /** Tests only: another log store than the one in `stateDirectory`. */
  readonly logStore?: LogStore;
  /** Tests only: a simulated disk, for all that the driver keeps. */
  readonly fileSystem?: FileSystem;
  readonly tickPeriodMs?: number;
  /** Entries kept behind a snapshot for slow followers. */
  readonly tailEntries?: number;
  /** Tests only: other bounds than CATCH_UP_BYTES_MAX and LOG_BYTES_MAX. */
  readonly catchUpBytes?: number;
  readonly logBytes?: number;
}

export const RAFT_DEFAULTS = {
  tickPeriodMs: TICK_PERIOD_MS,
  snapshotEntries: SNAPSHOT_ENTRIES,
  snapshotBytes: SNAPSHOT_BYTES,
  tailEntries: TAIL_ENTRIES_MAX,
  catchUpBytes: CATCH_UP_BYTES_MAX,
  logBytes: LOG_BYTES_MAX,
  featureLevel: FEATURE_LEVEL_SUPPORTED,
} as const;
