import { presentPoint, splitAtGaps } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
// Not loaded on demand: by then, the manager that served the page may be down.
import uPlot from 'uplot';
import { formatTime } from './format.ts';

/** A chart with a few points still spans this long. */
const SPAN_MS_MIN = 120_000;
const CHART_HEIGHT = 170;
/** A canvas cannot use the theme's variables, so these suit both themes. */
const COLOURS = { amber: '#d9920a', blue: '#3f87d9', red: '#e5484d' };
const AXIS = { stroke: '#858b94', grid: { stroke: '#858b9430', width: 1 }, ticks: { show: false } };
const DAY_S = 86_400;
const TIME_STEPS_S = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440, 2_880, 4_320].map((minutes) => 60 * minutes);
const BINARY_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power);

interface Timed {
  readonly atMs: number;
  /** The step that ends here was measured on only some nodes. */
  readonly partial?: boolean;
}

export interface Mark {
  readonly atMs: number;
  readonly label: string;
}

export type Line<T> = readonly [label: string, colour: keyof typeof COLOURS, figure: (point: T) => number | undefined];

export interface Timeline<T> {
  readonly points: readonly T[];
  readonly stepMs: number;
  readonly endAtMs: number;
  readonly marks?: readonly Mark[];
}

interface ChartProps<T> {
  readonly title: string;
  readonly timeline: Timeline<T>;
  /** The lines and the scale are fixed when the chart is made. */
  readonly lines: readonly Line<T>[];
  readonly format: (value: number | undefined) => string;
  /** The least height of the scale, so that noise does not look like load. */
  readonly floor: number;
  readonly isBytes?: boolean;
}

/** Its caption has the present figures, or those under the pointer. */
export function Chart<T extends Timed>(props: ChartProps<T>): VNode {
  const { title, timeline, lines, format } = props;
  const holder = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot>();
  const latest = useRef(props);
  latest.current = props;
  const [pointedAtS, setPointedAtS] = useState<number>();
  useEffect(() => chart.current?.setData(dataOf(props)), [timeline.points, timeline.marks?.[0]?.atMs]);
  useEffect(() => {
    const element = holder.current as HTMLDivElement;
    const size = (): { width: number; height: number } => ({ width: element.clientWidth, height: CHART_HEIGHT });
    const observer = new ResizeObserver(() => chart.current?.setSize(size()));
    const hooks: uPlot.Hooks.Arrays = {
      drawAxes: [(plot) => shadePartial(plot, latest.current.timeline)],
      draw: [(plot) => drawMarks(plot, latest.current.timeline.marks ?? [])],
      setCursor: [({ data, cursor }) => setPointedAtS(data[0][cursor.idx ?? -1])],
    };
    chart.current = new uPlot({ ...size(), ...optionsOf(latest), hooks }, dataOf(props), element);
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.current?.destroy();
    };
  }, []);
  const { points, endAtMs } = timeline;
  const shown =
    pointedAtS === undefined ? presentPoint(points, endAtMs) : points.find(({ atMs }) => atMs / 1_000 === pointedAtS);
  return (
    <figure class="card chart" aria-label={title}>
      <figcaption>
        <strong>{title}</strong>
        {lines.map(([label, colour, figure]) => (
          <span key={label} class={colour}>
            {label} <b>{format(shown && figure(shown))}</b>
          </span>
        ))}
        {shown?.partial && <em class="muted">partial</em>}
      </figcaption>
      <div ref={holder} />
      {pointedAtS !== undefined && <time>{formatTime(pointedAtS * 1_000)}</time>}
    </figure>
  );
}

/** A null interrupts a line. */
function dataOf<T extends Timed>({ timeline: { points, stepMs }, lines }: ChartProps<T>): uPlot.AlignedData {
  const slots = splitAtGaps(points, stepMs)
    .flatMap((run) => [undefined, ...run])
    .slice(1);
  return [
    slots.map((point, at) => (point?.atMs ?? (slots[at - 1]?.atMs ?? 0) + stepMs) / 1_000),
    ...lines.map(([, , figure]) => slots.map((point) => (point && figure(point)) ?? null)),
  ];
}

