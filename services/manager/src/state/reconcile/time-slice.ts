import { nextTurn } from '@skep/adapter-system';
import type { Steps } from '@skep/base';
import type { Clock } from '@skep/ports';

/** Raft and the dispatcher share the process: after so much of a long computation they get their turn. */
export const SLICE_MS = 20;

interface TurnOptions {
  readonly clock: Clock;
  readonly signal?: AbortSignal;
  readonly endsAtMs?: number;
}

/**
 * Runs long work in short time slices; the work yields where it may be interrupted. Returns undefined when the caller
 * cancelled or the monotonic clock reached `endsAtMs`.
 */
export async function timeSliced<T>(
  work: Steps<T>,
  { clock, signal, endsAtMs = Number.POSITIVE_INFINITY }: TurnOptions,
): Promise<T | undefined> {
  let sliceEndsAtMs = clock.monotonicMs() + SLICE_MS;
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    if (clock.monotonicMs() < sliceEndsAtMs) continue;
    await nextTurn();
    if (signal?.aborted === true || clock.monotonicMs() > endsAtMs) return undefined;
    sliceEndsAtMs = clock.monotonicMs() + SLICE_MS;
  }
}

/**
 * Groups items into pieces of at most `bytesMax`, or of one larger item, and lets other work run between pieces. Items
 * are taken and measured only as needed.
 */
export async function* inPieces<T>(
  items: Iterable<T>,
  bytesMax: number,
  bytesOf: (item: T) => number,
): AsyncGenerator<readonly T[]> {
  let piece: T[] = [];
  let bytes = 0;
  for (const item of items) {
    const size = bytesOf(item);
    if (piece.length > 0 && bytes + size > bytesMax) {
      yield piece;
      await nextTurn();
      piece = [];
      bytes = 0;
    }
    piece.push(item);
    bytes += size;
  }
  if (piece.length > 0) yield piece;
}
