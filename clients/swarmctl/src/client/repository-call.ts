/** For calls in which a node reads the backup repository. The manager gives that two minutes. */
export const REPOSITORY_CALL = { deadlineMs: 180_000 } as const;
