import { once } from 'node:events';
import {
  type ClientHttp2Session,
  connect,
  constants,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Stream,
} from 'node:http2';
import { type Duplex, PassThrough, type Readable } from 'node:stream';
import { asPlainStream, framed, MESSAGE_BYTES_MAX } from '@skep/adapter-docker/grpc-frames';
import { messageOf } from '@skep/base';

const WINDOW_BYTES = 1024 * 1024;
/** BuildKit sends the paths of a build context, and the details of an error, as headers. */
const HEADER_BYTES_MAX = 4 * 1024 * 1024;
const SESSION_OPTIONS = {
  maxHeaderListPairs: 65_536,
  maxSendHeaderBlockLength: HEADER_BYTES_MAX,
  maxSessionMemory: 64,
  settings: { initialWindowSize: WINDOW_BYTES, maxHeaderListSize: HEADER_BYTES_MAX },
};
const STATUS_UNKNOWN = '2';
const RESPONSE_HEAD = { ':status': 200, 'content-type': 'application/grpc' };

/** What a relay does at one call. An error of a hook becomes the call's status. */
export interface CallHooks {
  /** Runs before the callee hears of the call. `server` can make calls of its own. */
  readonly before?: (server: ClientHttp2Session) => Promise<void>;
  /** The framed response that precedes the status when `before` fails. */
  readonly refusalOf?: (error: unknown) => Buffer;
  /** For a call with one request. Runs before the callee gets it. */
  readonly onRequest?: (message: Buffer) => Promise<void> | void;
  /** Runs after the callee has succeeded, before the caller hears of it. The result replaces the framed responses. */
  readonly onResponse?: (responses: Buffer) => Promise<Buffer>;
  /** Runs when the call has ended, in whichever way. */
  readonly onClose?: () => void;
}

/** Relays gRPC over cleartext HTTP/2 call by call, with back-pressure. Resolves when either connection has closed. */
export async function relayGrpc(
  caller: Duplex,
  callee: Duplex,
  hooksFor: (headers: OutgoingHttpHeaders) => CallHooks,
): Promise<void> {
  const inbound = performServerHandshake(asPlainStream(caller), SESSION_OPTIONS);
  const outbound = connectOver(callee);
  const closed = [inbound, outbound].map((session) => {
    session.on('error', () => undefined);
    session.once('connect', () => session.destroyed || session.setLocalWindowSize(4 * WINDOW_BYTES));
    return new Promise((resolve) => session.once('close', resolve));
  });
  inbound.on('stream', (stream: ServerHttp2Stream, _headers: unknown, _flags: unknown, raw: string[]) => {
    stream.on('error', () => undefined);
    const headers = headersOf(raw);
    relayCall(stream, outbound, headers, hooksFor).catch((error: unknown) => finish(stream, statusOf(error)));
  });
  await Promise.race([...closed, ...[caller, callee].map((socket) => once(socket, 'close').catch(() => undefined))]);
  for (const end of [inbound, outbound, caller, callee]) end.destroy();
}

