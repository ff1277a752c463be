import type { AuditRecord } from '@skep/contracts';

/** Records of writes and execs that succeeded. */
export const AUDIT_SUCCESSES_MAX = 10_000;
/** Denials and failures have their own quota, so that nobody can push out the record of a write by failing often. */
export const AUDIT_FAILURES_MAX = 5_000;

/** The IDs of the oldest records beyond the quotas. `records` is ordered by ID, and so by time. */
export function computeExpiredRecords(records: readonly AuditRecord[]): readonly string[] {
  const successes = records.filter(({ outcome }) => outcome === 'succeeded');
  const failures = records.filter(({ outcome }) => outcome !== 'succeeded');
  return [...successes.slice(0, -AUDIT_SUCCESSES_MAX), ...failures.slice(0, -AUDIT_FAILURES_MAX)].map(({ id }) => id);
}
