import type { ObjectKind } from '@skep/contracts';
import { EVENTS_MAX, type EventSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { Link } from 'wouter-preact';
import { useFilter, useParameter, usePeriod } from '../components/filter.tsx';
import { formatTime } from '../components/format.ts';
import { Empty, Loaded, Notice, Page } from '../components/layout.tsx';
import { Badge } from '../components/status.tsx';
import { Table } from '../components/table.tsx';
import { cluster } from '../session/cluster.ts';
import { type Loading, useStream } from '../session/hooks.ts';

const TONES = { created: 'good', updated: 'busy', removed: 'idle' } as const;
const OTHER_KINDS: readonly ObjectKind[] = ['cluster', 'node', 'service', 'network', 'volume', 'secret', 'config'];

interface ListedEvent extends EventSummary {
  readonly serial: number;
}

export function Events(): VNode {
  const { field, matches } = useFilter('Filter events');
  const { sinceAtMs, field: period } = usePeriod();
  const [shown, setShown] = useParameter('show');
  // In two streams, so that the many events of tasks do not push out the others.
  const changes = useEvents(sinceAtMs, OTHER_KINDS);
  const tasks = useEvents(sinceAtMs, ['task']);
  const value = useMemo(
    () =>
      changes.value &&
      [...(tasks.value ?? []), ...changes.value]
        .filter(({ isRoutine }) => shown === 'all' || isRoutine !== true)
        .sort((a, b) => b.atMs - a.atMs),
    [changes.value, tasks.value, shown],
  );
  const events = { value, error: changes.error ?? tasks.error };
  return (
    <Page
      title="Events"
      actions={
        <>
          {field}
          <select aria-label="Show" value={shown} onChange={(event) => setShown(event.currentTarget.value)}>
            <option value="">Changes and failures</option>
            <option value="all">All, with task states</option>
          </select>
          {period}
        </>
      }
    >
      <Limit events={changes.value} what="Changes" />
      <Limit events={tasks.value} what="The states and failures of tasks" />
      <Loaded from={events}>
        {(all) => (
          <Table
            rows={all.filter(({ action, failure, kind, name, detail }) =>
              matches(failure ?? action, kind, name, detail),
            )}
            keyOf={({ kind, serial }) => `${kind} ${serial}`}
            empty={<Empty title={all.length === 0 ? 'No events in this period' : 'No event matches the filter'} />}
            columns={[
              ['Time', ({ atMs }) => <time>{formatTime(atMs)}</time>],
              [
                'Event',
                ({ action, failure }) => <Badge tone={failure ? 'bad' : TONES[action]}>{failure ?? action}</Badge>,
              ],
              ['Kind', ({ kind }) => kind],
              ['Name', nameOf],
              ['Details', ({ detail }) => detail || '–'],
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}

function useEvents(sinceAtMs: number, kinds: readonly ObjectKind[]): Loading<readonly ListedEvent[]> {
  return useStream('events', { sinceAtMs, kinds }, [], (before: readonly ListedEvent[], added) =>
    withEvents(before, added.flat()),
  );
}

function Limit({ events, what }: { events: readonly ListedEvent[] | undefined; what: string }): VNode | null {
  const oldest = events?.[EVENTS_MAX - 1];
  if (oldest === undefined) return null;
  return (
    <Notice tone="warn">
      {what} before {formatTime(oldest.atMs)} are left out. <code>swarmctl events</code> shows all.
    </Notice>
  );
}

/** The newest first. */
function withEvents(before: readonly ListedEvent[], added: readonly EventSummary[]): readonly ListedEvent[] {
  const next = (before[0]?.serial ?? 0) + 1;
  const listed = added.map((event, at) => ({ ...event, serial: next + at }));
  return [...listed.reverse(), ...before].slice(0, EVENTS_MAX);
}

function nameOf({ kind, id, name }: EventSummary): VNode | string {
  // A removed service or task still has a page, with its output.
  const hasPage = kind === 'service' || kind === 'task' || cluster().nodes.has(id);
  return hasPage ? <Link href={`/${kind}s/${id}`}>{name}</Link> : name;
}
