import { randomBytes } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import {
  Metadata,
  type ServerDuplexStream,
  type ServerReadableStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  type UntypedHandleCall,
} from '@grpc/grpc-js';
import { type Authorise, type CallContext, type Caller, type Logger, RpcError, type StreamOutput } from '@skep/ports';
import { parseSubject, resolveCaller, userOfCertificate } from './caller.ts';
import { decode, decodeRequest, encode } from './codec.ts';
import type { Method } from './contract.ts';
import { ERROR_LENGTH_MAX } from './limits.ts';
import { MessageReader, MessageWriter } from './message-stream.ts';
import { FLAG_TRAILERS, statusNumber } from './rpc-error.ts';

/** What the calls of one listener have in common. */
export interface CallEnvironment {
  readonly logger: Logger;
  /** A unix socket: whoever may open it is trusted. */
  readonly local: boolean;
  /** The cluster that this server belongs to. Certificates of other clusters identify nobody. */
  readonly clusterId: () => string | undefined;
  /** Whether a certificate chains to a root that is trusted for nodes now. */
  readonly admitsNode: (certificate: PeerCertificate) => boolean;
  /** Turns an error that handlers throw into what the caller may see; undefined: it is an internal error. */
  readonly mapError: (error: unknown) => RpcError | undefined;
  readonly messageSizeBytesMax: number;
  /** The running calls, each with the controller that stops it. */
  readonly running: Set<RunningCall>;
}

/** A call that a stopping server tells to come to an end. */
export interface RunningCall {
  /** Streams end only when told; calls with one answer are left to finish. */
  readonly isStream: boolean;
  readonly controller: AbortController;
  /** Of a stream: whose it is, and how to end it if the caller has lost the right to it. */
  grant?: { readonly context: CallContext; readonly reauthorise: () => Promise<void> };
  /** Of a node's stream: ends it if the root of its certificate was retired. */
  checkRoot?: () => void;
}

/** What calls of all four shapes have in common. */
type AnyCall = Pick<ServerUnaryCall<Buffer, Buffer>, 'metadata' | 'getAuthContext' | 'getDeadline' | 'getPeer'> & {
  on(event: 'cancelled', listener: () => void): unknown;
};

type OutgoingCall = ServerWritableStream<Buffer, Buffer> | ServerDuplexStream<Buffer, Buffer>;

/** What the handler gets first: the request, or the stream of them. */
type Input = (context: CallContext) => unknown;

/** A handler of any shape. */
export type AnyHandler = (input: unknown, context: CallContext, output?: StreamOutput<unknown>) => Promise<unknown>;

/** An error as grpc-js wants it. */
class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly code: number;
  readonly details: string;
  readonly metadata = new Metadata();

  constructor(error: RpcError) {
    super(error.message);
    this.code = statusNumber(error.code);
    this.details = error.message;
    for (const [flag, name] of FLAG_TRAILERS) if (error[flag]) this.metadata.set(name, '1');
  }
}

/** Makes the function that grpc-js calls for a method from our handler. */
export function toGrpcHandler(
  method: Method,
  handler: unknown,
  authorise: Authorise,
  environment: CallEnvironment,
): UntypedHandleCall {
  const call = handler as AnyHandler;
  const { request: requestName, response: responseName } = method.shape;
  const toResponse = (value: unknown) => encode(responseName, value);
  // Only nodes stream messages with long lists.
  const toRequest = (bytes: Buffer) => (method.shape.requestStream ? decode : decodeRequest)(requestName, bytes);

  const answerOne = (grpcCall: AnyCall, isStream: boolean, input: Input, reply: sendUnaryData<Buffer>) => {
    void serve(grpcCall, isStream, async (context) => toResponse(await call(input(context), context))).then(
      (response) => reply(null, response),
      (status: StatusError) => reply(status),
    );
  };
  const answerMany = (grpcCall: OutgoingCall, input: Input) => {
    const output = new MessageWriter(grpcCall, toResponse, environment.messageSizeBytesMax);
    void serve(grpcCall, true, (context) => {
      context.signal.addEventListener('abort', () => output.fail(reasonOf(context.signal)));
      return call(input(context), context, output);
    }).then(
      () => grpcCall.end(),
      // grpc-js makes the status of a stream from the error it emits, after what was written.
      (status: StatusError) => {
        if (!grpcCall.cancelled) grpcCall.emit('error', status);
      },
    );
  };

  async function serve<T>(
    grpcCall: AnyCall,
    isStream: boolean,
    body: (context: CallContext) => Promise<T>,
  ): Promise<T> {
    const running: RunningCall = { isStream, controller: new AbortController() };
    environment.running.add(running);
    grpcCall.on('cancelled', () => {
      // grpc-js emits this after every call. Only a call that is still running was really cancelled.
      if (!environment.running.has(running)) return;
      running.controller.abort(new RpcError('cancelled', 'The caller cancelled the call or lost its connection.'));
    });
    let revocation: RpcError | undefined;
    try {
      const { caller: direct, isRetired } = directCaller(grpcCall, environment);
      const context = contextOf(grpcCall, direct, running.controller.signal, environment);
      if (isStream && isRetired !== undefined) {
        running.checkRoot = () => {
          if (!isRetired()) return;
          revocation = retiredRoot();
          running.controller.abort(revocation);
        };
      }
      const reauthorise = async (): Promise<void> => {
        try {
          await authorise(context.caller, method.name, context);
        } catch (error) {
          revocation = failureOf(error, method, environment);
          running.controller.abort(revocation);
        }
      };
      if (isStream) running.grant = { context, reauthorise };
      const decision = authorise(context.caller, method.name, context);
      if (decision !== undefined) {
        await decision;
        // Handlers listen for the abort; they would miss one that came during the wait.
        if (context.signal.aborted) throw reasonOf(context.signal);
      }
      const result = await body(context);
      // A handler may take the abort for an orderly end.
      if (revocation !== undefined) throw revocation;
      return result;
    } catch (error) {
      throw new StatusError(revocation ?? failureOf(error, method, environment));
    } finally {
      environment.running.delete(running);
    }
  }

  function requestsOf(grpcCall: ServerReadableStream<Buffer, Buffer>): Input {
    // Made at once: it must hear of the stream's end even when the handler asks late.
    const reader = new MessageReader<unknown>(grpcCall, toRequest, () => undefined);
    return ({ signal }) => {
      signal.addEventListener('abort', () => reader.finish(reasonOf(signal)));
      return reader;
    };
  }

  if (!method.shape.requestStream && !method.shape.responseStream) {
    return (grpcCall: ServerUnaryCall<Buffer, Buffer>, reply: sendUnaryData<Buffer>) =>
      answerOne(grpcCall, false, () => toRequest(grpcCall.request), reply);
  }
  if (!method.shape.responseStream) {
    return (grpcCall: ServerReadableStream<Buffer, Buffer>, reply: sendUnaryData<Buffer>) => {
      const requests = requestsOf(grpcCall);
      answerOne(grpcCall, true, requests, reply);
    };
  }
  if (!method.shape.requestStream) {
    return (grpcCall: ServerWritableStream<Buffer, Buffer>) => answerMany(grpcCall, () => toRequest(grpcCall.request));
  }
  return (grpcCall: ServerDuplexStream<Buffer, Buffer>) => {
    // Tells the caller at once that it was let in, so that it does not wait for a first message.
    grpcCall.sendMetadata(new Metadata());
    const requests = requestsOf(grpcCall);
    answerMany(grpcCall, requests);
  };
}

