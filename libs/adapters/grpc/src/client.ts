import { type CallOptions, Metadata, type StatusObject, status as GrpcStatus } from '@grpc/grpc-js';
import { mustExist } from '@skep/base';
import {
  type DuplexStream,
  type RequestStream,
  RpcError,
  type StreamCallOptions,
  type UnaryCallOptions,
} from '@skep/ports';
import { CallPipe, PIPED_REQUEST_BYTES_MAX } from './call-pipe.ts';
import type { CallTarget } from './call-target.ts';
import { forwardingHeaders } from './caller.ts';
import { decodeResponse, encode } from './codec.ts';
import { type Method, methodsOf } from './contract.ts';
import { MessageReader, MessageWriter } from './message-stream.ts';
import { fromReportedFailure, refuseAborted } from './rpc-error.ts';

/** Builds a service's methods, which RpcChannel gives their types. Unary calls use the pipe if there is one. */
export function buildClient(serviceName: string, target: CallTarget, pipe: CallPipe | undefined): unknown {
  return Object.fromEntries(methodsOf(serviceName).map((method) => [method.name, buildCall(method, target, pipe)]));
}

/** A pipe whose streams are calls of calls.proto's `Exchange`. */
export function grpcPipe(target: CallTarget): CallPipe {
  const { path, requestSerialize, responseDeserialize } = mustExist(methodsOf('Calls')[0], 'Exchange').definition;
  return new CallPipe({
    address: target.address,
    open: () => target.current().makeBidiStreamRequest(path, requestSerialize, responseDeserialize, new Metadata(), {}),
    ended: () => new RpcError('unavailable', `${target.address} has ended the stream of calls.`),
  });
}

function buildCall(method: Method, target: CallTarget, pipe: CallPipe | undefined): unknown {
  if (!method.shape.requestStream && !method.shape.responseStream) {
    return (request: unknown, options: UnaryCallOptions) => callOne(method, target, pipe, request, options);
  }
  if (!method.shape.requestStream) {
    return (request: unknown, options: StreamCallOptions) => callForStream(method, target, request, options);
  }
  if (!method.shape.responseStream) return (options: StreamCallOptions) => callWithStream(method, target, options);
  return (options: StreamCallOptions) => callDuplex(method, target, options);
}

async function callOne(
  method: Method,
  target: CallTarget,
  pipe: CallPipe | undefined,
  request: unknown,
  options: UnaryCallOptions,
): Promise<unknown> {
  refuseAborted(options.signal);
  const bytes = encode(method.shape.request, request);
  const isPiped = pipe !== undefined && bytes.length <= PIPED_REQUEST_BYTES_MAX;
  return decodeResponse(
    method,
    await (isPiped ? pipe.call(method, bytes, options) : callAlone(method, target, bytes, options)),
  );
}

/** Makes a unary call on an HTTP/2 stream of its own, rather than through the pipe. */
function callAlone(method: Method, target: CallTarget, bytes: Buffer, options: UnaryCallOptions): Promise<Buffer> {
  const metadata = metadataOf(options);
  const callOptions: CallOptions = { deadline: Date.now() + options.deadlineMs };
  return new Promise((resolve, reject) => {
    const { path, requestSerialize, responseDeserialize } = method.definition;
    const call = target
      .current()
      .makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        bytes,
        metadata,
        callOptions,
        (error, response) => {
          unbind();
          if (error !== null || response === undefined) reject(fromReportedFailure(error, target.address));
          else resolve(response);
        },
      );
    const unbind = bindSignal(options.signal, () => call.cancel());
  });
}

function callForStream(
  method: Method,
  target: CallTarget,
  request: unknown,
  options: StreamCallOptions,
): AsyncIterable<unknown> {
  refuseAborted(options.signal);
  const bytes = encode(method.shape.request, request);
  const { path, requestSerialize, responseDeserialize } = method.definition;
  const call = target
    .current()
    .makeServerStreamRequest(path, requestSerialize, responseDeserialize, bytes, metadataOf(options), {});
  const unbind = bindSignal(options.signal, () => call.cancel());
  const reader = new MessageReader<unknown>(
    call,
    (bytes: Buffer) => decodeResponse(method, bytes),
    () => call.cancel(),
  );
  call.on('error', (error) => reader.finish(fromReportedFailure(error, target.address)));
  call.on('status', unbind);
  return reader;
}

function callWithStream(
  method: Method,
  target: CallTarget,
  options: StreamCallOptions,
): RequestStream<unknown, unknown> {
  refuseAborted(options.signal);
  const { path, requestSerialize, responseDeserialize } = method.definition;
  const answer = Promise.withResolvers<Buffer>();
  // Avoids an unhandled rejection. The caller learns of the failure from `end` or from `write`.
  answer.promise.catch(() => undefined);
  const call = target
    .current()
    .makeClientStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadataOf(options),
      {},
      (error, response) => {
        unbind();
        writer.fail(error === null ? endedByServer(target) : fromReportedFailure(error, target.address));
        if (error !== null || response === undefined) answer.reject(fromReportedFailure(error, target.address));
        else answer.resolve(response);
      },
    );
  call.on('error', () => undefined);
  const unbind = bindSignal(options.signal, () => call.cancel());
  const writer = new MessageWriter<unknown>(call, (message) => encode(method.shape.request, message));
  return {
    write: (message) => writer.write(message),
    async end() {
      call.end();
      return decodeResponse(method, await answer.promise);
    },
    cancel: () => call.cancel(),
  };
}

function callDuplex(method: Method, target: CallTarget, options: StreamCallOptions): DuplexStream<unknown, unknown> {
  refuseAborted(options.signal);
  const { path, requestSerialize, responseDeserialize } = method.definition;
  const call = target
    .current()
    .makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadataOf(options), {});
  const unbind = bindSignal(options.signal, () => call.cancel());
  const writer = new MessageWriter<unknown>(call, (message) => encode(method.shape.request, message));
  const responses = new MessageReader<unknown>(
    call,
    (bytes: Buffer) => decodeResponse(method, bytes),
    () => call.cancel(),
  );
  call.on('error', (error) => {
    const failure = fromReportedFailure(error, target.address);
    responses.finish(failure);
    writer.fail(failure);
  });
  call.on('status', (status: StatusObject) => {
    unbind();
    if (status.code === GrpcStatus.OK) writer.fail(endedByServer(target));
  });
  return {
    write: (message) => writer.write(message),
    end: () => void call.end(),
    responses,
    cancel: () => call.cancel(),
  };
}

function endedByServer(target: CallTarget): RpcError {
  return new RpcError('aborted', `${target.address} has ended the stream: nothing more can be sent.`);
}

function metadataOf(options: StreamCallOptions): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of options.forward ? forwardingHeaders(options.forward) : []) metadata.set(name, value);
  return metadata;
}

/** Cancels the call when the signal aborts. Returns a function that unbinds, so long-lived signals retain no calls. */
function bindSignal(signal: AbortSignal | undefined, cancel: () => void): () => void {
  if (signal === undefined) return () => undefined;
  signal.addEventListener('abort', cancel, { once: true });
  return () => signal.removeEventListener('abort', cancel);
}