async function relayCall(
  stream: ServerHttp2Stream,
  server: ClientHttp2Session,
  headers: OutgoingHttpHeaders,
  hooksFor: (headers: OutgoingHttpHeaders) => CallHooks,
): Promise<void> {
  const { before, refusalOf, onRequest, onResponse, onClose } = hooksFor(headers);
  if (onClose !== undefined) stream.once('close', onClose);
  try {
    if (before !== undefined) await before(server);
  } catch (error) {
    if (refusalOf !== undefined && !stream.closed) {
      stream.respond(RESPONSE_HEAD, { waitForTrailers: true });
      stream.write(refusalOf(error));
    }
    throw error;
  }
  const request = onRequest === undefined ? undefined : await readAll(stream);
  if (request !== undefined) await onRequest?.(onlyMessageOf(request));
  if (stream.closed) return;
  const call = server.request(headers, { endStream: false });
  const cancelled = new AbortController();
  const { signal } = cancelled;
  let trailers: OutgoingHttpHeaders | undefined;
  // An iterator over the call itself fails if it starts after the callee has closed it.
  const output = call.on('error', () => undefined).pipe(new PassThrough());
  call.once('close', () => output.end());
  call.once('trailers', (_headers: unknown, _flags: unknown, raw: string[]) => (trailers = headersOf(raw)));
  stream.once('close', () => {
    cancelled.abort();
    call.close(constants.NGHTTP2_CANCEL);
  });
  if (request === undefined) stream.pipe(call);
  else call.end(request);
  const response = await new Promise<OutgoingHttpHeaders>((resolve, reject) => {
    call.once('response', (_headers: unknown, _flags: unknown, raw: string[]) => resolve(headersOf(raw)));
    call.once('close', () => reject(interrupted()));
  });
  // A call without responses has its status in the headers.
  if ('grpc-status' in response) {
    if (response['grpc-status'] !== '0' || onResponse === undefined) return finish(stream, response);
    trailers = { 'grpc-status': '0' };
    stream.respond(RESPONSE_HEAD, { waitForTrailers: true });
  } else stream.respond(response, { waitForTrailers: true });
  if (onResponse === undefined) {
    for await (const chunk of output) {
      if (!stream.write(chunk)) await once(stream, 'drain', { signal });
    }
  } else {
    const body = await readAll(output);
    stream.write(trailers?.['grpc-status'] === '0' ? await onResponse(body) : body);
  }
  if (trailers === undefined) throw interrupted();
  finish(stream, trailers);
}

/** Makes one call on a new connection, and returns its framed responses. Rejects when the call fails. */
export async function callOnce(
  callee: Duplex,
  headers: OutgoingHttpHeaders,
  request: Buffer,
  signal: AbortSignal,
): Promise<Buffer> {
  const session = connectOver(callee).on('error', () => undefined);
  try {
    const call = session.request(headers, { endStream: false, signal }).end(framed(request));
    let status: IncomingHttpHeaders = {};
    for (const event of ['response', 'trailers']) call.on(event, (fields: IncomingHttpHeaders) => (status = fields));
    const responses = await readAll(call);
    if (status['grpc-status'] === '0') return responses;
    throw new Error(String(status['grpc-message'] ?? interrupted().message));
  } finally {
    session.destroy();
    callee.destroy();
  }
}

function connectOver(socket: Duplex): ClientHttp2Session {
  return connect('http://localhost', { ...SESSION_OPTIONS, createConnection: () => asPlainStream(socket) });
}

/** Sends the status, and drops what the caller still sends. */
function finish(stream: ServerHttp2Stream, status: OutgoingHttpHeaders): void {
  if (stream.closed || stream.destroyed) return;
  stream.unpipe().resume();
  if (stream.headersSent) stream.once('wantTrailers', () => stream.sendTrailers(status)).end();
  else stream.respond({ ...RESPONSE_HEAD, ...status }, { endStream: true });
}

/** A hook must see exactly what the callee will decode. */
function onlyMessageOf(request: Buffer): Buffer {
  if (request.length >= 5 && request[0] === 0 && request.readUInt32BE(1) === request.length - 5) {
    return request.subarray(5);
  }
  throw new Error('the request must be one uncompressed message');
}

async function readAll(stream: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > MESSAGE_BYTES_MAX + 5) throw tooLarge();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Node joins the values of a repeated header with commas, and gRPC metadata are lists. */
function headersOf(raw: readonly string[]): IncomingHttpHeaders {
  const headers = Object.create(null) as IncomingHttpHeaders;
  for (let index = 0; index < raw.length; index += 2) {
    const [name = '', value = ''] = raw.slice(index, index + 2);
    const known = headers[name];
    if (Array.isArray(known)) known.push(value);
    else headers[name] = known === undefined ? value : [known, value];
  }
  return headers;
}

function statusOf(error: unknown): OutgoingHttpHeaders {
  return { 'grpc-status': STATUS_UNKNOWN, 'grpc-message': encodeURIComponent(messageOf(error).toWellFormed()) };
}

function interrupted(): Error {
  return new Error('the call was interrupted');
}

function tooLarge(): Error {
  return new Error(`a message exceeds the limit of ${MESSAGE_BYTES_MAX} bytes`);
}
