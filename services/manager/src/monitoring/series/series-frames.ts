// The form in which traffic and usage are archived. The README of ../history describes it.
import type { SeriesSpan } from '@skep/contracts';
import type { ArchiveEntry, ArchiveStream } from '@skep/ports';
import { parseJson } from '../history/entry-codecs.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

interface Span {
  readonly stream: ArchiveStream;
  readonly lengthMs: number;
  readonly stepMs: number;
  /** The span whose frames are combined into this one's. */
  readonly finer?: SeriesSpan;
}

/** Each has about 300 steps, which is what a chart can show. */
export const SPANS: Readonly<Record<SeriesSpan, Span>> = {
  hour: { stream: { kind: 'series-hour' }, lengthMs: HOUR_MS, stepMs: 15_000 },
  day: { stream: { kind: 'series-day' }, lengthMs: 24 * HOUR_MS, stepMs: 5 * MINUTE_MS, finer: 'hour' },
  week: { stream: { kind: 'series-week' }, lengthMs: 7 * 24 * HOUR_MS, stepMs: 30 * MINUTE_MS, finer: 'day' },
};

/** Null is unknown. */
export type Values = readonly (number | null)[];

/** It has its stack, or '' for none, because a removed service is no longer in the store. */
export type SeriesRow = readonly [id: string, stack: string, values: Values];

const TABLES = ['service', 'node', 'traffic'] as const;
type SeriesTable = (typeof TABLES)[number];

/** One step: the usage of services and of nodes, and the traffic of services. What was not measured has no row. */
export interface SeriesFrame extends Readonly<Record<SeriesTable, readonly SeriesRow[]>> {
  /** The end of the step. */
  readonly atMs: number;
}

/** Undefined for data that this program cannot read. */
export function parseFrame(entry: ArchiveEntry): SeriesFrame | undefined {
  const tables: Partial<Record<SeriesTable, unknown>> = parseJson(entry) ?? {};
  const isValid = TABLES.map((name) => tables[name]).every((rows) => Array.isArray(rows) && rows.every(isRow));
  return isValid ? ({ ...tables, atMs: entry.atMs } as SeriesFrame) : undefined;
}

function isRow(row: unknown): boolean {
  if (!Array.isArray(row)) return false;
  const [id, stack, values] = row as readonly unknown[];
  const isValue = (value: unknown): boolean => value === null || (typeof value === 'number' && value >= 0);
  return typeof id === 'string' && typeof stack === 'string' && Array.isArray(values) && values.every(isValue);
}

/** Combines frames into steps that end at multiples of `stepMs`, and holds only one step in memory. */
export async function* inSteps(frames: AsyncIterable<SeriesFrame>, stepMs: number): AsyncGenerator<SeriesFrame> {
  let step: Step | undefined;
  for await (const frame of frames) {
    const atMs = Math.ceil(frame.atMs / stepMs) * stepMs;
    if (step?.atMs !== atMs) {
      if (step !== undefined) yield toFrame(step);
      step = { atMs, service: new Map(), node: new Map(), traffic: new Map() };
    }
    for (const table of TABLES) for (const row of frame[table]) addRow(step[table], row);
  }
  if (step !== undefined) yield toFrame(step);
}

interface Total {
  readonly id: string;
  readonly stack: string;
  /** For each column, over its known values. */
  readonly sums: number[];
  readonly counts: number[];
}

interface Step extends Readonly<Record<SeriesTable, Map<string, Total>>> {
  readonly atMs: number;
}

function addRow(totals: Map<string, Total>, [id, stack, values]: SeriesRow): void {
  // A service that moves to another stack does not take its past along.
  const key = `${id} ${stack}`;
  const total = totals.get(key) ?? { id, stack, sums: [], counts: [] };
  totals.set(key, total);
  values.forEach((value, column) => {
    total.sums[column] = (total.sums[column] ?? 0) + (value ?? 0);
    total.counts[column] = (total.counts[column] ?? 0) + (value === null ? 0 : 1);
  });
}

/** Traffic is counted, so it adds up. Usage is sampled, so it is averaged. */
function toFrame({ atMs, service, node, traffic }: Step): SeriesFrame {
  const toMeans = ({ id, stack, sums, counts }: Total): SeriesRow => [
    id,
    stack,
    counts.map((count, column) => (count === 0 ? null : Math.round((sums[column] ?? 0) / count))),
  ];
  return {
    atMs,
    service: Array.from(service.values(), toMeans),
    node: Array.from(node.values(), toMeans),
    traffic: Array.from(traffic.values(), ({ id, stack, sums }) => [id, stack, sums]),
  };
}
