import type { FailureSample, TrafficReport, TrafficSample } from '@skep/contracts';
import { TIME_BUCKETS_MS, TRAFFIC_LIMITS } from '@skep/objects';

const METHOD = new RegExp(`^[!-~]{1,${TRAFFIC_LIMITS.methodLength}}$`);
/** Visible ASCII, without the question mark. */
const PATH = new RegExp(`^[!->@-~]{1,${TRAFFIC_LIMITS.pathLength}}$`);

/** Whether a worker's report keeps to its contract. */
export function isValidReport({ spanMs, samples }: TrafficReport): boolean {
  return (
    spanMs >= 0 &&
    samples.length <= TRAFFIC_LIMITS.samples &&
    samples.reduce((sum, { failures }) => sum + failures.length, 0) <= TRAFFIC_LIMITS.failures &&
    samples.every(isValidSample)
  );
}

function isValidSample(sample: TrafficSample): boolean {
  return (
    sample.clientErrorCount + sample.serverErrorCount <= sample.requestCount &&
    sample.timeCounts.length <= TIME_BUCKETS_MS.length &&
    sample.failures.every(isValidFailure)
  );
}

function isValidFailure({ method, path, status, count }: FailureSample): boolean {
  return METHOD.test(method) && PATH.test(path) && status >= 500 && status <= 599 && count > 0;
}
