// The rate and the time left of work that counts bytes. Clients compute them from what they have seen of it.
import { formatBytes } from './byte-size.ts';
import { formatDuration } from './duration.ts';

/** The rate is that of this much of the past, so that it follows a change of speed. */
const WINDOW_MS = 10_000;
/** Over less time, a rate would be noise. */
const SPAN_MS_MIN = 1_000;
/** Limits the samples, however often the work reports. */
const SAMPLE_PERIOD_MS = 500;

interface ByteProgress {
  readonly doneBytes: number;
  /** 0 if unknown. */
  readonly totalBytes: number;
}

interface Sample {
  readonly atMs: number;
  readonly doneBytes: number;
}

export interface PaceReading extends ByteProgress, Sample {
  /** Names the work that the bytes are of. */
  readonly phase: string;
}

export interface Pace {
  readonly latest: PaceReading;
  /** Oldest first. */
  readonly samples: readonly Sample[];
  /** Unset at the start, and once all bytes are done. */
  readonly bytesPerSecond?: number;
  /** Also unset without a total, and while nothing moves. */
  readonly leftMs?: number;
}

/** The pace after a further reading. It starts again with a new phase, or if the bytes or the clock go back. */
export function computePace(before: Pace | undefined, latest: PaceReading): Pace {
  const { atMs, doneBytes, totalBytes } = latest;
  const earlier = before !== undefined && continues(before.latest, latest) ? before.samples : [];
  const lastOld = earlier.findLastIndex((sample) => atMs - sample.atMs >= WINDOW_MS);
  const kept = earlier.slice(Math.max(0, lastOld));
  const isDue = atMs - (kept.at(-1)?.atMs ?? -Infinity) >= SAMPLE_PERIOD_MS;
  const samples = isDue ? [...kept, { atMs, doneBytes }] : kept;
  const [first = latest] = samples;
  const spanMs = atMs - first.atMs;
  if (spanMs < SPAN_MS_MIN || (totalBytes > 0 && doneBytes >= totalBytes)) return { latest, samples };
  const bytesPerSecond = (1_000 * (doneBytes - first.doneBytes)) / spanMs;
  if (totalBytes === 0 || bytesPerSecond === 0) return { latest, samples, bytesPerSecond };
  return { latest, samples, bytesPerSecond, leftMs: (1_000 * (totalBytes - doneBytes)) / bytesPerSecond };
}

/** The wait for the first byte is left out of the rate. */
function continues(before: PaceReading, latest: PaceReading): boolean {
  const isForward = latest.atMs >= before.atMs && latest.doneBytes >= before.doneBytes;
  return latest.phase === before.phase && isForward && latest.doneBytes > 0;
}

/** ", 40 MiB/s, 1m20s left", or as much of it as is known. */
export function describePace({ bytesPerSecond, leftMs }: Pick<Pace, 'bytesPerSecond' | 'leftMs'>): string {
  if (bytesPerSecond === undefined) return '';
  const rate = `, ${formatBytes(bytesPerSecond)}/s`;
  if (leftMs === undefined) return rate;
  const unitMs = leftMs < 600_000 ? 1_000 : 60_000;
  return `${rate}, ${formatDuration(Math.ceil(leftMs / unitMs) * unitMs)} left`;
}

/** "512 MiB of 1.1 GiB, 40 MiB/s, 16s left". Empty if the work has counted no bytes. */
export function describeBytesDone(pace: Pace): string {
  const { doneBytes, totalBytes } = pace.latest;
  if (doneBytes + totalBytes === 0) return '';
  // A total can be an estimate, which the work outgrows.
  const total = totalBytes === 0 ? '' : ` of ${formatBytes(Math.max(doneBytes, totalBytes))}`;
  return `${formatBytes(doneBytes)}${total}${describePace(pace)}`;
}
