import type { UsageGrouping, UsageRow, WatchUsageRequest } from '@skep/contracts';
import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type uPlot from 'uplot';
import { useStream } from '../session/hooks.ts';
import { formatBytes, formatCpu, formatRate } from './format.ts';
import { Empty, Loaded } from './layout.tsx';

const HISTORY_MS = 3_600_000;
/** A chart with a few samples still spans this long. */
const SPAN_S_MIN = 120;
const CHART_HEIGHT = 170;
const COLOURS = ['#d9920a', '#3f87d9'];
const AXIS = { stroke: '#858b94', grid: { stroke: '#858b9430', width: 1 }, ticks: { show: false } };

type Figure = 'nanoCpus' | 'memoryBytes' | 'receivedBytesPerSecond' | 'sentBytesPerSecond';

interface Sample {
  readonly atMs: number;
  readonly row: UsageRow;
}

interface ChartProps {
  readonly title: string;
  readonly samples: readonly Sample[];
  readonly series: readonly (readonly [label: string, figure: Figure])[];
  readonly format: (value: number | undefined) => string;
  /** The least height of the scale, so that noise does not look like load. */
  readonly floor: number;
}

/** The present usage of every service or node, by ID. */
export function useUsage(grouping: UsageGrouping): ReadonlyMap<string, UsageRow> | undefined {
  const initial = { complete: new Map<string, UsageRow>(), partial: [] as readonly UsageRow[] };
  return useStream('watchUsage', { grouping, services: [], nodes: [] }, initial, ({ complete, partial }, frame) => {
    const rows = [...partial, ...frame.rows];
    return frame.continues
      ? { complete, partial: rows }
      : { complete: new Map(rows.map((row) => [row.id, row])), partial: [] };
  }).value?.complete;
}

/** The charts of the one service, node or task with this ID. */
export function UsageCharts({ id, request }: { readonly id: string; readonly request: WatchUsageRequest }): VNode {
  const samples = useStream('watchUsage', request, [] as readonly Sample[], (before, { atMs, rows }) => {
    const row = rows.find((one) => one.id === id);
    if (row === undefined || atMs <= (before.at(-1)?.atMs ?? 0)) return before;
    return [...before.filter((sample) => sample.atMs > atMs - HISTORY_MS), { atMs, row }];
  });
  const network = [
    ['Received', 'receivedBytesPerSecond'],
    ['Sent', 'sentBytesPerSecond'],
  ] as const;
  return (
    <Loaded from={samples}>
      {(all) =>
        all.length === 0 ? (
          <Empty title="No usage yet">It is measured while tasks run.</Empty>
        ) : (
          <div class="charts">
            <Chart title="CPU" samples={all} series={[['Used', 'nanoCpus']]} format={formatCpu} floor={1e8} />
            <Chart
              title="Memory"
              samples={all}
              series={[['Used', 'memoryBytes']]}
              format={formatBytes}
              floor={2 ** 23}
            />
            <Chart title="Network" samples={all} series={network} format={formatRate} floor={2 ** 12} />
          </div>
        )
      }
    </Loaded>
  );
}

function Chart({ title, samples, series, format, floor }: ChartProps): VNode {
  const holder = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot>();
  const data = useRef<uPlot.AlignedData>([]);
  data.current = [
    samples.map(({ atMs }) => atMs / 1_000),
    ...series.map(([, figure]) => samples.map(({ row }) => row[figure] ?? null)),
  ];
  useEffect(() => chart.current?.setData(data.current), [samples]);
  useEffect(() => {
    const element = holder.current as HTMLDivElement;
    const size = (): { width: number; height: number } => ({ width: element.clientWidth, height: CHART_HEIGHT });
    const observer = new ResizeObserver(() => chart.current?.setSize(size()));
    void import('uplot').then(({ default: Plot }) => {
      if (!element.isConnected) return;
      const options: uPlot.Options = {
        ...size(),
        cursor: { show: false },
        legend: { show: false },
        scales: {
          x: { range: (_, min, max) => [Math.min(min, max - SPAN_S_MIN), max] },
          y: { range: (_, __, max) => [0, Math.max(floor, max * 1.1)] },
        },
        axes: [
          {
            ...AXIS,
            size: 28,
            incrs: [60, 120, 300, 600, 900, 1_800],
            space: 70,
            values: (_, times) => times.map(formatMinute),
          },
          {
            ...AXIS,
            size: 72,
            space: 36,
            values: (_, ticks) => ticks.map(format),
            ...(title !== 'CPU' && { incrs: BINARY_STEPS }),
          },
        ],
        series: [
          {},
          ...series.map((_, at) => ({
            stroke: `${COLOURS[at]}`,
            fill: `${COLOURS[at]}20`,
            width: 2,
            points: { show: false },
          })),
        ],
      };
      chart.current = new Plot(options, data.current, element);
      observer.observe(element);
    });
    return () => {
      observer.disconnect();
      chart.current?.destroy();
    };
  }, []);
  return (
    <figure class="card chart" aria-label={title}>
      <figcaption>
        <strong>{title}</strong>
        {series.map(([label, figure], at) => (
          <span key={label} class={`series-${at}`}>
            {label} <b>{format(samples.at(-1)?.row[figure])}</b>
          </span>
        ))}
      </figcaption>
      <div ref={holder} />
    </figure>
  );
}

const BINARY_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power);

function formatMinute(seconds: number): string {
  return new Date(seconds * 1_000).toLocaleTimeString(undefined, { timeStyle: 'short' });
}
