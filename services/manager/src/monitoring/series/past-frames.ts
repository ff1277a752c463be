import type { SeriesSpan } from '@skep/contracts';
import type { HistoryReader } from '../history/history-reader.ts';
import { inSteps, parseFrame, type SeriesFrame, SPANS } from './series-frames.ts';

interface Period {
  /** Exclusive. */
  readonly afterAtMs: number;
  /** Inclusive. */
  readonly untilAtMs: number;
}

/**
 * A span's frames in a period, oldest first. Steps that are not stored yet are computed from the finer span, and the
 * last of them is cut off at the period's end.
 */
export async function* pastFrames(
  reader: HistoryReader,
  span: SeriesSpan,
  { afterAtMs, untilAtMs }: Period,
): AsyncGenerator<SeriesFrame> {
  const { stream, stepMs, finer } = SPANS[span];
  let lastAtMs = Math.max(0, afterAtMs);
  for await (const page of reader.pages(stream, { after: [Math.floor(lastAtMs), 0] })) {
    for (const entry of page) {
      const frame = entry.atMs > lastAtMs && entry.atMs <= untilAtMs ? parseFrame(entry) : undefined;
      if (frame === undefined) continue;
      lastAtMs = frame.atMs;
      yield frame;
    }
  }
  if (finer === undefined || lastAtMs >= untilAtMs) return;
  const rest = pastFrames(reader, finer, { afterAtMs: lastAtMs - (lastAtMs % stepMs), untilAtMs });
  for await (const frame of inSteps(rest, stepMs)) yield { ...frame, atMs: Math.min(frame.atMs, untilAtMs) };
}
