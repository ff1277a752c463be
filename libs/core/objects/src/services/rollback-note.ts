import type { RevisionState, StackRevision } from '@skep/contracts';

const NOTES: Readonly<Record<RevisionState, string>> = {
  applying: 'rolling back',
  converging: 'rolling back',
  succeeded: 'rolled back',
  failed: 'rollback failed',
  superseded: 'rollback superseded',
};

/** What became of the revision's rollback, which `rolledBack` does not tell. `revisions` are newest first. */
export function rollbackNoteOf(revision: StackRevision, revisions: readonly StackRevision[]): string | undefined {
  if (!revision.rolledBack) return undefined;
  const rollbacks = revisions.filter(
    ({ cause, number, restoredNumber = number }) =>
      cause === 'rollback' && restoredNumber < revision.number && revision.number < number,
  );
  // A later deploy may find that it converged after its verdict.
  const hasSucceeded = ({ number }: StackRevision): boolean =>
    revisions.some((one) => one.state === 'succeeded' && [one.number, one.restoredNumber].includes(number));
  return NOTES[rollbacks.some(hasSucceeded) ? 'succeeded' : (rollbacks[0]?.state ?? 'succeeded')];
}
