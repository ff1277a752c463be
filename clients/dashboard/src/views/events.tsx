import { EVENTS_MAX, type EventSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { useFilter, usePeriod } from '../components/filter.tsx';
import { formatTime } from '../components/format.ts';
import { Empty, Loaded, Notice, Page } from '../components/layout.tsx';
import { Badge } from '../components/status.tsx';
import { Table } from '../components/table.tsx';
import { cluster } from '../session/cluster.ts';
import { useStream } from '../session/hooks.ts';

const TONES = { created: 'good', updated: 'busy', removed: 'idle' } as const;

interface ListedEvent extends EventSummary {
  readonly serial: number;
}

export function Events(): VNode {
  const { field, matches } = useFilter('Filter events');
  const period = usePeriod();
  const events = useStream('events', { sinceAtMs: period.sinceAtMs }, [], withEvents);
  return (
    <Page
      title="Events"
      actions={
        <>
          {field}
          {period.field}
        </>
      }
    >
      {events.value?.length === EVENTS_MAX && (
        <Notice tone="warn">
          These are the newest {EVENTS_MAX.toLocaleString()} events. <code>swarmctl events</code> shows all.
        </Notice>
      )}
      <Loaded from={events}>
        {(all) => (
          <Table
            rows={all.filter(({ action, kind, name, detail }) => matches(action, kind, name, detail))}
            keyOf={({ serial }) => String(serial)}
            empty={<Empty title={all.length === 0 ? 'No events in this period' : 'No event matches the filter'} />}
            columns={[
              ['Time', ({ atMs }) => <time>{formatTime(atMs)}</time>],
              ['Event', ({ action }) => <Badge tone={TONES[action]}>{action}</Badge>],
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

/** The newest first. */
function withEvents(
  before: readonly ListedEvent[],
  added: readonly (readonly EventSummary[])[],
): readonly ListedEvent[] {
  const next = (before[0]?.serial ?? 0) + 1;
  const listed = added.flat().map((event, at) => ({ ...event, serial: next + at }));
  return [...listed.reverse(), ...before].slice(0, EVENTS_MAX);
}

function nameOf({ kind, id, name }: EventSummary): VNode | string {
  // A removed service or task still has a page, with its output.
  const hasPage = kind === 'service' || kind === 'task' || cluster().nodes.has(id);
  return hasPage ? <Link href={`/${kind}s/${id}`}>{name}</Link> : name;
}
