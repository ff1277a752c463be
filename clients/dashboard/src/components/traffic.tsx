import type { FailedRequest, GetSeriesResponse, SeriesPoint, SeriesSpan, SeriesSubject } from '@skep/contracts';
import { spanFor, totalsSince, type TrafficTotals } from '@skep/dashboard-model';
import { timeoutNotes } from '@skep/objects';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { useCall } from '../session/hooks.ts';
import { useTick } from '../session/polling.ts';
import { useSeries } from '../session/series.ts';
import { Chart, type Mark, type Timeline } from './chart.tsx';
import { SPANS, useSpan } from './filter.tsx';
import { countOf, formatDuration, formatPerSecond, formatShare, formatTime } from './format.ts';
import { Empty, Facts, Loaded, Section, useFirst, Warnings } from './layout.tsx';
import { Badge } from './status.tsx';
import { Table } from './table.tsx';

const FAILURES_AT_ONCE = 5;

interface TrafficProps {
  readonly subject: SeriesSubject;
  /** The newest first. */
  readonly releases: readonly Mark[];
}

/** What the visitors of a stack or a service got. */
export function Traffic({ subject, releases }: TrafficProps): VNode {
  const { field, span } = useSpan();
  const isStack = subject.kind === 'stack-traffic';
  const selection = isStack ? { services: [], stack: subject.id } : { services: [subject.id] };
  const failures = useCall('listFailedRequests', selection, useTick());
  const actions = (
    <div class="toolbar">
      <span class="muted">Dashed lines mark {isStack ? 'revisions' : 'versions'}.</span>
      {field}
    </div>
  );
  return (
    <>
      <Section title="Traffic" actions={actions}>
        <Warnings texts={failures.value?.warnings} />
        <Loaded from={useSeries(span, [subject])}>
          {(period) => (
            <>
              <Warnings texts={[period.warning].filter(Boolean)} />
              <Totals {...{ subject, releases, span, period }} />
              <Charts timeline={{ ...period, points: period.series[0]?.points ?? [], marks: releases }} />
              {period.series[0]?.points.some(({ partial }) => partial) && (
                <p class="muted">Shaded times are partial: they lack any requests to a node that did not report.</p>
              )}
            </>
          )}
        </Loaded>
      </Section>
      <Section title="Failed requests">
        <Loaded from={failures}>{({ requests }) => <FailedRequests requests={requests} />}</Loaded>
      </Section>
    </>
  );
}

interface TotalsProps extends TrafficProps {
  readonly span: SeriesSpan;
  readonly period: GetSeriesResponse;
}

/** Request totals for the charts' period, and since the newest release, which may need another span's series. */
function Totals({ subject, releases: [release], span, period }: TotalsProps): VNode {
  const needed = release && spanFor(period.endAtMs - release.atMs);
  const facts: [string, VNode][] = [[SPANS[span], describeTotals(totalsSince(period))]];
  if (release && needed) {
    const recent =
      needed === span ? (
        describeTotals(totalsSince(period, release.atMs))
      ) : (
        <TotalsOfSpan subject={subject} span={needed} sinceAtMs={release.atMs} />
      );
    facts.push(['Since the last release', recent]);
  }
  return <Facts facts={facts} />;
}

function TotalsOfSpan(props: { subject: SeriesSubject; span: SeriesSpan; sinceAtMs: number }): VNode {
  const { value } = useSeries(props.span, [props.subject]);
  return value === undefined ? <>…</> : describeTotals(totalsSince(value, props.sinceAtMs));
}

function describeTotals({ requestCount, clientErrorCount, serverErrorCount }: TrafficTotals): VNode {
  const share = serverErrorCount === 0 ? '' : ` (${formatShare(serverErrorCount / requestCount)})`;
  return (
    <>
      {countOf(requestCount, 'request')}
      <p class="muted">
        {serverErrorCount.toLocaleString()} with 5xx{share}, {clientErrorCount.toLocaleString()} with 4xx
      </p>
    </>
  );
}

function Charts({ timeline }: { readonly timeline: Timeline<SeriesPoint> }): VNode {
  if (timeline.points.length === 0) {
    return (
      <Empty title="No figures in this period">They are recorded every 15 seconds while the proxies report.</Empty>
    );
  }
  return (
    <div class="charts">
      <Chart
        title="Requests"
        timeline={timeline}
        lines={[['All', 'blue', ({ traffic }) => traffic?.requestsPerSecond]]}
        format={formatPerSecond}
        floor={0.1}
      />
      <Chart
        title="Errors"
        timeline={timeline}
        lines={[
          ['4xx', 'amber', ({ traffic }) => traffic?.clientErrorsPerSecond],
          ['5xx', 'red', ({ traffic }) => traffic?.serverErrorsPerSecond],
        ]}
        format={formatPerSecond}
        floor={0.1}
      />
      <Chart
        title="Response time"
        timeline={timeline}
        lines={[
          ['Median', 'blue', ({ traffic }) => traffic?.medianMs],
          ['p95', 'amber', ({ traffic }) => traffic?.p95Ms],
        ]}
        format={formatDuration}
        floor={20}
      />
    </div>
  );
}

/** A visitor chose the method and the path, so they are never a link. */
function FailedRequests({ requests }: { readonly requests: readonly FailedRequest[] }): VNode {
  const { shown, more } = useFirst(requests, FAILURES_AT_ONCE, 'on-click');
  return (
    <>
      <Warnings texts={timeoutNotes(requests)} />
      <Table
        rows={shown}
        empty={<p class="muted">The present leader knows of no recent answer with 5xx.</p>}
        columns={[
          ['First', ({ firstAtMs = 0 }) => <time>{formatTime(firstAtMs)}</time>],
          ['Latest', ({ atMs }) => <time>{formatTime(atMs)}</time>],
          ['Status', ({ status }) => <Badge tone="bad">{status}</Badge>],
          ['Count', ({ count }) => count.toLocaleString()],
          [
            'Task',
            ({ taskId, taskName }) => (taskId ? <Link href={`/tasks/${taskId}/logs`}>{taskName}</Link> : 'none'),
          ],
          ['Revision', ({ revision }) => revision ?? '–'],
          ['Route', ({ route }) => route],
          ['Request', ({ method, path }) => <code>{`${method} ${path}`}</code>],
        ]}
      />
      {more}
    </>
  );
}
