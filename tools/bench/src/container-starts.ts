import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';

/** Counts the `start` events of several engines, so that a start is timed without polling them. */
export class ContainerStarts {
  readonly #streams: readonly IncomingMessage[];
  readonly #events = new EventTarget();
  #count = 0;

  private constructor(streams: readonly IncomingMessage[]) {
    this.#streams = streams;
    for (const input of streams) {
      createInterface({ input }).on('line', () => {
        this.#count += 1;
        this.#events.dispatchEvent(new Event('start'));
      });
    }
  }

  /** Only containers with all of the `labels` count. */
  static async watch(socketPaths: readonly string[], labels: readonly string[] = []): Promise<ContainerStarts> {
    const filters = encodeURIComponent(JSON.stringify({ type: ['container'], event: ['start'], label: labels }));
    const open = (socketPath: string): Promise<IncomingMessage> =>
      new Promise((resolve, reject) => {
        request({ socketPath, path: `/events?filters=${filters}`, agent: false }, resolve)
          .on('error', reject)
          .end();
      });
    return new ContainerStarts(await Promise.all(socketPaths.map(open)));
  }

  /** Resolves with `performance.now()` once `count` more containers have started. */
  async next(count: number, signal: AbortSignal): Promise<number> {
    const goal = this.#count + count;
    while (this.#count < goal) await once(this.#events, 'start', { signal });
    return performance.now();
  }

  close(): void {
    for (const stream of this.#streams) stream.destroy();
  }
}
