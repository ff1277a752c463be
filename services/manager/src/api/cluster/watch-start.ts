import type { CommitEvent, StoreView } from '@skep/store';

/** Where a watch from a point in time starts. */
export interface WatchStart {
  /** The watch reports the changes after this version. */
  readonly sinceVersion: number;
  /** No change from this time on is missing. */
  readonly completeSinceAtMs: number;
}

/** Finds the last retained commit that is known to be older than `sinceAtMs`. */
export function watchStartAt(view: StoreView, sinceAtMs: number, nowMs: number): WatchStart {
  const { floor } = view.changes;
  const commits = view.changes.after(floor, Number.MAX_SAFE_INTEGER) ?? [];
  const older = commits.findLast((commit) => (timeOf(commit) ?? sinceAtMs) < sinceAtMs);
  if (older !== undefined) return { sinceVersion: older.versionIndex, completeSinceAtMs: sinceAtMs };
  if (floor === 0) return { sinceVersion: floor, completeSinceAtMs: sinceAtMs };
  const oldestAtMs = commits.map(timeOf).find((atMs) => atMs !== undefined) ?? nowMs;
  return { sinceVersion: floor, completeSinceAtMs: Math.max(sinceAtMs, oldestAtMs) };
}

/** Undefined for a commit that only removes objects: they keep the time of their last update. */
function timeOf({ events }: CommitEvent): number | undefined {
  return events.find(({ action }) => action !== 'removed')?.object.meta.updatedAtMs;
}