/** The error for a retired root. Not permission-denied: a node that has since renewed only has to reconnect. */
export function retiredRoot(): RpcError {
  return new RpcError(
    'unavailable',
    'The connection was opened under a root certificate that is now retired. Try again.',
  );
}

function contextOf(grpcCall: AnyCall, direct: Caller, signal: AbortSignal, environment: CallEnvironment): CallContext {
  const resolved = resolveCaller(direct, grpcCall.metadata);
  const deadline = grpcCall.getDeadline();
  const deadlineAtMs = deadline instanceof Date ? deadline.getTime() : deadline;
  return {
    ...resolved,
    ...(Number.isFinite(deadlineAtMs) ? { deadlineAtMs } : {}),
    signal,
    remoteAddress: remoteAddressOf(grpcCall, environment),
  };
}

/** address:port of the other end; `local` for the unix socket. */
export function remoteAddressOf(grpcCall: Pick<AnyCall, 'getPeer'>, environment: CallEnvironment): string {
  return environment.local ? 'local' : grpcCall.getPeer();
}

/** Who is at the other end of a connection. `isRetired` tells later whether a node's root has been retired since. */
interface DirectCaller {
  readonly caller: Caller;
  readonly isRetired?: () => boolean;
}

export const LOCAL_CALLER: DirectCaller = { caller: { kind: 'local' } };

export function directCaller(
  grpcCall: Pick<AnyCall, 'getAuthContext' | 'getPeer'>,
  environment: CallEnvironment,
): DirectCaller {
  if (environment.local) return LOCAL_CALLER;
  // Absent unless the certificate chains to one of our roots, retired ones included, and is valid now.
  const certificate = grpcCall.getAuthContext().sslPeerCertificate;
  if (certificate === undefined) return { caller: { kind: 'anonymous' } };
  const user = userOfCertificate(certificate, environment.clusterId(), grpcCall.getPeer());
  if (user !== undefined) return { caller: user };
  const subject = parseSubject(certificate.subject);
  const isRetired = (): boolean => !environment.admitsNode(certificate);
  if (subject === undefined || subject.clusterId !== environment.clusterId() || isRetired()) {
    return { caller: { kind: 'anonymous' } };
  }
  return { caller: { kind: 'certificate', ...subject }, isRetired };
}

/** What the caller may see of an error that a handler threw. */
export function failureOf(error: unknown, method: Method, environment: CallEnvironment): RpcError {
  const known = error instanceof RpcError ? error : environment.mapError(error);
  if (known !== undefined) return shortened(known);
  // Details of an internal error go only to the log. The caller gets an ID by which to find them there.
  const errorId = randomBytes(4).toString('hex');
  environment.logger.error('rpc-failed', { method: method.shape.path, errorId, error });
  return new RpcError('internal', `Internal error ${errorId} in ${method.name}: see the manager's log.`);
}

/** Errors quote the request, and one that is too long for the trailers would never reach the caller. */
function shortened(error: RpcError): RpcError {
  const { code, message, notLeader, isUnanswered, isUsageError } = error;
  if (message.length <= ERROR_LENGTH_MAX) return error;
  const half = ERROR_LENGTH_MAX / 2;
  // grpc-js percent-encodes the text, which fails on half of a surrogate pair.
  const text = `${message.slice(0, half)}…${message.slice(-half)}`.toWellFormed();
  return new RpcError(code, text, { cause: error, notLeader, isUnanswered, isUsageError });
}

/** The RpcError a signal was aborted with. */
export function reasonOf(signal: AbortSignal): RpcError {
  const reason: unknown = signal.reason;
  return reason instanceof RpcError ? reason : new RpcError('cancelled', 'The call was cancelled.', { cause: reason });
}
