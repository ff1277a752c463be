/**
 * The driver's limits. Queues are bounded in number and bytes, so that overload causes errors and not memory growth.
 */

/** An election starts after 10 to 20 ticks, so a leader that just falls silent is replaced after 1 to 2 s. */
export const TICK_PERIOD_MS = 100;
export const ELECTION_TIMEOUT_TICKS = 10;
export const HEARTBEAT_TICKS = 1;
/**
 * A leader whose disk blocks its loop for this long steps down. By then all others have given it up; any sooner, some
 * might still follow it when it resumes. Workers have several seconds to find the next leader.
 */
export const STEP_DOWN_TICKS = 2 * ELECTION_TIMEOUT_TICKS;
/** The most ticks that are made up for after a stall. The missed time was this process's fault, not the leader's. */
export const TICKS_WAITING_MAX = 3;
/** The ticks that an idle member takes at once, and an idle leader between heartbeats. At most TICKS_WAITING_MAX. */
export const QUIET_TICKS = 3;

/** The most messages from other members that wait for the loop. Further ones are dropped, and Raft resends them. */
export const INBOX_MESSAGES_MAX = 8192;

/**
 * How long the leader waits for new entries to carry the commit index to followers before it sends that alone.
 * Followers only show what is committed, and a linearizable read on one makes the leader send it at once.
 */
export const COMMIT_NOTICE_DELAY_MS = 5;

/** Proposals not yet applied: thousands in flight at a few ms each is more than the disk can commit. */
export const PROPOSALS_MAX = 8192;
export const PROPOSAL_BYTES_MAX = 64 * 1024 * 1024;

/** The most read barriers that may wait, and the most rounds of them that may be in flight. */
export const READ_BARRIERS_MAX = 8192;
export const READ_ROUNDS_MAX = 16;
/** A read round without an answer is asked again: its message or its leader was lost. */
export const READ_RETRY_TICKS = 3;

/**
 * A follower hears from its leader only when a whole message has arrived. This much fits HTTP/2's smallest window, so
 * it arrives in one round trip, which can take a busy leader 200 ms. A larger entry is sent alone.
 */
export const ENTRIES_BYTES_PER_APPEND = 60 * 1024;
export const INFLIGHT_APPENDS_MAX = 256;
export const INFLIGHT_BYTES_MAX = 16 * 1024 * 1024;
/** Applying this much takes tens of milliseconds, after which messages and ticks get their turn. */
export const COMMITTED_BYTES_PER_READY = 1024 * 1024;

/**
 * A snapshot is taken when this much was applied since the last, unless the operator says otherwise. Small entries come
 * by the thousand in a second.
 */
export const SNAPSHOT_ENTRIES = 100_000;
export const SNAPSHOT_BYTES = 64 * 1024 * 1024;
export const KEEP_OLD_SNAPSHOTS = 1;
/** Entries kept in memory behind a snapshot, so that a follower that was briefly unavailable needs no snapshot. */
export const TAIL_ENTRIES_MAX = 5_000;
export const TAIL_BYTES_MAX = 16 * 1024 * 1024;
/**
 * The same for followers that are being brought up to date: while they receive a snapshot, and read the log behind it,
 * newer snapshots are taken. At 4 MiB of changes in a second that is a minute.
 */
export const CATCH_UP_BYTES_MAX = 256 * 1024 * 1024;
/**
 * Log entries in memory, all in all. Beyond it a leader refuses changes as overloaded, and a follower leaves entries to
 * be sent again, while a snapshot is making room; what is taken in until that begins may come on top. It is more than
 * is there as long as snapshots are saved as fast as they are due: CATCH_UP_BYTES_MAX, the most that an operator may
 * set for SNAPSHOT_BYTES, and what is not committed yet.
 */
export const LOG_BYTES_MAX = 768 * 1024 * 1024;
/** The largest snapshot that is accepted. It is written to disk, and in memory would be some millions of objects. */
export const RECEIVED_SNAPSHOT_BYTES_MAX = 8 * 1024 * 1024 * 1024;
/**
 * How long a follower that is sent a snapshot may take nothing more of it, or have all of it and not answer. The whole
 * has no limit, since it grows with the cluster: some MiB are under way at a time, so 1 Mbit/s is enough. A dead
 * connection ends it sooner.
 */
export const SNAPSHOT_STALL_TIMEOUT_MS = 5 * 60 * 1000;

/** How long a leader that stops on purpose waits for its successor. */
export const HAND_OVER_TIMEOUT_MS = 1_000;
