import type { Readable, Writable } from 'node:stream';
import { RpcError, type StreamOutput } from '@skep/ports';

/**
 * The receiving half of a stream, to be iterated once. Messages are taken from the stream only when they are asked for,
 * so a slow consumer closes the HTTP/2 window and thereby stalls the sender. A few (Node's object high-water mark)
 * are read ahead.
 *
 * grpc-js reports failure by `emit('error')` without destroying the stream, which Node's own iterator forgets when it
 * is created later; hence this one, which listens from the start.
 */
export class MessageReader<T> implements AsyncIterableIterator<T> {
  private readonly stream: Readable;
  private readonly convert: (wire: never) => unknown;
  private readonly onAbandoned: () => void;
  private outcome: 'running' | 'ended' | RpcError = 'running';
  private wake: (() => void) | undefined;

  /** `onAbandoned` is called when the consumer leaves the loop before the end. */
  constructor(stream: Readable, convert: (wire: never) => unknown, onAbandoned: () => void) {
    this.stream = stream;
    this.convert = convert;
    this.onAbandoned = onAbandoned;
    stream.on('readable', () => this.wakeUp());
    stream.on('end', () => this.finish('ended'));
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Ends the iteration, once what has arrived already is consumed. The first outcome counts. */
  finish(outcome: 'ended' | RpcError): void {
    if (this.outcome === 'running') this.outcome = outcome;
    this.wakeUp();
  }

  async next(): Promise<IteratorResult<T, undefined>> {
    for (;;) {
      const message: unknown = this.stream.destroyed ? null : this.stream.read();
      if (message !== null) return { done: false, value: this.convert(message as never) as T };
      if (this.outcome === 'ended') return { done: true, value: undefined };
      if (this.outcome !== 'running') throw this.outcome;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }

  async return(): Promise<IteratorResult<T, undefined>> {
    if (this.outcome === 'running') this.onAbandoned();
    return { done: true, value: undefined };
  }

  private wakeUp(): void {
    const wake = this.wake;
    this.wake = undefined;
    wake?.();
  }
}

/** The sending half of a stream: what is written waits in Node's buffer (16 messages) and then in the caller. */
export class MessageWriter<T> implements StreamOutput<T> {
  private readonly stream: Writable;
  private readonly convert: (message: T) => Uint8Array;
  private readonly sizeBytesMax: number;
  private failure: RpcError | undefined;
  private waiting: { resolve: () => void; reject: (reason: RpcError) => void }[] = [];

  constructor(stream: Writable, convert: (message: T) => Uint8Array, sizeBytesMax = Number.POSITIVE_INFINITY) {
    this.stream = stream;
    this.convert = convert;
    this.sizeBytesMax = sizeBytesMax;
    stream.on('drain', () => {
      const waiting = this.waiting;
      this.waiting = [];
      for (const { resolve } of waiting) resolve();
    });
  }

  async write(message: T): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    if (this.stream.writableEnded)
      throw new RpcError('cancelled', 'The stream has been ended: nothing more can be sent.');
    const bytes = this.convert(message);
    // grpc-js would end the stream for it.
    if (bytes.length > this.sizeBytesMax) {
      const size = `The message is ${bytes.length} bytes long`;
      throw new RpcError('resource-exhausted', `${size}; the limit is ${this.sizeBytesMax}.`);
    }
    if (this.stream.write(bytes)) return;
    await new Promise<void>((resolve, reject) => {
      this.waiting.push({ resolve, reject });
    });
  }

  /** Says that the stream is over: waiting and later writes reject. */
  fail(reason: RpcError): void {
    this.failure ??= reason;
    const waiting = this.waiting;
    this.waiting = [];
    for (const { reject } of waiting) reject(reason);
  }
}
