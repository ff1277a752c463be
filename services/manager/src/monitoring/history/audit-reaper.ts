import { computeExpiredRecords } from '@skep/access';
import type { KeyedDecision } from '../../state/reconcile/keyed-controller.ts';

/** Records may exceed their quota by this many, so that they are removed in batches. */
const REAP_INTERVAL_RECORDS = 250;
const KEYS = ['audit'];

/** Removes the oldest audit records. */
export function auditReaper(): KeyedDecision {
  let addedCount = 0;
  return {
    name: 'audit-reaper',
    keysOf: ({ kind, action }) => {
      if (kind !== 'audit' || action !== 'created') return [];
      addedCount += 1;
      return addedCount % REAP_INTERVAL_RECORDS === 0 ? KEYS : [];
    },
    allKeys: () => KEYS,
    compute: (view) => ({
      changes: computeExpiredRecords(view.list('audit')).map((id) => ({
        preconditions: [],
        actions: [{ action: 'remove', kind: 'audit', id }],
      })),
    }),
  };
}
