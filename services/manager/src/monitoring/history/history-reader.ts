import { nextTurn } from '@skep/adapter-system';
import {
  type Archive,
  type ArchivedTask,
  type ArchivedTaskQuery,
  type ArchiveEntry,
  type ArchivePosition,
  type ArchiveRange,
  type ArchiveStream,
  comparePositions,
  isFullRead,
  timeoutSignal,
} from '@skep/ports';
import { EVENTS, PAGE_LIMITS } from './entry-codecs.ts';
import { parseEvents, type PastEvent } from './event-entries.ts';
import { mergePages } from './merge-sorted-pages.ts';

/** An archive that takes longer for one read counts as unavailable. */
const READ_DEADLINE_MS = 3_000;

type Source = Pick<Archive, 'read' | 'findTasks'>;
type SourceName = 'embedded' | 'external';
type Question<T> = (source: Source, signal: AbortSignal) => Promise<readonly T[]>;
type WholeRange = Pick<ArchiveRange, 'after' | 'before' | 'newestFirst'>;

export interface HistorySources {
  readonly embedded: Source;
  readonly external: Source | undefined;
  /** Later commits have not reached the embedded archive yet. Undefined while that is unknown. */
  readonly recordedVersion?: number | undefined;
}

/** Reads both archives as one, for one request. An archive that fails is left out from then on, with a warning. */
export class HistoryReader {
  readonly recordedVersion: number | undefined;
  /** The external one first: where both have an entry, its entry counts. */
  private readonly sources = new Map<SourceName, Source>();
  private readonly signal: AbortSignal;
  private readonly warnings: string[] = [];

  constructor({ embedded, external, recordedVersion }: HistorySources, signal: AbortSignal) {
    this.recordedVersion = recordedVersion;
    if (external !== undefined) this.sources.set('external', external);
    this.sources.set('embedded', embedded);
    this.signal = signal;
  }

  /** What has gone wrong since the last call; empty if nothing has. */
  takeWarning(): string {
    return this.warnings.splice(0).join('; ');
  }

  async read(stream: ArchiveStream, range: ArchiveRange): Promise<readonly ArchiveEntry[]> {
    const entries = await this.askAll((source, signal) => source.read(stream, range, signal));
    const direction = range.newestFirst === true ? -1 : 1;
    entries.sort((one, other) => direction * comparePositions(one.position, other.position));
    return entries
      .filter(({ position }, at) => comparePositions(position, entries[at - 1]?.position ?? [0, 0]) !== 0)
      .slice(0, range.limit);
  }

  /** The whole range, in pages that are never empty, and small enough to parse at once. */
  pages(stream: ArchiveStream, range: WholeRange): AsyncGenerator<readonly ArchiveEntry[]> {
    const sources = [...this.sources.keys()].map((name) => this.pagesOf(name, stream, range));
    return mergePages(sources, range.newestFirst === true);
  }

  /** The same for events. Each manager divides them into other entries, so they are merged after parsing. */
  events(range: WholeRange & { readonly before: ArchivePosition }): AsyncGenerator<readonly PastEvent[]> {
    const sources = [...this.sources.keys()].map((name) => this.eventsOf(name, range));
    return mergePages(sources, range.newestFirst === true);
  }

  async findTasks(query: ArchivedTaskQuery): Promise<readonly ArchivedTask[]> {
    const tasks = await this.askAll((source, signal) => source.findTasks(query, signal));
    return [...new Map(tasks.map((task) => [task.taskId, task])).values()];
  }

  private async *pagesOf(
    name: SourceName,
    stream: ArchiveStream,
    whole: WholeRange,
  ): AsyncGenerator<readonly ArchiveEntry[], void> {
    for (let range = { ...whole, ...PAGE_LIMITS }; ; ) {
      const page = await this.ask(name, (source, signal) => source.read(stream, range, signal));
      const last = page.at(-1);
      if (last === undefined) return;
      yield page;
      if (!isFullRead(page, range)) return;
      range = { ...range, [whole.newestFirst === true ? 'before' : 'after']: last.position };
      await nextTurn();
    }
  }

  private async *eventsOf(
    name: SourceName,
    range: WholeRange & { readonly before: ArchivePosition },
  ): AsyncGenerator<readonly PastEvent[], void> {
    let { after = [0, 0], before } = range;
    // An entry has the position of its last event, so the first one beyond the range can start inside it.
    const [edge] = await this.ask(name, (source, signal) =>
      source.read(EVENTS, { after: previousOf(before), limit: 1 }, signal),
    );
    const entries = { ...range, before: edge === undefined ? undefined : nextOf(edge.position) };
    for await (const page of this.pagesOf(name, EVENTS, entries)) {
      const events: PastEvent[] = [];
      for (const parsed of page.map(parseEvents)) {
        for (const event of range.newestFirst === true ? parsed.toReversed() : parsed) {
          // The range shrinks, because a block that was written after a restart or a failure can repeat events.
          if (comparePositions(event.position, after) <= 0 || comparePositions(event.position, before) >= 0) continue;
          if (range.newestFirst === true) before = event.position;
          else after = event.position;
          events.push(event);
        }
      }
      if (events.length > 0) yield events;
    }
  }

  private async askAll<T>(question: Question<T>): Promise<T[]> {
    return (await Promise.all([...this.sources.keys()].map((name) => this.ask(name, question)))).flat();
  }

  private async ask<T>(name: SourceName, question: Question<T>): Promise<readonly T[]> {
    const source = this.sources.get(name);
    if (source === undefined) return [];
    // The embedded archive may be busy loading its index, and there is nothing to fall back to.
    const deadline = name === 'external' ? [timeoutSignal(READ_DEADLINE_MS)] : [];
    try {
      return await question(source, AbortSignal.any([this.signal, ...deadline]));
    } catch {
      this.signal.throwIfAborted();
      this.sources.delete(name);
      this.warnings.push(`the ${name} archive is unavailable, so some history may be missing`);
      return [];
    }
  }
}

function previousOf([major, minor]: ArchivePosition): ArchivePosition {
  return minor === 0 ? [major - 1, Number.MAX_SAFE_INTEGER] : [major, minor - 1];
}

function nextOf([major, minor]: ArchivePosition): ArchivePosition {
  return minor === Number.MAX_SAFE_INTEGER ? [major + 1, 0] : [major, minor + 1];
}
