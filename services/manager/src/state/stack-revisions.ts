import type { StackRevision } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** A stack's revisions, newest first. */
export function revisionsOf(view: StoreView, stack: string): readonly StackRevision[] {
  const found = view.list('revision').filter((revision) => revision.stack === stack);
  return found.sort((a, b) => b.number - a.number);
}

/**
 * The deploys, oldest first, that may have changed the data since it last fitted a revision that works. A rollback
 * without the data does not end them. `revisions` are newest first.
 */
export function unsettledDeploys(revisions: readonly StackRevision[]): readonly StackRevision[] {
  const settled = revisions.findIndex(
    ({ state, cause, rolledBack, restoredData }) =>
      state === 'succeeded' && (cause === 'rollback' ? restoredData !== undefined : !rolledBack),
  );
  return revisions
    .slice(0, settled === -1 ? undefined : settled)
    .filter(({ cause }) => cause === 'deploy')
    .reverse();
}
