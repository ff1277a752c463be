import type { Task } from '@skep/contracts';

/** The task's creation time, unless a wrong clock would put it before an earlier task of its slot. See decision 55. */
export function positionOfTask({ meta, createdAfterMs = -1 }: Task): number {
  return Math.max(meta.createdAtMs, createdAfterMs + 1);
}
