import { RpcChannel } from '@skep/adapter-grpc';
import type { SeriesMethods, SeriesPoint, SeriesSpan, SeriesSubject, Service } from '@skep/contracts';
import { eventually } from '@skep/testing';
import { clockBehindBy, type RecordedCluster } from './recorded-cluster.ts';
import { request } from './recorded-stack.ts';
import { describeNodes, json, TIMEOUT_MS } from './workload.ts';

/** Releases from this feature level on are recorded with the history of usage and traffic. */
export const SERIES_LEVEL = 11;

const WEEK_STEP_MS = 30 * 60_000;

interface RecordedSeries {
  readonly atMs: number;
  readonly subjects: readonly SeriesSubject[];
  /** For each span, the stored points of each subject. */
  readonly points: Readonly<Record<SeriesSpan, readonly (readonly SeriesPoint[])[]>>;
}

/** The points of each subject. */
export async function readSeries(
  { manager }: RecordedCluster,
  span: SeriesSpan,
  subjects: readonly SeriesSubject[],
): Promise<(readonly SeriesPoint[])[]> {
  const channel = new RpcChannel({ address: `unix://${manager.socketPath}` });
  const call = channel
    .client<SeriesMethods>('Series')
    .getSeries({ span, subjects, afterAtMs: 0 }, { deadlineMs: 10_000 });
  const { series } = await call.finally(() => channel.close());
  return series.map(({ points }) => points);
}

async function workerUsage(cluster: RecordedCluster): Promise<SeriesSubject> {
  const nodes = await describeNodes(cluster.swarmctlOn(cluster.manager));
  return { kind: 'node-usage', id: nodes.find(({ spec }) => spec.role === 'worker')?.id ?? '' };
}

/**
 * A step of the day or the week is stored only once it has ended. So this runs the stopped manager with its clock a
 * step behind, until it has measured the worker.
 */
export async function measureEarlierStep(cluster: RecordedCluster): Promise<void> {
  await cluster.manager.start(clockBehindBy(WEEK_STEP_MS));
  const look = async (): Promise<void> => {
    const [points = []] = await readSeries(cluster, 'hour', [await workerUsage(cluster)]);
    if (points.length === 0) throw new Error('there is none yet');
  };
  await eventually(look, { timeoutMs: TIMEOUT_MS, intervalMs: 1_000, what: "a point of the worker's usage" });
  await cluster.manager.stop();
}

/** Requests the stack `shop` until its traffic and usage are stored, and returns all stored points. */
export async function createSeries(cluster: RecordedCluster): Promise<RecordedSeries> {
  const [site] = await json<Service[]>(cluster.swarmctlOn(cluster.manager), 'service inspect shop_site');
  const subjects: SeriesSubject[] = [
    await workerUsage(cluster),
    { kind: 'service-usage', id: site?.id ?? '' },
    { kind: 'stack-traffic', id: 'shop' },
  ];
  const look = async (): Promise<RecordedSeries['points']['hour']> => {
    await request(cluster, 'https://shop.test');
    const series = await readSeries(cluster, 'hour', subjects);
    const isBusy = series.every((points) => points.some(({ traffic }) => traffic?.requestsPerSecond !== 0));
    if (!isBusy) throw new Error(JSON.stringify(series));
    return series;
  };
  const hour = await eventually(look, { timeoutMs: TIMEOUT_MS, intervalMs: 1_000, what: 'usage and traffic' });
  // The last step has not ended, and is computed from the finer span.
  const stored = async (span: SeriesSpan): Promise<SeriesPoint[][]> =>
    (await readSeries(cluster, span, subjects)).map((points) => points.slice(0, -1));
  return { subjects, points: { hour, day: await stored('day'), week: await stored('week') }, atMs: Date.now() };
}
