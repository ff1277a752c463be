import type { FailureSample, TrafficReport, TrafficSample } from '@skep/contracts';
import { PROXY_SILENCE_MS, TIME_BUCKETS_MS, TRAFFIC_LIMITS } from '@skep/objects';
import type { Clock } from '@skep/ports';
import type { AnswerSink, Source } from './answer-reader.ts';

/** An empty report tells the leader that there were no requests, which is not the same as unknown. */
const IDLE_PERIOD_MS = 5_000;
/** Different failures of one task and route in a report. */
const SAMPLE_FAILURES_MAX = 20;

interface Sum extends Pick<TrafficSample, 'route' | 'serviceName' | 'taskId'> {
  requestCount: number;
  clientErrorCount: number;
  serverErrorCount: number;
  readonly timeCounts: number[];
  readonly failures: FailureSample[];
}

/** Adds up answers between two reports to the leader. */
export class TrafficTally implements AnswerSink {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly sums = new Map<Source, Sum>();
  private sequence = 0;
  private sinceMs: number;
  private reportedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock;
    this.sinceMs = clock.monotonicMs();
  }

  addAnswers(source: Source, statusClass: number, count: number): void {
    const sum = this.sumOf(source);
    sum.requestCount += count;
    if (statusClass === 4) sum.clientErrorCount += count;
    if (statusClass === 5) sum.serverErrorCount += count;
  }

  addTimes(source: Source, ms: number, count: number): void {
    const { timeCounts } = this.sumOf(source);
    const bucket = TIME_BUCKETS_MS.findIndex((limitMs) => ms <= limitMs);
    while (timeCounts.length < bucket) timeCounts.push(0);
    timeCounts[bucket] = (timeCounts[bucket] ?? 0) + count;
  }

  addFailure(source: Source, { status, workedAgoMs, timeout, ...texts }: Omit<FailureSample, 'count'>): void {
    const { failures } = this.sumOf(source);
    const method = toVisible(texts.method, TRAFFIC_LIMITS.methodLength);
    const path = toVisible(texts.path, TRAFFIC_LIMITS.pathLength);
    const found = failures.findIndex((one) => one.path === path && one.method === method && one.status === status);
    const at = found === -1 ? failures.length : found;
    if (at >= SAMPLE_FAILURES_MAX) return;
    const count = (failures[at]?.count ?? 0) + 1;
    failures[at] = {
      method,
      path,
      status,
      count,
      ...(workedAgoMs !== undefined && { workedAgoMs }),
      ...(timeout && { timeout }),
    };
  }

  /** The reports that are due. Call it only after a successful read. */
  take(): TrafficReport[] {
    const nowMs = this.clock.monotonicMs();
    const spanMs = Math.round(nowMs - this.sinceMs);
    const sums = [...this.sums.values()];
    this.sums.clear();
    this.sinceMs = nowMs;
    // The leader has already recorded that time as unknown, and would take these counts for the present.
    if (spanMs > PROXY_SILENCE_MS) {
      this.sequence += 1;
      return [];
    }
    if (sums.length === 0 && nowMs - this.reportedMs < IDLE_PERIOD_MS) return [];
    this.reportedMs = nowMs;
    return inBatches(sums).map((samples) => ({ spanMs, samples, sequence: (this.sequence += 1) }));
  }

  private sumOf(source: Source): Sum {
    let sum = this.sums.get(source);
    if (sum === undefined) {
      sum = {
        route: source.route.name,
        serviceName: source.route.serviceName,
        taskId: source.taskId,
        requestCount: 0,
        clientErrorCount: 0,
        serverErrorCount: 0,
        timeCounts: [],
        failures: [],
      };
      this.sums.set(source, sum);
    }
    return sum;
  }
}

/** At least one batch, each within the limits of a report. */
function inBatches(samples: readonly TrafficSample[]): TrafficSample[][] {
  let batch: TrafficSample[] = [];
  const batches = [batch];
  let failureCount = 0;
  for (const sample of samples) {
    failureCount += sample.failures.length;
    if (batch.length === TRAFFIC_LIMITS.samples || failureCount > TRAFFIC_LIMITS.failures) {
      batch = [];
      batches.push(batch);
      failureCount = sample.failures.length;
    }
    batch.push(sample);
  }
  return batches;
}

/** Percent-encodes each byte that is not visible ASCII, or would start a query. */
function toVisible(bytes: string, lengthMax: number): string {
  const encode = (byte: string): string => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
  return bytes.replace(/[^!->@-~]/g, encode).slice(0, lengthMax);
}
