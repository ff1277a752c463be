import type { Readable, Writable } from 'node:stream';
import type { Answer, Call, ExchangeRequest, ExchangeResponse } from '@skep/contracts';
import { RpcError, type UnaryCallOptions } from '@skep/ports';
import { takeUpTo } from './bounded-batch.ts';
import { forwardedCallerOf } from './caller.ts';
import { decode, encode } from './codec.ts';
import type { Method } from './contract.ts';
import { CALLS_OUTSTANDING_MAX, EXCHANGE_BYTES_MAX } from './limits.ts';
import { MessageReader, MessageWriter } from './message-stream.ts';
import { codeOfStatus, fromReportedFailure } from './rpc-error.ts';

/** Carries encoded messages both ways. It reports a failure by `emit('error')`, as grpc-js does. */
type PipeStream = Readable & Writable & { cancel(): void };

interface PipeTarget {
  /** The peer's name in error messages. */
  readonly address: string;
  open(): PipeStream;
  /** The failure of the calls that still wait when the peer ends the stream. */
  ended(): RpcError;
}

/** A larger request goes on its own, so that it does not block what comes behind it. */
export const PIPED_REQUEST_BYTES_MAX = EXCHANGE_BYTES_MAX;

/**
 * Sends calls with one request and one answer over one stream (calls.proto), opened when the first call is made and
 * again when it was lost. What is called in one turn of the event loop leaves in one message.
 */
export class CallPipe {
  private readonly target: PipeTarget;
  private exchange: Exchange | undefined;

  constructor(target: PipeTarget) {
    this.target = target;
  }

  /** Resolves with the encoded answer. Rejects with RpcError. */
  call(method: Method, request: Uint8Array, options: UnaryCallOptions): Promise<Buffer> {
    this.exchange ??= new Exchange(this.target, (exchange) => {
      if (this.exchange === exchange) this.exchange = undefined;
    });
    return this.exchange.call(method, request, options);
  }

  /** Lets the calls that run come to their end. Later calls go over a new stream. */
  release(): void {
    this.exchange?.end();
    this.exchange = undefined;
  }
}

interface Waiting {
  readonly resolve: (response: Buffer) => void;
  readonly reject: (reason: RpcError) => void;
}

class Exchange {
  private readonly target: PipeTarget;
  private readonly stream: PipeStream;
  private readonly output: MessageWriter<ExchangeRequest>;
  private readonly onEnd: (exchange: Exchange) => void;
  private readonly waiting = new Map<number, Waiting>();
  private calls: Call[] = [];
  private cancelled: number[] = [];
  private lastId = 0;
  private flushing = false;
  private ending = false;

  constructor(target: PipeTarget, onEnd: (exchange: Exchange) => void) {
    this.target = target;
    this.onEnd = onEnd;
    this.stream = target.open();
    this.output = new MessageWriter(this.stream, (message) => encode('ExchangeRequest', message));
    const convert = (bytes: Buffer) => decode('ExchangeResponse', bytes);
    const answers = new MessageReader<ExchangeResponse>(this.stream, convert, () => this.stream.cancel());
    this.stream.on('error', (error) => this.finish(fromReportedFailure(error, target.address)));
    void this.read(answers);
  }

  call(method: Method, request: Uint8Array, options: UnaryCallOptions): Promise<Buffer> {
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    if (this.waiting.size >= CALLS_OUTSTANDING_MAX) {
      const limit = `${CALLS_OUTSTANDING_MAX} calls to ${this.target.address} are already pending`;
      reject(new RpcError('resource-exhausted', `${limit}. Try again later.`));
      return promise;
    }
    const { deadlineMs, signal, forward } = options;
    const id = (this.lastId += 1);
    const forwarded = forward === undefined ? {} : { forwardedCaller: forwardedCallerOf(forward) };
    const giveUp = (reason: RpcError): void => {
      this.settle(id)?.reject(reason);
      const unsent = this.calls.findIndex((call) => call.id === id);
      if (unsent >= 0) this.calls.splice(unsent, 1);
      else this.cancelled.push(id);
      this.scheduleFlush();
    };
    const late = `${this.target.address} did not answer before the deadline.`;
    const timer = setTimeout(() => giveUp(new RpcError('deadline-exceeded', late, { isUnanswered: true })), deadlineMs);
    const onAbort = (): void => giveUp(new RpcError('cancelled', 'The call was cancelled.'));
    signal?.addEventListener('abort', onAbort, { once: true });
    const release = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
    };
    this.waiting.set(id, {
      resolve(response) {
        release();
        resolve(response);
      },
      reject(reason) {
        release();
        reject(reason);
      },
    });
    this.calls.push({ id, path: method.definition.path, request, deadlineMs: Math.ceil(deadlineMs), ...forwarded });
    this.scheduleFlush();
    return promise;
  }

  end(): void {
    this.ending = true;
    this.scheduleFlush();
  }

  private settle(id: number): Waiting | undefined {
    const waiting = this.waiting.get(id);
    this.waiting.delete(id);
    return waiting;
  }

  private scheduleFlush(): void {
    if (this.flushing) return;
    this.flushing = true;
    process.nextTick(() => void this.flush());
  }

  private async flush(): Promise<void> {
    try {
      while (this.calls.length > 0 || this.cancelled.length > 0) {
        const calls = takeUpTo(this.calls, EXCHANGE_BYTES_MAX, ({ request }) => request.length);
        await this.output.write({ calls, cancelled: this.cancelled.splice(0) });
      }
      if (this.ending) this.stream.end();
    } catch {
      // The stream is over: `finish` has told, or is about to tell, whoever waits.
    }
    this.flushing = false;
  }

  private async read(responses: AsyncIterable<ExchangeResponse>): Promise<void> {
    try {
      for await (const { answers } of responses) for (const answer of answers) this.take(answer);
      this.finish(this.target.ended());
    } catch (error) {
      this.finish(error instanceof RpcError ? error : new RpcError('internal', 'The response stream failed.'));
      this.stream.cancel();
    }
  }

  private take({ id, response, failure }: Answer): void {
    // The server also answers calls that were cancelled, for which nobody waits.
    const waiting = this.settle(id);
    if (failure === undefined) {
      waiting?.resolve(Buffer.from(response.buffer, response.byteOffset, response.byteLength));
      return;
    }
    const { code, message, notLeader = false, unanswered = false, usageError = false } = failure;
    const flags = { notLeader, isUnanswered: unanswered, isUsageError: usageError };
    waiting?.reject(new RpcError(codeOfStatus(code), message, flags));
  }

  private finish(reason: RpcError): void {
    this.onEnd(this);
    this.output.fail(reason);
    for (const id of [...this.waiting.keys()]) this.settle(id)?.reject(reason);
  }
}
