import type { LogLine, SubscribeLogsResponse } from '@skep/contracts';
import type { Clock, StreamOutput } from '@skep/ports';
import { NODE_ANSWER_MS_MAX } from './log-subscription.ts';

/** What one stream, and all streams together, may hold back. Beyond either, the older half is sent. */
export const HELD_BYTES_MAX = 32 * 1024 * 1024;
const ALL_HELD_BYTES_MAX = 96 * 1024 * 1024;
/** A stream may hold this much whatever the others do. It is also the size of a response. */
const RESPONSE_BYTES_MAX = 256 * 1024;
/** The size counted for each line besides its text. */
const LINE_OVERHEAD_BYTES = 256;
/** While following, a line waits this long for earlier lines of other tasks. */
export const REORDER_WINDOW_MS = 200;
/** Nodes do not say when they have sent the past. It counts as complete after this long without an old line. */
export const BACKLOG_QUIET_MS = 500;
const TICK_MS = 50;

/** The bytes that the log streams of one manager hold back. */
export interface HeldTotal {
  bytes: number;
}

interface HeldLine {
  readonly line: LogLine;
  /** Its timestamp, but not before that of the task's previous line, so that a task's own order stays. */
  readonly atMs: number;
  readonly arrivedMs: number;
}

/**
 * Sends the lines of several tasks in time order. A node sends its tasks' logs as they are read, so an earlier line can
 * come at any time: without `follow`, lines are held until the end, and with it for a short window.
 */
export class OrderedLogs implements StreamOutput<SubscribeLogsResponse> {
  private readonly out: StreamOutput<SubscribeLogsResponse>;
  private readonly clock: Clock;
  private readonly total: HeldTotal;
  private readonly follow: boolean;
  private readonly openedMs: number;
  private readonly openedAtMs: number;
  private readonly over = new AbortController();
  private held: HeldLine[] = [];
  private heldBytes = 0;
  /** By task ID, `atMs` of its last held line. */
  private latestAtMs = new Map<string, number>();
  private lastOldLineMs: number;
  private isTicking = false;
  /** The writes in progress, one after the other. Once one has failed, all later ones do. */
  private sending: Promise<void> = Promise.resolve();

  constructor(
    out: StreamOutput<SubscribeLogsResponse>,
    { clock, total, follow }: { readonly clock: Clock; readonly total: HeldTotal; readonly follow: boolean },
  ) {
    this.out = out;
    this.clock = clock;
    this.total = total;
    this.follow = follow;
    this.openedMs = clock.monotonicMs();
    this.openedAtMs = clock.wallTimeMs();
    this.lastOldLineMs = this.openedMs;
  }

  /** Resolves when the client has taken what was due, so a slow client still slows the nodes. */
  async write({ lines, warning }: SubscribeLogsResponse): Promise<void> {
    if (this.over.signal.aborted) return;
    for (const line of lines) this.hold(line);
    if (warning !== '') this.enqueue([{ lines: [], warning }], 0);
    const isCrowded = this.total.bytes > ALL_HELD_BYTES_MAX && this.heldBytes > RESPONSE_BYTES_MAX;
    if (this.heldBytes > HELD_BYTES_MAX || isCrowded) this.release((sorted) => Math.ceil(sorted.length / 2));
    if (this.follow && !this.isTicking) void this.tick();
    await this.sending;
  }

  /** Sends what is still held. */
  async finish(): Promise<void> {
    this.over.abort();
    this.release((sorted) => sorted.length);
    await this.sending;
  }

  private hold(line: LogLine): void {
    const arrivedMs = this.clock.monotonicMs();
    const atMs = Math.max(line.timestampMs, this.latestAtMs.get(line.taskId) ?? 0);
    this.latestAtMs.set(line.taskId, atMs);
    if (atMs < this.openedAtMs) this.lastOldLineMs = arrivedMs;
    this.held.push({ line, atMs, arrivedMs });
    this.heldBytes += bytesOf(line);
    this.total.bytes += bytesOf(line);
  }

  private async tick(): Promise<void> {
    this.isTicking = true;
    while (this.held.length > 0 && !this.over.signal.aborted) {
      await this.clock.sleep(TICK_MS, this.over.signal);
      const nowMs = this.clock.monotonicMs();
      // The limit is for a node whose clock is behind: all of its lines look old.
      if (nowMs < Math.min(this.lastOldLineMs + BACKLOG_QUIET_MS, this.openedMs + NODE_ANSWER_MS_MAX)) continue;
      this.release((sorted) => sorted.findLastIndex(({ arrivedMs }) => arrivedMs + REORDER_WINDOW_MS <= nowMs) + 1);
    }
    this.isTicking = false;
  }

  /** Sends the earliest lines, as many as `countOf` says. */
  private release(countOf: (sorted: readonly HeldLine[]) => number): void {
    this.held.sort((a, b) => a.atMs - b.atMs);
    const due = this.held.splice(0, countOf(this.held)).map(({ line }) => line);
    if (due.length === 0) return;
    this.latestAtMs = new Map(this.held.map(({ line, atMs }) => [line.taskId, atMs]));
    const bytes = due.reduce((sum, line) => sum + bytesOf(line), 0);
    this.heldBytes -= bytes;
    this.enqueue(toResponses(due), bytes);
  }

  private enqueue(responses: readonly SubscribeLogsResponse[], bytes: number): void {
    this.sending = this.sending
      .then(async () => {
        for (const response of responses) await this.out.write(response);
      })
      .finally(() => {
        this.total.bytes -= bytes;
      });
    // The next `write` or `finish` reports the failure.
    this.sending.catch(() => undefined);
  }
}

function toResponses(lines: readonly LogLine[]): readonly SubscribeLogsResponse[] {
  const batches: LogLine[][] = [];
  let bytes = RESPONSE_BYTES_MAX;
  for (const line of lines) {
    if (bytes >= RESPONSE_BYTES_MAX) {
      batches.push([]);
      bytes = 0;
    }
    batches.at(-1)?.push(line);
    bytes += bytesOf(line);
  }
  return batches.map((batch) => ({ lines: batch, warning: '' }));
}

function bytesOf({ data, details = '' }: LogLine): number {
  return data.length + details.length + LINE_OVERHEAD_BYTES;
}
