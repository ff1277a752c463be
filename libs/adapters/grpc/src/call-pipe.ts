import { type ClientDuplexStream, Metadata, type StatusObject, status as GrpcStatus } from '@grpc/grpc-js';
import type { Answer, Call, ExchangeRequest, ExchangeResponse } from '@skep/contracts';
import { mustExist } from '@skep/base';
import { RpcError, type UnaryCallOptions } from '@skep/ports';
import { takeUpTo } from './bounded-batch.ts';
import type { CallTarget } from './call-target.ts';
import { forwardedCallerOf } from './caller.ts';
import { decode, encode } from './codec.ts';
import { type Method, methodsOf } from './contract.ts';
import { CALLS_OUTSTANDING_MAX, EXCHANGE_BYTES_MAX } from './limits.ts';
import { MessageReader, MessageWriter } from './message-stream.ts';
import { fromReportedFailure, trailersOf } from './rpc-error.ts';

const EXCHANGE = mustExist(methodsOf('Calls')[0], 'method Exchange');

/** A larger request goes on its own, so that it does not block what comes behind it. */
export const PIPED_REQUEST_BYTES_MAX = EXCHANGE_BYTES_MAX;

/**
 * Sends calls with one request and one answer over one stream (calls.proto), opened when the first call is made and
 * again when it was lost. What is called in one turn of the event loop leaves in one message.
 */
export class CallPipe {
  private readonly target: CallTarget;
  private exchange: Exchange | undefined;

  constructor(target: CallTarget) {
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
  private readonly target: CallTarget;
  private readonly stream: ClientDuplexStream<Buffer, Buffer>;
  private readonly output: MessageWriter<ExchangeRequest>;
  private readonly onEnd: (exchange: Exchange) => void;
  private readonly waiting = new Map<number, Waiting>();
  private calls: Call[] = [];
  private cancelled: number[] = [];
  private lastId = 0;
  private flushing = false;
  private ending = false;

  constructor(target: CallTarget, onEnd: (exchange: Exchange) => void) {
    const { path, requestSerialize, responseDeserialize } = EXCHANGE.definition;
    this.target = target;
    this.onEnd = onEnd;
    const client = target.current();
    this.stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, new Metadata(), {});
    this.output = new MessageWriter(this.stream, (message) => encode('ExchangeRequest', message));
    const convert = (bytes: Buffer) => decode('ExchangeResponse', bytes);
    const answers = new MessageReader<ExchangeResponse>(this.stream, convert, () => this.stream.cancel());
    this.stream.on('error', (error) => this.finish(fromReportedFailure(error, target.address)));
    this.stream.on('status', ({ code }: StatusObject) => {
      if (code === GrpcStatus.OK) this.finish(undefined);
    });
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
    } catch (error) {
      this.finish(error instanceof RpcError ? error : new RpcError('internal', 'The response stream failed.'));
      this.stream.cancel();
    }
  }

  private take({ id, response, failure }: Answer): void {
    // One that was given up is answered all the same.
    const waiting = this.settle(id);
    if (failure === undefined) {
      waiting?.resolve(Buffer.from(response.buffer, response.byteOffset, response.byteLength));
      return;
    }
    const { code, message: details, notLeader = false, unanswered = false, usageError = false } = failure;
    const metadata = trailersOf({ notLeader, isUnanswered: unanswered, isUsageError: usageError });
    waiting?.reject(fromReportedFailure({ code, details, metadata }, this.target.address));
  }

  private finish(failure: RpcError | undefined): void {
    this.onEnd(this);
    const reason = failure ?? new RpcError('unavailable', `${this.target.address} has ended the stream of calls.`);
    this.output.fail(reason);
    for (const id of [...this.waiting.keys()]) this.settle(id)?.reject(reason);
  }
}
