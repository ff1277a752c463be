import type { Registry } from '@skep/adapter-prometheus';
import { raise } from '@skep/base';
import type { CheckedRoute } from '../checked-plan.ts';
import { parseStatistics } from '../haproxy/haproxy-tables.ts';
import { type Pool, poolOf } from '../pools.ts';
import { LATENCY_STEPS } from '../render/render-counters.ts';
import { REPEAT_SERVER } from '../render/render-common.ts';

const REQUESTS = 'skep_route_requests_total';
const DURATION = 'skep_route_response_duration_seconds';

const CLASSES = ['1xx', '2xx', '3xx', '4xx', '5xx', 'other'] as const;
const COLUMNS = ['pxname', 'svname', 'eresp', ...CLASSES.map((name) => `hrsp_${name}` as const)] as const;
type Column = (typeof COLUMNS)[number];

/** Each is a multiple of the step to which HAProxy rounds times of its size. */
const BUCKETS_MS = [5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000, 60_000];

interface Totals {
  readonly labels: { readonly route: string; readonly service: string };
  readonly requests: Map<string, number>;
  /** By class, the probes that are still to be subtracted from HAProxy's counts. */
  readonly probes: Map<string, number>;
  /** By the response's time in milliseconds, as HAProxy has rounded it. */
  readonly responses: Map<number, number>;
}

interface Value {
  readonly metricName?: string;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
}

/** What one process has counted for which route. */
export interface CountedProcess {
  readonly pools: readonly Pool[];
  /** Its counters at the last sample. */
  readonly counters: Map<string, number>;
}

/** Adds up the counters of HAProxy's processes, each of which starts at zero. */
export class RouteMetrics {
  private totals = new Map<string, Totals>();

  /** `refresh` is called before each scrape. */
  register(registry: Registry, refresh: () => Promise<void>): void {
    const add = (name: string, type: string, help: string, valuesOf: (totals: Totals) => Value[]): void => {
      const get = async (): Promise<unknown> => {
        await refresh();
        return { name, type, help, aggregator: 'sum', values: [...this.totals.values()].flatMap(valuesOf) };
      };
      registry.removeSingleMetric(name);
      // prom-client's own histogram takes single observations only.
      registry.registerMetric({ name, type, get } as unknown as Parameters<Registry['registerMetric']>[0]);
    };
    add(REQUESTS, 'counter', 'Finished requests of a route on this node, by status class.', requestValues);
    add(DURATION, 'histogram', "Time from a request's headers to the headers of a task's response.", durationValues);
  }

  /** Routes that are gone lose their series. */
  follow(routes: readonly CheckedRoute[]): void {
    this.totals = new Map(
      routes.map((route) => {
        const labels = { route: route.name, service: route.serviceName };
        const empty = { labels, requests: new Map(), probes: new Map(), responses: new Map() };
        return [keyOf(route), this.totals.get(keyOf(route)) ?? empty];
      }),
    );
  }

  /** Adds the requests that the process has counted since its last sample. */
  async sample({ pools, counters }: CountedProcess, ask: (line: string) => Promise<string>): Promise<void> {
    const totals = new Map(pools.map(({ name, route }) => [name, route && this.totals.get(keyOf(route))]));
    // The sections, and the first server of each.
    const rows = parseStatistics(await ask('show stat -1 6 1'), COLUMNS);
    for (const name of CLASSES) {
      for (const [pool, count] of countRequests(rows, `hrsp_${name}`)) {
        const key = `${pool} ${name}`;
        const added = Math.max(0, count - (counters.get(key) ?? 0));
        raise(counters, key, added);
        const own = totals.get(pool);
        if (own === undefined) continue;
        const probeCount = Math.min(added, own.probes.get(name) ?? 0);
        raise(own.probes, name, -probeCount);
        raise(own.requests, name, added - probeCount);
      }
    }
  }

  /** Excludes a probe from the route's counts, because its pool counts it like any request. */
  leaveOut(route: CheckedRoute, status: number): void {
    const probes = this.totals.get(keyOf(route))?.probes;
    if (probes !== undefined && status > 0) raise(probes, `${Math.floor(status / 100)}xx`, 1);
  }

  addTimes(route: CheckedRoute, ms: number, count: number): void {
    const responses = this.totals.get(keyOf(route))?.responses;
    if (responses !== undefined) raise(responses, ms, count);
  }
}

/**
 * Sums a column by pool. Both the pool and its twin count a repeated request, so it is subtracted once. That happens at
 * the start of its response, and the count is too low until the end.
 */
function countRequests(rows: readonly Record<Column, string>[], column: Column): Map<string, number> {
  const counts = new Map<string, number>();
  for (const row of rows) {
    if (row.svname === 'BACKEND') raise(counts, poolOf(row.pxname), Number(row[column]));
    if (row.svname !== REPEAT_SERVER) continue;
    // If the twin stops waiting for a repeat, it answers 504 itself, and notes a response error instead of a status.
    raise(counts, poolOf(row.pxname), -Number(row[column]) - (column === 'hrsp_5xx' ? Number(row.eresp) : 0));
  }
  return counts;
}

function keyOf({ name, serviceName }: CheckedRoute): string {
  return `${name} ${serviceName}`;
}

function requestValues({ labels, requests }: Totals): Value[] {
  return CLASSES.map((code) => ({ labels: { ...labels, code }, value: requests.get(code) ?? 0 }));
}

function durationValues({ labels, responses }: Totals): Value[] {
  if (responses.size === 0) return [];
  const sumOf = (weightOf: (ms: number) => number): number =>
    [...responses].reduce((sum, [ms, count]) => sum + count * weightOf(ms), 0);
  const bucket = (le: number | string, limitMs: number): Value => ({
    metricName: `${DURATION}_bucket`,
    labels: { ...labels, le },
    value: sumOf((ms) => Number(ms <= limitMs)),
  });
  return [
    ...BUCKETS_MS.map((limitMs) => bucket(limitMs / 1000, limitMs)),
    bucket('+Inf', Number.POSITIVE_INFINITY),
    { metricName: `${DURATION}_sum`, labels, value: sumOf(middleOf) / 1000 },
    { metricName: `${DURATION}_count`, labels, value: sumOf(() => 1) },
  ];
}

/** The middle of the times that are rounded up to this one. */
function middleOf(ms: number): number {
  const stepMs = LATENCY_STEPS.findLast(({ aboveMs }) => ms > aboveMs)?.stepMs ?? 1;
  return ms - (stepMs - 1) / 2;
}
