/** For calls in which the leader asks for many tags. A registry that does not answer takes 10 s for each. */
export const REGISTRY_CALL = { deadlineMs: 10 * 60_000 } as const;
