import type {
  SeriesPoint,
  SeriesSpan,
  UsageGrouping,
  UsageRow,
  WatchUsageRequest,
  WatchUsageResponse,
} from '@skep/contracts';
import type { VNode } from 'preact';
import { useStream } from '../session/hooks.ts';
import { useSeries } from '../session/series.ts';
import { Chart, type Line, type Timeline } from './chart.tsx';
import { useSpan } from './filter.tsx';
import { formatBytes, formatCores, formatCpu, formatRate } from './format.ts';
import { Empty, Loaded, Section, Warnings } from './layout.tsx';

const HISTORY_MS = 3_600_000;
/** Of the past frames that a stream starts with. */
const HISTORY_STEP_MS = 15_000;

interface UsageProps {
  readonly id: string;
  readonly request: WatchUsageRequest;
}

/** The present usage of every service or node, by ID. */
export function useUsage(grouping: UsageGrouping): ReadonlyMap<string, UsageRow> | undefined {
  const initial = { complete: new Map<string, UsageRow>(), partial: [] as readonly UsageRow[] };
  return useStream('watchUsage', { grouping, services: [], nodes: [] }, initial, (before, frames) =>
    frames.reduce(({ complete, partial }, frame) => {
      const rows = [...partial, ...frame.rows];
      return frame.continues
        ? { complete, partial: rows }
        : { complete: new Map(rows.map((row) => [row.id, row])), partial: [] };
    }, before),
  ).value?.complete;
}

/** The charts of the one service, node or task with this ID. */
export function UsageCharts(props: UsageProps): VNode {
  const { field, span } = useSpan();
  if (props.request.grouping === 'task') return <LiveUsage {...props} />;
  return (
    <Section title="Usage" actions={field}>
      {span === 'hour' ? <LiveUsage {...props} /> : <PastUsage {...props} span={span} />}
    </Section>
  );
}

function LiveUsage({ id, request }: UsageProps): VNode {
  const withFrame = (before: readonly SeriesPoint[], { atMs, rows }: WatchUsageResponse): readonly SeriesPoint[] => {
    const usage = rows.find((one) => one.id === id);
    if (usage === undefined || atMs <= (before.at(-1)?.atMs ?? 0)) return before;
    return [...before.filter((point) => point.atMs > atMs - HISTORY_MS), { atMs, usage }];
  };
  const stream = useStream('watchUsage', request, [] as readonly SeriesPoint[], (before, frames) =>
    frames.reduce(withFrame, before),
  );
  return (
    <Loaded from={stream}>
      {(points) => (
        <Charts
          timeline={{ points, stepMs: HISTORY_STEP_MS, endAtMs: points.at(-1)?.atMs ?? 0 }}
          isNode={request.grouping === 'node'}
        />
      )}
    </Loaded>
  );
}

function PastUsage({ id, request, span }: UsageProps & { readonly span: SeriesSpan }): VNode {
  const isNode = request.grouping === 'node';
  return (
    <Loaded from={useSeries(span, [{ kind: isNode ? 'node-usage' : 'service-usage', id }])}>
      {({ series, warning, ...times }) => (
        <>
          <Warnings texts={[warning].filter(Boolean)} />
          <Charts timeline={{ ...times, points: series[0]?.points ?? [] }} isNode={isNode} />
        </>
      )}
    </Loaded>
  );
}

/** A machine's charts reach up to its capacity. */
function Charts({ timeline, isNode }: { readonly timeline: Timeline<SeriesPoint>; readonly isNode: boolean }): VNode {
  if (timeline.points.length === 0) return <Empty title="No usage to show">It is measured while tasks run.</Empty>;
  const machines = timeline.points.flatMap(({ usage }) => usage?.machine ?? []);
  const machine = machines.at(-1);
  const diskBytes = machines.findLast(({ totalDiskBytes }) => totalDiskBytes > 0)?.totalDiskBytes;
  const linesOf = (figure: 'nanoCpus' | 'memoryBytes'): readonly Line<SeriesPoint>[] => [
    [isNode ? 'Tasks' : 'Used', 'amber', ({ usage }) => usage?.[figure]],
    ...(machine ? [['Machine', 'blue', ({ usage }) => usage?.machine?.[figure]] satisfies Line<SeriesPoint>] : []),
  ];
  return (
    <div
      class={diskBytes === undefined ? 'charts' : 'charts pairs'}
      key={`${machine?.totalNanoCpus} ${diskBytes === undefined}`}
    >
      <Chart
        title="CPU"
        timeline={timeline}
        lines={linesOf('nanoCpus')}
        format={isNode ? formatCores : formatCpu}
        floor={machine?.totalNanoCpus ?? 1e8}
      />
      <Chart
        title="Memory"
        timeline={timeline}
        lines={linesOf('memoryBytes')}
        format={formatBytes}
        floor={machine?.totalMemoryBytes ?? 2 ** 23}
        isBytes
      />
      {diskBytes !== undefined && (
        <Chart
          title={`Disk of ${formatBytes(diskBytes)}`}
          timeline={timeline}
          lines={[
            ['Used', 'amber', ({ usage }) => (usage?.machine?.totalDiskBytes ? usage.machine.diskBytes : undefined)],
          ]}
          format={formatBytes}
          floor={diskBytes}
          isBytes
        />
      )}
      <Chart
        title={isNode ? 'Network of tasks' : 'Network'}
        timeline={timeline}
        lines={[
          ['Received', 'amber', ({ usage }) => usage?.receivedBytesPerSecond],
          ['Sent', 'blue', ({ usage }) => usage?.sentBytesPerSecond],
        ]}
        format={formatRate}
        floor={2 ** 12}
        isBytes
      />
    </div>
  );
}
