/** A moment on one machine, by a clock that starts with it and goes on while it is suspended. */
export interface BootMoment {
  /** Another one: the machine has been started since. */
  readonly bootId: string;
  readonly sinceBootMs: number;
}

/**
 * An upper bound on the time since the node last reached a manager. Infinite when no contact is recorded or the machine
 * has restarted since.
 */
export function partitionedForMs(contact: BootMoment | undefined, now: BootMoment): number {
  if (contact === undefined || contact.bootId !== now.bootId) return Number.POSITIVE_INFINITY;
  return Math.max(0, now.sinceBootMs - contact.sinceBootMs);
}

/** Whether a task with this limit must stop itself; one without a limit never must. */
export function mustStopItself(fenceAfterMs: number | undefined, cutOffMs: number): boolean {
  return fenceAfterMs !== undefined && cutOffMs >= fenceAfterMs;
}
