import type { SessionRequest, SessionResponse } from '@skep/contracts';
import type { DispatcherStream } from '../src/cluster/session/session-ports.ts';

/** The manager's end of one stream. */
export class ManagerEnd implements DispatcherStream {
  readonly address: string;
  readonly received: SessionRequest[] = [];
  readonly responses: AsyncIterable<SessionResponse>;
  private readonly queue: (SessionResponse | Error)[] = [];
  private wake: () => void = () => {};
  isCancelled = false;

  constructor(address: string) {
    this.address = address;
    this.responses = this.read();
  }

  async write(request: SessionRequest): Promise<void> {
    if (this.isCancelled) throw new Error('the stream is over');
    this.received.push(request);
  }

  cancel(): void {
    this.isCancelled = true;
    this.wake();
  }

  say(...responses: (SessionResponse | Error)[]): void {
    this.queue.push(...responses);
    this.wake();
  }

  kinds(): string[] {
    return this.received.map((request) => request.kind);
  }

  private async *read(): AsyncGenerator<SessionResponse> {
    while (!this.isCancelled) {
      const next = this.queue.shift();
      if (next instanceof Error) throw next;
      if (next !== undefined) yield next;
      else {
        await new Promise<void>((resolve) => {
          this.wake = resolve;
        });
      }
    }
  }
}
