import { connect } from 'node:net';
import { mustExist } from '@skep/base';
import { type DuplexStream, type RpcClient, RpcError, type UnaryCallOptions } from '@skep/ports';
import { CallPipe, PIPED_REQUEST_BYTES_MAX } from './call-pipe.ts';
import type { RpcChannel } from './channel.ts';
import { decodeResponse, encode } from './codec.ts';
import { type Method, methodsOf } from './contract.ts';
import { MessageSocket } from './message-socket.ts';
import { refuseAborted } from './rpc-error.ts';
import { callsSocketBeside } from './unix-socket.ts';

export { callsSocketBeside };

type Calls = Readonly<Record<string, (...args: unknown[]) => unknown>>;
/** What a call with a stream of requests returns. Only a duplex one has `responses`. */
type SendingCall = Omit<DuplexStream<unknown, unknown>, 'end'> & { end(): unknown };

/**
 * A channel to a process on this machine, for a short-lived program. Loading grpc-js and HTTP/2 takes longer than most
 * commands, so calls with one answer go to the process's calls socket. Streams and large requests load gRPC.
 */
export class LocalChannel {
  private readonly address: string;
  private readonly pipe: CallPipe;
  private grpc: Promise<RpcChannel> | undefined;
  private isClosed = false;

  /** `socketPath` is that of the gRPC socket. */
  constructor(socketPath: string) {
    const address = (this.address = `unix://${socketPath}`);
    const open = (): MessageSocket => {
      const socket = connect(callsSocketBeside(socketPath));
      const stream = new MessageSocket(socket);
      socket.on('error', ({ syscall, code }: NodeJS.ErrnoException) => {
        if (syscall !== 'connect') return;
        const message = `Cannot reach ${address}: connect ${code}.`;
        stream.emit('error', new RpcError('unavailable', message, { isUnanswered: true }));
      });
      return stream;
    };
    const lost = { isUnanswered: true, isInterrupted: true };
    const ended = (): RpcError => new RpcError('unavailable', `The connection to ${address} was lost.`, lost);
    this.pipe = new CallPipe({ address, open, ended });
  }

  /** As RpcChannel.client. */
  client<Methods>(service: string): RpcClient<Methods> {
    const calls = methodsOf(service).map((method) => [method.name, this.buildCall(service, method)]);
    return Object.fromEntries(calls) as RpcClient<Methods>;
  }

  close(): void {
    this.isClosed = true;
    this.pipe.release();
    void this.grpc?.then((channel) => channel.close());
  }

  private buildCall(service: string, method: Method): unknown {
    const overGrpc = async <T>(...args: unknown[]): Promise<T> => {
      this.mustBeOpen();
      const options = { address: this.address, keepConnected: false };
      this.grpc ??= import('./channel.ts').then(({ RpcChannel }) => new RpcChannel(options));
      const calls: Calls = (await this.grpc).client(service);
      return mustExist(calls[method.name], method.name)(...args) as T;
    };
    if (method.shape.requestStream) return (options: unknown) => laterSendingCall(overGrpc(options));
    if (method.shape.responseStream) return (...args: unknown[]) => laterStream(overGrpc(...args));
    return async (request: unknown, options: UnaryCallOptions) => {
      this.mustBeOpen();
      refuseAborted(options.signal);
      const bytes = encode(method.shape.request, request);
      if (bytes.length > PIPED_REQUEST_BYTES_MAX) return overGrpc(request, options);
      return decodeResponse(method, await this.pipe.call(method, bytes, options));
    };
  }

  private mustBeOpen(): void {
    if (this.isClosed) throw new RpcError('cancelled', `The channel to ${this.address} is closed.`);
  }
}

/** The responses of a call that is about to start. If it cannot, reading fails. */
function laterStream(call: Promise<AsyncIterable<unknown>>): AsyncIterableIterator<unknown> {
  const responses = handled(call.then((started) => started[Symbol.asyncIterator]()));
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: async () => (await responses).next(),
    return: async () => (await (await responses).return?.()) ?? { done: true, value: undefined },
  };
}

function laterSendingCall(call: Promise<SendingCall>): SendingCall {
  return {
    write: async (message) => (await call).write(message),
    end: () => handled(call.then((started) => started.end())),
    cancel: () => void handled(call.then((started) => started.cancel())),
    responses: laterStream(call.then(({ responses }) => responses)),
  };
}

/** Marks a rejection as handled, so that the caller need not await the promise. */
function handled<T>(result: Promise<T>): Promise<T> {
  result.catch(() => undefined);
  return result;
}
