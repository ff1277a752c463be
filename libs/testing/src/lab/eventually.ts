import { LabError } from './lab-error.ts';

const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 1_000;

export interface EventuallyOptions {
  /** When to give up, counted from the call. */
  readonly timeoutMs: number;
  /** What is awaited, as the subject of "... did not happen": for example "a new leader". */
  readonly what: string;
  /** Pause between attempts. By default twice the last one's time, which leaves the CPU to the cluster. */
  readonly intervalMs?: number;
}

/**
 * Repeats `attempt` until it neither throws nor answers `false`, and returns its answer. At the deadline it throws a
 * 'deadline' error that names what was awaited and repeats the last failure, which is what one wants to read when a
 * test over real machines fails. An attempt that hangs is abandoned at the deadline.
 */
export async function eventually<T>(
  attempt: () => T | Promise<T>,
  options: EventuallyOptions,
): Promise<Exclude<T, false>> {
  const { timeoutMs, what, intervalMs } = options;
  const startedAt = performance.now();
  const remainingMs = (): number => timeoutMs - (performance.now() - startedAt);
  let lastFailure = 'no attempt has ended';
  let cause: unknown;
  let attempts = 0;
  do {
    attempts += 1;
    const attemptedAt = performance.now();
    const outcome = await settleWithin(attempt, remainingMs());
    if (outcome.kind === 'value' && outcome.value !== false) return outcome.value as Exclude<T, false>;
    if (outcome.kind === 'value') lastFailure = 'the condition was false';
    if (outcome.kind === 'error') {
      cause = outcome.error;
      lastFailure = outcome.error instanceof Error ? outcome.error.message : String(outcome.error);
    }
    if (outcome.kind === 'hung') lastFailure = `attempt ${attempts} did not end; before it: ${lastFailure}`;
    const pauseMs = intervalMs ?? Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, 2 * (performance.now() - attemptedAt)));
    if (outcome.kind !== 'hung') await pause(Math.max(0, Math.min(pauseMs, remainingMs())));
  } while (remainingMs() > 0);
  throw new LabError(
    'deadline',
    `${what} did not happen within ${timeoutMs} ms (${attempts} attempts); last failure: ${lastFailure}`,
    { cause },
  );
}

/** Waits for real time to pass. For the lab's own polling; tests should wait for a condition with `eventually`. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

type Settled<T> = { kind: 'value'; value: T } | { kind: 'error'; error: unknown } | { kind: 'hung' };

async function settleWithin<T>(attempt: () => T | Promise<T>, timeoutMs: number): Promise<Settled<T>> {
  let timer: NodeJS.Timeout | undefined;
  const hung = new Promise<Settled<T>>((resolve) => {
    timer = setTimeout(() => resolve({ kind: 'hung' }), Math.max(0, timeoutMs));
  });
  const settled = Promise.resolve()
    .then(attempt)
    .then(
      (value): Settled<T> => ({ kind: 'value', value }),
      (error: unknown): Settled<T> => ({ kind: 'error', error }),
    );
  try {
    return await Promise.race([settled, hung]);
  } finally {
    clearTimeout(timer);
  }
}
