import {
  type Archive,
  type ArchivedTask,
  type ArchivedTaskQuery,
  type ArchiveEntry,
  type ArchiveRange,
  type ArchiveStream,
  comparePositions,
} from '@skep/ports';
import { inPieces } from '../reconcile/time-slice.ts';
import { PIECE_BYTES } from './entry-codecs.ts';

/** An archive that takes longer for one read counts as unavailable. */
const READ_DEADLINE_MS = 3_000;
const PAGE_ENTRIES = 500;

type Source = Pick<Archive, 'read' | 'findTasks'>;

export interface HistorySources {
  readonly embedded: Source;
  readonly external: Source | undefined;
}

/** Reads both archives as one, for one request. An archive that fails is left out from then on, with a warning. */
export class HistoryReader {
  /** The external one first: where both have an entry, its entry counts. */
  private readonly sources = new Map<keyof HistorySources, Source>();
  private readonly signal: AbortSignal;
  private readonly warnings: string[] = [];

  constructor({ embedded, external }: HistorySources, signal: AbortSignal) {
    if (external !== undefined) this.sources.set('external', external);
    this.sources.set('embedded', embedded);
    this.signal = signal;
  }

  /** What has gone wrong since the last call; empty if nothing has. */
  takeWarning(): string {
    return this.warnings.splice(0).join('; ');
  }

  async read(stream: ArchiveStream, range: ArchiveRange): Promise<readonly ArchiveEntry[]> {
    const entries = await this.ask((source, signal) => source.read(stream, range, signal));
    const direction = range.newestFirst === true ? -1 : 1;
    entries.sort((one, other) => direction * comparePositions(one.position, other.position));
    return entries
      .filter(({ position }, at) => comparePositions(position, entries[at - 1]?.position ?? [0, 0]) !== 0)
      .slice(0, range.limit);
  }

  /** The whole range, in pages that are never empty, and small enough to parse at once. */
  async *pages(stream: ArchiveStream, whole: Omit<ArchiveRange, 'limit'>): AsyncGenerator<readonly ArchiveEntry[]> {
    for (let range = { ...whole, limit: PAGE_ENTRIES }; ; ) {
      const page = await this.read(stream, range);
      const last = page.at(-1);
      if (last === undefined) return;
      yield* inPieces(page, PIECE_BYTES, ({ data }) => data.length);
      if (page.length < PAGE_ENTRIES) return;
      range = { ...range, [whole.newestFirst === true ? 'before' : 'after']: last.position };
    }
  }

  async findTasks(query: ArchivedTaskQuery): Promise<readonly ArchivedTask[]> {
    const tasks = await this.ask((source, signal) => source.findTasks(query, signal));
    return [...new Map(tasks.map((task) => [task.taskId, task])).values()];
  }

  private async ask<T>(question: (source: Source, signal: AbortSignal) => Promise<readonly T[]>): Promise<T[]> {
    const answers = [...this.sources].map(async ([name, source]) => {
      // The embedded archive may be busy loading its index, and there is nothing to fall back to.
      const deadline = name === 'external' ? [AbortSignal.timeout(READ_DEADLINE_MS)] : [];
      try {
        return await question(source, AbortSignal.any([this.signal, ...deadline]));
      } catch {
        this.signal.throwIfAborted();
        this.sources.delete(name);
        this.warnings.push(`the ${name} archive is unavailable, so some history may be missing`);
        return [];
      }
    });
    return (await Promise.all(answers)).flat();
  }
}
