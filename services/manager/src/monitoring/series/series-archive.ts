import type { OutputCopiesMethods, SeriesSpan } from '@skep/contracts';
import { type ArchiveBatch, type ArchiveEntry, type RpcClient, type RpcHandlers, timeoutSignal } from '@skep/ports';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { APPEND_DEADLINE_MS, type ArchiveFeedsDependencies } from '../history/archive-feeds.ts';
import { encodeJson, PAGE_LIMITS } from '../history/entry-codecs.ts';
import { HistoryReader } from '../history/history-reader.ts';
import { pastFrames } from './past-frames.ts';
import { type SeriesFrame, SPANS } from './series-frames.ts';

/** A manager counts as catching up for this long after it has copied an entry that it lacked. */
const CATCHING_UP_MS = 5_000;

type Dependencies = Pick<ArchiveFeedsDependencies, 'embedded' | 'archives' | 'clock' | 'logger'>;
type Peer = Pick<RpcClient<OutputCopiesMethods>, 'watchSeriesEntries'>;

/**
 * Writes the series of traffic and usage. The leader records each frame, and the other managers copy it at once.
 * Coarser steps are computed from the archive, so a leader that is killed loses only the frame that it was measuring.
 */
export class SeriesArchive {
  private readonly parts: Dependencies;
  private readonly watchers = new Set<DirtyKeys>();
  private copiedAtMs = Number.NEGATIVE_INFINITY;
  private isFailing = false;

  constructor(parts: Dependencies) {
    this.parts = parts;
  }

  /** Stores a frame, and the coarser steps that have ended before it. Never rejects: a failure leaves a gap. */
  async record(frame: SeriesFrame, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.parts;
    // A stream only grows at its end, so a new frame would shut out the older ones that are still being copied.
    if (clock.monotonicMs() < this.copiedAtMs + CATCHING_UP_MS) return;
    try {
      await this.appendFrame('hour', frame, signal);
      await this.closeSteps('day', frame.atMs, signal);
      await this.closeSteps('week', frame.atMs, signal);
      this.isFailing = false;
    } catch (error) {
      if (!this.isFailing && !signal.aborted) logger.warn('series-not-archived', { error });
      this.isFailing = true;
    }
  }

  lastHour(signal: AbortSignal): AsyncIterable<SeriesFrame> {
    const untilAtMs = this.parts.clock.wallTimeMs();
    return pastFrames(this.reader(signal), 'hour', { afterAtMs: untilAtMs - SPANS.hour.lengthMs, untilAtMs });
  }

  /** Serves `copyFrom` of another manager. */
  readonly watchEntries: RpcHandlers<OutputCopiesMethods>['watchSeriesEntries'] = async (request, { signal }, out) => {
    const { stream } = SPANS[request.span];
    const stored = new DirtyKeys();
    this.watchers.add(stored);
    try {
      for (let position = request.afterPosition; !signal.aborted; ) {
        stored.take();
        const page = await this.parts.embedded.read(stream, { after: [position, 0], ...PAGE_LIMITS }, signal);
        for (const entry of page) {
          [position] = entry.position;
          await out.write({ ...entry, position });
        }
        if (page.length === 0) await stored.wait(undefined, signal);
      }
    } finally {
      this.watchers.delete(stored);
    }
  };

  /** Copies another manager's newer entries until a call fails. */
  async copyFrom(peer: Peer, signal: AbortSignal): Promise<void> {
    await Promise.all((Object.keys(SPANS) as SeriesSpan[]).map((span) => this.copySpan(peer, span, signal)));
  }

  private async copySpan(peer: Peer, span: SeriesSpan, signal: AbortSignal): Promise<void> {
    const afterPosition = await this.newestPosition(span, signal);
    for await (const { position, atMs, data } of peer.watchSeriesEntries({ span, afterPosition }, { signal })) {
      if (position <= (await this.newestPosition(span, signal))) continue;
      this.copiedAtMs = this.parts.clock.monotonicMs();
      await this.append({ stream: SPANS[span].stream, entries: [{ position: [position, 0], atMs, data }] }, signal);
    }
  }

  private async closeSteps(span: SeriesSpan, nowMs: number, signal: AbortSignal): Promise<void> {
    const { stepMs } = SPANS[span];
    const untilAtMs = nowMs - (nowMs % stepMs);
    const { atMs = 0 } = (await this.newest(span, signal)) ?? {};
    if (atMs === untilAtMs) return;
    // A step from a clock that was ahead must not hold up the others until its time has come.
    const afterAtMs = atMs > untilAtMs ? untilAtMs - stepMs : atMs;
    for await (const frame of pastFrames(this.reader(signal), span, { afterAtMs, untilAtMs })) {
      await this.appendFrame(span, frame, signal);
    }
  }

  private async appendFrame(span: SeriesSpan, { atMs, ...tables }: SeriesFrame, signal: AbortSignal): Promise<void> {
    const { archives, logger } = this.parts;
    // Positions must grow even if the clock goes back.
    const position = [Math.max(Math.ceil(atMs), (await this.newestPosition(span, signal)) + 1), 0] as const;
    const batch = { stream: SPANS[span].stream, entries: [{ position, atMs, data: encodeJson(tables) }] };
    await this.append(batch, signal);
    if (span !== 'week') return;
    // A failed append is not retried, because readers fill a gap in the external archive from the embedded one.
    await archives.external
      ?.append([batch], AbortSignal.any([signal, timeoutSignal(APPEND_DEADLINE_MS)]))
      .catch((error: unknown) => logger.debug('series-not-copied', { error }));
  }

  private async append(batch: ArchiveBatch, signal: AbortSignal): Promise<void> {
    await this.parts.embedded.append([batch], signal);
    for (const watcher of this.watchers) watcher.mark('');
  }

  private async newest(span: SeriesSpan, signal: AbortSignal): Promise<ArchiveEntry | undefined> {
    return (await this.parts.embedded.read(SPANS[span].stream, { newestFirst: true, limit: 1 }, signal))[0];
  }

  private async newestPosition(span: SeriesSpan, signal: AbortSignal): Promise<number> {
    return (await this.newest(span, signal))?.position[0] ?? 0;
  }

  private reader(signal: AbortSignal): HistoryReader {
    return new HistoryReader({ embedded: this.parts.embedded, external: undefined }, signal);
  }
}
