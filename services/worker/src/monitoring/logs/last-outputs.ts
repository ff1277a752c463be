import { Permits } from '@skep/adapter-system';
import type { OutputLine } from '@skep/contracts';
import { type ContainerEngine, EngineError, type Logger, timeoutSignal } from '@skep/ports';
import { lineBytes, LinePositions } from './output-lines.ts';

const LAST_LINES_MAX = 1_000;
const LAST_BYTES_MAX = 128 * 1024;
/** The limit on output that is queued for the leader. Beyond it, the oldest is dropped. */
const QUEUED_BYTES_MAX = 16 * 1024 * 1024;
/** A container's removal waits this long at most for the engine to return its output. */
const CAPTURE_DEADLINE_MS = 5_000;
const CAPTURES_MAX = 8;

export interface OutputObserver {
  /** Called when a task's last output is lost and will not reach the archive. */
  observeOutputDrop(): void;
}

export interface LastOutputsDependencies {
  readonly engine: Pick<ContainerEngine, 'logs'>;
  readonly logger: Logger;
  readonly observer: OutputObserver;
}

/** Reads the last output of ended tasks, and holds it in memory until the leader has it. */
export class LastOutputs {
  private readonly dependencies: LastOutputsDependencies;
  private readonly onQueued: () => void;
  private readonly permits = new Permits(CAPTURES_MAX);
  private readonly queue = new Map<string, { readonly lines: readonly OutputLine[]; readonly bytes: number }>();
  private queuedBytes = 0;

  constructor(dependencies: LastOutputsDependencies, onQueued: () => void) {
    this.dependencies = dependencies;
    this.onQueued = onQueued;
  }

  /** Reads and queues a container's last lines. Never rejects. Returns false if a retry might succeed. */
  async capture(taskId: string, containerId: string): Promise<boolean> {
    const signal = timeoutSignal(CAPTURE_DEADLINE_MS);
    try {
      const output = await this.permits.hold(signal, () => this.read(containerId, signal));
      if (output.lines.length > 0) this.enqueue(taskId, output);
      return true;
    } catch (error) {
      this.dependencies.logger.debug('last-output-not-read', { taskId, error: String(error) });
      // A log driver such as "none" has nothing to read.
      return !signal.aborted && error instanceof EngineError && error.retry !== 'temporary';
    }
  }

  /** The queued outputs, oldest first. */
  *waiting(): Generator<readonly [taskId: string, lines: readonly OutputLine[]]> {
    for (const [taskId, { lines }] of this.queue) yield [taskId, lines];
  }

  remove(taskId: string): void {
    this.queuedBytes -= this.queue.get(taskId)?.bytes ?? 0;
    this.queue.delete(taskId);
  }

  private async read(containerId: string, signal: AbortSignal): Promise<{ lines: OutputLine[]; bytes: number }> {
    const positions = new LinePositions();
    const lines: OutputLine[] = [];
    let bytes = 0;
    const options = { follow: false, tail: LAST_LINES_MAX, details: true };
    for await (const piece of this.dependencies.engine.logs(containerId, options, signal)) {
      // Copy the data, or the line would retain the whole buffer that it was read into.
      const line = positions.next({ ...piece, data: Uint8Array.from(piece.data) });
      lines.push(line);
      bytes += lineBytes(line);
      while (bytes > LAST_BYTES_MAX) bytes -= lineBytes(lines.shift() ?? line);
    }
    signal.throwIfAborted();
    return { lines, bytes };
  }

  private enqueue(taskId: string, output: { readonly lines: readonly OutputLine[]; readonly bytes: number }): void {
    this.remove(taskId);
    this.queue.set(taskId, output);
    this.queuedBytes += output.bytes;
    for (const oldest of this.queue.keys()) {
      if (this.queuedBytes <= QUEUED_BYTES_MAX) break;
      this.remove(oldest);
      this.dependencies.observer.observeOutputDrop();
    }
    this.onQueued();
  }
}
