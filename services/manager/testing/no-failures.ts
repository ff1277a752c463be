import type { FailureReports } from '../src/state/reconcile/keyed-jobs.ts';
import { ReplicationError } from '../src/state/replicated-store.ts';

/** Ends a controller's run at its first unexpected error, so that a retry hides no bug from a test. */
export const NO_FAILURES: FailureReports = {
  noteFailure: (_controller, _key, error) => {
    if (error instanceof ReplicationError) return 1_000;
    throw error;
  },
  noteSuccess: () => undefined,
};
