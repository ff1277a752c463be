import { assert } from '@skep/base';
import { NO_RAFT_ID, type RaftId } from './types.ts';

/** The randomness that spreads election timeouts (paper 5.2). Injected: a seed must replay to the same trace. */
export interface RandomSource {
  /** An integer in [low, high). */
  nextInt(low: number, high: number): number;
}

/**
 * What one member of the consensus group is told at start. All durations are ticks; the driver decides what a tick is.
 */
export interface RaftConfig {
  readonly id: RaftId;
  /**
   * Ticks without a leader before an election; each wait is drawn from [n, 2n). Also the check-quorum period and the
   * vote lease. Must exceed `heartbeatTicks`; ten times as much is usual, because less turns one lost heartbeat or one
   * slow fsync into an election.
   */
  readonly electionTimeoutTicks: number;
  /** Ticks between two heartbeats of a leader. */
  readonly heartbeatTicks: number;
  /** Soft limit of the entries in one append; a single larger entry is still sent, alone. */
  readonly maxEntriesBytesPerAppend: number;
  /** Appends in flight to one follower before the leader waits for an answer. */
  readonly maxInflightAppends: number;
  /** Bytes in flight to one follower; none means that only `maxInflightAppends` bounds them. */
  readonly maxInflightBytes?: number;
  /** Bytes proposed and not yet handed out for applying. At least one proposal is always taken. */
  readonly maxUncommittedBytes: number;
  /** Soft limit of `Ready.committed`, so that a member far behind applies in steps and keeps ticking. Default 4 MiB. */
  readonly maxCommittedBytesPerReady?: number;
  /**
   * When followers learn of a new commit index that no entries deliver to them: with an append of its own at once (the
   * default), or when the driver calls `announceCommit`. Heartbeats tell it in either case.
   */
  readonly announcesCommits?: 'at-once' | 'when-told';
  /** Thesis 9.6: ask whether an election could be won before raising the term. */
  readonly preVote: boolean;
  /**
   * Thesis 6.2 and 4.2.3: a leader without a quorum steps down, and members in touch with a leader ignore candidates.
   */
  readonly checkQuorum: boolean;
  readonly random: RandomSource;
}

export const DEFAULT_COMMITTED_BYTES_PER_READY = 4 * 1024 * 1024;

/** Stops the program on a configuration that could not work. */
export function assertRaftConfig(config: RaftConfig): void {
  assert(config.id !== NO_RAFT_ID, 'raft id must not be empty');
  assertPositive('heartbeatTicks', config.heartbeatTicks);
  assertPositive('electionTimeoutTicks', config.electionTimeoutTicks);
  assert(
    config.electionTimeoutTicks > config.heartbeatTicks,
    `electionTimeoutTicks must exceed heartbeatTicks, not ${config.electionTimeoutTicks} <= ${config.heartbeatTicks}`,
  );
  assertPositive('maxEntriesBytesPerAppend', config.maxEntriesBytesPerAppend);
  assertPositive('maxInflightAppends', config.maxInflightAppends);
  assertPositive('maxUncommittedBytes', config.maxUncommittedBytes);
  if (config.maxInflightBytes !== undefined) {
    assert(
      config.maxInflightBytes >= config.maxEntriesBytesPerAppend,
      'maxInflightBytes must hold at least one append of maxEntriesBytesPerAppend',
    );
  }
  if (config.maxCommittedBytesPerReady !== undefined) {
    assertPositive('maxCommittedBytesPerReady', config.maxCommittedBytesPerReady);
  }
}

function assertPositive(name: string, value: number): void {
  assert(Number.isSafeInteger(value) && value > 0, `${name} must be a positive integer, not ${value}`);
}
