/** The largest message in either direction. Snapshots travel in chunks, so nothing legitimate comes near it. */
export const MESSAGE_SIZE_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Map entries and listed messages in one request. They take a few bytes each, but decoding them holds the event loop.
 * No stored object has as many, so each can be sent back in an update.
 */
export const REQUEST_ENTRIES_MAX = 150_000;

/**
 * A peer whose machine vanished closes nothing; only an unanswered ping shows it. The timeout is long enough for a
 * stalled machine to keep its streams. Sessions notice a silent peer sooner, by their heartbeats. A killed process is
 * noticed at once, by the kernel closing its connections.
 */
export const KEEPALIVE_PERIOD_MS = 10_000;
export const KEEPALIVE_TIMEOUT_MS = 20_000;
/** On a unix socket, whose peer cannot vanish unless SSH forwards it. */
export const LOCAL_KEEPALIVE_TIMEOUT_MS = 120_000;
/** Between managers, where a failover waits for a dead connection to be replaced. */
export const FAST_KEEPALIVE_PERIOD_MS = 2_000;
export const FAST_KEEPALIVE_TIMEOUT_MS = 2_000;

/** With HTTP/2's default of 64 KiB, a long listing takes several round trips. Pings wait behind this much data. */
export const FAR_WINDOW_BYTES = 512 * 1024;

export const RECONNECT_BACKOFF_MS_MIN = 100;
/** Short, because a manager that restarts must be found again within an election. */
export const RECONNECT_BACKOFF_MS_MAX = 1_000;

/**
 * An attempt to connect that is silent for this long is abandoned and restarted: the kernel by itself repeats a lost
 * SYN after 1, 3, 7, 15, 31… seconds, and would come back half a minute after the network did.
 */
export const CONNECT_TIMEOUT_MS = 3_000;

/** Calls of one connection, or one shared stream, that a server works on at a time; more wait on the caller's side. */
export const CALLS_RUNNING_MAX = 1_024;

/** Calls of one shared stream whose answers are outstanding; more are refused. */
export const CALLS_OUTSTANDING_MAX = 10_000;

/** Calls or answers that go into one message of a shared stream. */
export const EXCHANGE_BYTES_MAX = 256 * 1024;

/** Characters of an error's message. Percent-encoded, each takes up to 9 bytes, and trailers may have 64 KiB. */
export const ERROR_LENGTH_MAX = 6_000;
