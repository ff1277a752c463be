import type { ServerDuplexStream } from '@grpc/grpc-js';
import type { Answer, Call, ExchangeRequest, ExchangeResponse } from '@skep/contracts';
import { type Authorise, type CallContext, type Caller, RpcError } from '@skep/ports';
import { takeUpTo } from './bounded-batch.ts';
import { resolveForwardedCaller } from './caller.ts';
import { decodeRequest, encode } from './codec.ts';
import type { Method } from './contract.ts';
import { CALLS_RUNNING_MAX, EXCHANGE_BYTES_MAX, MESSAGE_SIZE_BYTES_MAX } from './limits.ts';
import { MessageSocket } from './message-socket.ts';
import { MessageReader, MessageWriter } from './message-stream.ts';
import { statusNumber } from './rpc-error.ts';
import {
  type AnyHandler,
  type CallEnvironment,
  directCaller,
  failureOf,
  LOCAL_CALLER,
  reasonOf,
  remoteAddressOf,
  retiredRoot,
  type RunningCall,
} from './server-call.ts';

/** A unary method that can be called over a shared stream. */
export interface ExchangedMethod {
  readonly method: Method;
  readonly handler: AnyHandler;
  readonly authorise: Authorise;
}

type ExchangeStream = ServerDuplexStream<Buffer, Buffer> | MessageSocket;

/** Serves a stream with the messages of calls.proto's `Exchange`. `find` looks a method up by its path. */
export function serveExchange(
  stream: ExchangeStream,
  find: (path: string) => ExchangedMethod | undefined,
  environment: CallEnvironment,
): void {
  void new CallExchange(stream, find, environment).run();
}

/** Serves the calls of one stream. They are independent: a call that fails or is slow affects no other. */
class CallExchange {
  private readonly stream: ExchangeStream;
  private readonly find: (path: string) => ExchangedMethod | undefined;
  private readonly environment: CallEnvironment;
  private readonly caller: Caller;
  private readonly isRetired: (() => boolean) | undefined;
  private readonly remoteAddress: string;
  private readonly running = new Map<number, AbortController>();
  private readonly requests: MessageReader<ExchangeRequest>;
  private readonly output: MessageWriter<ExchangeResponse>;
  private answers: Answer[] = [];
  private flushing = false;
  /** Why no more calls are taken: the server stops. Those that run come to their end. */
  private stopping: RpcError | undefined;
  private wake: () => void = () => undefined;

  constructor(
    stream: ExchangeStream,
    find: (path: string) => ExchangedMethod | undefined,
    environment: CallEnvironment,
  ) {
    this.stream = stream;
    this.find = find;
    this.environment = environment;
    const isPlain = stream instanceof MessageSocket;
    ({ caller: this.caller, isRetired: this.isRetired } = isPlain ? LOCAL_CALLER : directCaller(stream, environment));
    this.remoteAddress = isPlain ? 'local' : remoteAddressOf(stream, environment);
    const convert = (bytes: Buffer) => decodeRequest('ExchangeRequest', bytes);
    this.requests = new MessageReader<ExchangeRequest>(stream, convert, () => undefined);
    this.output = new MessageWriter(stream, (message) => encode('ExchangeResponse', message));
  }

  /** Until the caller has ended its side and has all answers, is gone, or the server stops. Never rejects. */
  async run(): Promise<void> {
    const registered: RunningCall = { isStream: true, controller: new AbortController() };
    const { signal } = registered.controller;
    registered.checkRoot = () => {
      if (this.isRetired?.() === true) registered.controller.abort(retiredRoot());
    };
    this.environment.running.add(registered);
    signal.addEventListener('abort', () => {
      this.stopping = reasonOf(signal);
      this.endWhenIdle();
    });
    this.stream.on('cancelled', () => {
      const gone = new RpcError('cancelled', 'The caller cancelled the call or lost its connection.');
      this.requests.finish(gone);
      this.output.fail(gone);
      for (const controller of this.running.values()) controller.abort(gone);
    });
    let failure: RpcError | undefined;
    try {
      for await (const request of this.requests) await this.take(request);
    } catch (error) {
      failure = error instanceof RpcError ? error : new RpcError('internal', 'The request stream failed.');
    }
    await this.untilRunning(0);
    await this.flush();
    this.environment.running.delete(registered);
    if (this.stream.cancelled) return;
    if (failure === undefined) this.stream.end();
    else this.stream.emit('error', { code: statusNumber(failure.code), details: failure.message });
  }

