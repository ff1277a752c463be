import { computed } from '@preact/signals';
import type { AuditRecord } from '@skep/contracts';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { useFilter, usePeriod } from '../components/filter.tsx';
import { formatTime } from '../components/format.ts';
import { Empty, Loaded, Notice, Page } from '../components/layout.tsx';
import { Badge } from '../components/status.tsx';
import { idOf, Table } from '../components/table.tsx';
import { hasRole, managerStatus } from '../session/cluster.ts';
import { useLoad } from '../session/hooks.ts';
import { call } from '../session/socket.ts';

/** Records can be stored a while after their time, and managers' clocks differ. */
const OVERLAP_MS = 60_000;
const KEPT_RECORDS_MAX = 50_000;
const LONG_ID = /\b([0-9a-f]{12})[0-9a-f]{52}\b/;
const TONES = { succeeded: 'good', denied: 'bad', failed: 'warn' } as const;

/** Pushed with the heartbeat. A new record changes it. */
const appliedIndex = computed(() => managerStatus.value?.appliedIndex);

export function Audit(): VNode {
  return hasRole('admin') ? (
    <Records />
  ) : (
    <Page title="Audit log">
      <Empty title="The audit log needs the admin role" />
    </Page>
  );
}

function Records(): VNode {
  const { field, matches } = useFilter('Filter records');
  const { sinceAtMs, field: period } = usePeriod();
  const known = useMemo(() => new Map<string, AuditRecord>(), [sinceAtMs]);
  const records = useLoad(() => loadNew(known, sinceAtMs), String(sinceAtMs), appliedIndex.value);
  return (
    <Page
      title="Audit log"
      actions={
        <>
          {field}
          {period}
        </>
      }
    >
      {records.value?.length === KEPT_RECORDS_MAX && (
        <Notice tone="warn">
          These are the newest {KEPT_RECORDS_MAX.toLocaleString()} records. <code>swarmctl audit</code> shows all.
        </Notice>
      )}
      <Loaded from={records}>
        {(all) => (
          <Table
            rows={all.filter((one) => matches(one.user, one.source, one.action, one.objectName, one.outcome))}
            keyOf={idOf}
            empty={<Empty title={all.length === 0 ? 'No records in this period' : 'No record matches the filter'} />}
            columns={[
              ['Time', ({ atMs }) => <time>{formatTime(atMs)}</time>],
              ['User', ({ user }) => user],
              ['From', ({ source }) => source],
              ['Action', ({ action }) => <code>{action}</code>],
              [
                'Object',
                ({ objectKind, objectName }) => `${objectKind} ${objectName.replace(LONG_ID, '$1')}`.trim() || '–',
              ],
              [
                'Outcome',
                ({ outcome, reason }) => (
                  <>
                    <Badge tone={TONES[outcome]}>{outcome}</Badge> <span class="muted">{reason}</span>
                  </>
                ),
              ],
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}

/** Adds the records that are newer than the known ones, and returns all, the newest first. */
async function loadNew(known: Map<string, AuditRecord>, periodStartMs: number): Promise<readonly AuditRecord[]> {
  const sinceAtMs = [...known.values()].reduce(
    (newest, { atMs }) => Math.max(newest, atMs - OVERLAP_MS),
    periodStartMs,
  );
  let pageToken = '';
  do {
    const page = await call('listAuditRecords', { sinceAtMs, pageToken, stale: true });
    for (const record of page.records) known.set(record.id, record);
    // Records arrive oldest first, and a map keeps that order.
    for (const id of known.keys()) {
      if (known.size <= KEPT_RECORDS_MAX) break;
      known.delete(id);
    }
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return [...known.values()].sort((a, b) => (a.id < b.id ? 1 : -1));
}
