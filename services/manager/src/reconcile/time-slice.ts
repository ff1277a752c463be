import { nextTurn } from '@skep/adapter-system';
import type { Steps } from '@skep/base';
import type { Clock } from '@skep/ports';

/** Raft and the dispatcher share the process: after so much of a long computation they get their turn. */
export const STRETCH_MS = 20;

interface TurnOptions {
  readonly clock: Clock;
  readonly signal?: AbortSignal;
  readonly endsAtMs?: number;
}

/**
 * Does a long piece of work in short stretches; it yields where it may be interrupted. Undefined when it was given up,
 * because the caller went away or `endsAtMs` of the monotonic clock had come.
 */
export async function inTurns<T>(
  work: Steps<T>,
  { clock, signal, endsAtMs = Number.POSITIVE_INFINITY }: TurnOptions,
): Promise<T | undefined> {
  let stretchEndsAtMs = clock.monotonicMs() + STRETCH_MS;
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    if (clock.monotonicMs() < stretchEndsAtMs) continue;
    await nextTurn();
    if (signal?.aborted === true || clock.monotonicMs() > endsAtMs) return undefined;
    stretchEndsAtMs = clock.monotonicMs() + STRETCH_MS;
  }
}