  private async take({ calls, cancelled }: ExchangeRequest): Promise<void> {
    for (const id of cancelled)
      this.running.get(id)?.abort(new RpcError('cancelled', 'The caller cancelled the call.'));
    for (const call of calls) {
      // Backpressure: at the limit of running calls, nothing more is read from the caller's stream.
      if (this.running.size >= CALLS_RUNNING_MAX) await this.untilRunning(CALLS_RUNNING_MAX - 1);
      if (this.stopping === undefined) void this.serve(call);
      else this.reply(failed(call.id, this.stopping));
    }
  }

  private async serve(call: Call): Promise<void> {
    const controller = new AbortController();
    this.running.set(call.id, controller);
    const answer = await this.answer(call, controller.signal);
    this.running.delete(call.id);
    this.reply(answer);
    this.wake();
    this.endWhenIdle();
  }

  private endWhenIdle(): void {
    if (this.stopping !== undefined && this.running.size === 0) this.requests.finish('ended');
  }

  private reply(answer: Answer): void {
    this.answers.push(answer);
    // Flush on the next tick, so that other answers that are ready by then share the message.
    if (!this.flushing) {
      this.flushing = true;
      process.nextTick(() => void this.flush());
    }
  }

  private async answer(call: Call, signal: AbortSignal): Promise<Answer> {
    const exchanged = this.find(call.path);
    if (exchanged === undefined) {
      return failed(call.id, new RpcError('unimplemented', `The server does not implement ${call.path}.`));
    }
    const { method, handler, authorise } = exchanged;
    try {
      const context = this.contextOf(call, signal);
      const decision = authorise(context.caller, method.name, context);
      if (decision !== undefined) {
        await decision;
        if (signal.aborted) throw reasonOf(signal);
      }
      const response = encode(
        method.shape.response,
        await handler(decodeRequest(method.shape.request, call.request), context),
      );
      if (response.length <= MESSAGE_SIZE_BYTES_MAX / 2) return { id: call.id, response };
      const size = `The response to ${method.name} has ${response.length} bytes`;
      throw new RpcError(
        'resource-exhausted',
        `${size}; the limit on a shared stream is ${MESSAGE_SIZE_BYTES_MAX / 2}.`,
      );
    } catch (error) {
      return failed(call.id, failureOf(error, method, this.environment));
    }
  }

  private contextOf(call: Call, signal: AbortSignal): CallContext {
    const { caller, remoteAddress } = this;
    const resolved =
      call.forwardedCaller === undefined ? { caller } : resolveForwardedCaller(caller, call.forwardedCaller);
    return { ...resolved, deadlineAtMs: Date.now() + call.deadlineMs, signal, remoteAddress };
  }

  /** Writes the answers there are, in messages of bounded size. What comes meanwhile is written too. */
  private async flush(): Promise<void> {
    this.flushing = true;
    try {
      while (this.answers.length > 0) {
        const answers = takeUpTo(this.answers, EXCHANGE_BYTES_MAX, ({ response }) => response.length);
        await this.output.write({ answers });
      }
    } catch {
      // The caller has disconnected, so nobody waits for these answers.
      this.answers = [];
    }
    this.flushing = false;
  }

  private async untilRunning(count: number): Promise<void> {
    while (this.running.size > count) {
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }
}

function failed(id: number, { code, message, notLeader, isUnanswered, isUsageError }: RpcError): Answer {
  const failure = {
    code: statusNumber(code),
    message,
    ...(notLeader && { notLeader }),
    ...(isUnanswered && { unanswered: true }),
    ...(isUsageError && { usageError: true }),
  };
  return { id, response: new Uint8Array(0), failure };
}
