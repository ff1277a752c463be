/** Errors that are reported to the leader are cut to this length. An engine's can be long, but start with the cause. */
export const ERROR_LENGTH_MAX = 1_000;
