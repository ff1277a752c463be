import type { CommitEvent } from './types.ts';

/** Removed objects keep the time of their last update, and snapshots do not store the time of a commit. */
const REMOVAL_TIMES = new WeakMap<CommitEvent, number>();

export function noteCommitTime(commit: CommitEvent, atMs: number): void {
  if (commit.events.every(({ action }) => action === 'removed')) REMOVAL_TIMES.set(commit, atMs);
}

/** Undefined for a commit that only removes objects and was restored from a snapshot. */
export function timeOfCommit(commit: CommitEvent): number | undefined {
  return commit.events.find(({ action }) => action !== 'removed')?.object.meta.updatedAtMs ?? REMOVAL_TIMES.get(commit);
}
