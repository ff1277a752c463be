import type { StackRevision } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** A stack's revisions, newest first. */
export function revisionsOf(view: StoreView, stack: string): readonly StackRevision[] {
  const found = view.list('revision').filter((revision) => revision.stack === stack);
  return found.sort((a, b) => b.number - a.number);
}