function optionsOf<T extends Timed>(props: {
  readonly current: ChartProps<T>;
}): Omit<uPlot.Options, 'width' | 'height'> {
  const { lines, format, floor, isBytes } = props.current;
  const timeRange = (): uPlot.Range.MinMax => {
    const { points, stepMs, endAtMs } = props.current.timeline;
    // With room for the mark of the release that came just before the first step.
    return [Math.min((points[0]?.atMs ?? endAtMs) - 2 * stepMs, endAtMs - SPAN_MS_MIN) / 1_000, endAtMs / 1_000];
  };
  return {
    cursor: { y: false, points: { show: false }, drag: { x: false } },
    legend: { show: false },
    scales: { x: { range: timeRange }, y: { range: (_, __, max) => [0, Math.max(floor, max * 1.1)] } },
    axes: [
      { ...AXIS, size: 28, incrs: TIME_STEPS_S, space: 70, values: (_, times) => formatTicks(times) },
      {
        ...AXIS,
        size: 72,
        space: 36,
        values: (_, ticks) => ticks.map(format),
        ...(isBytes && { incrs: BINARY_STEPS }),
      },
    ],
    series: [
      {},
      ...lines.map(([, colour]) => ({
        stroke: COLOURS[colour],
        fill: `${COLOURS[colour]}20`,
        width: 2,
        points: { show: false, filter: lonePoints, fill: COLOURS[colour], size: 4 },
      })),
    ],
  };
}

/** A point between two gaps is on no line, so it is drawn as a dot. */
function lonePoints({ data }: uPlot, line: number): number[] {
  const isKnown = (at: number): boolean => typeof data[line]?.[at] === 'number';
  return [...data[0].keys()].filter((at) => isKnown(at) && !isKnown(at - 1) && !isKnown(at + 1));
}

function shadePartial(plot: uPlot, { points, stepMs }: Timeline<Timed>): void {
  const { ctx: canvas, bbox: box } = plot;
  const xOf = (atMs: number): number => plot.valToPos(atMs / 1_000, 'x', true);
  const steps = new Path2D();
  for (const { atMs, partial } of points) {
    if (partial) steps.rect(xOf(atMs), box.top, xOf(atMs - stepMs) - xOf(atMs), box.height);
  }
  canvas.save();
  canvas.fillStyle = AXIS.grid.stroke;
  canvas.fill(steps);
  canvas.restore();
}

/** Takes the newest first. Where labels would overlap, only the newer is written. */
function drawMarks(plot: uPlot, marks: readonly Mark[]): void {
  const { ctx: canvas, bbox: box } = plot;
  const pixel = devicePixelRatio;
  canvas.save();
  Object.assign(canvas, { strokeStyle: AXIS.stroke, fillStyle: AXIS.stroke, lineWidth: pixel });
  Object.assign(canvas, { font: `${11 * pixel}px system-ui`, textAlign: 'center', textBaseline: 'bottom' });
  canvas.setLineDash([4 * pixel, 3 * pixel]);
  let labelledX = Infinity;
  for (const { atMs, label } of marks) {
    const x = plot.valToPos(atMs / 1_000, 'x', true);
    if (x < box.left || x > box.left + box.width) continue;
    canvas.stroke(new Path2D(`M${x} ${box.top}v${box.height}`));
    if (labelledX - x < canvas.measureText(`${label} `).width) continue;
    canvas.fillText(label, x, box.top - pixel);
    labelledX = x;
  }
  canvas.restore();
}

function formatTicks(times: readonly number[]): string[] {
  const isDays = (times.at(-1) ?? 0) - (times[0] ?? 0) >= DAY_S;
  return times.map((seconds) => {
    const date = new Date(seconds * 1_000);
    const isDate = isDays && date.getHours() === 0;
    return date.toLocaleString(undefined, isDate ? { month: 'short', day: 'numeric' } : { timeStyle: 'short' });
  });
}
