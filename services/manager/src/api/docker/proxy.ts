import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { EngineResponse } from '@skep/adapter-docker/client';
import { splice } from '@skep/adapter-grpc';
import { assert } from '@skep/base';
import type { EngineRequest, NodeEngine } from '../../engines/pool/node-engine.ts';
import type { DockerCall } from './docker-call.ts';

/** Headers about one connection, and those with which the engine describes itself. */
const NOT_FORWARDED = new Set([
  ...['connection', 'keep-alive', 'transfer-encoding', 'upgrade', 'te', 'expect', 'host', 'date'],
  ...['api-version', 'server', 'docker-experimental', 'ostype'],
]);

/** Forwards the call to an engine, with the given parts replaced, and relays the response. */
export async function proxy(call: DockerCall, engine: NodeEngine, changes: Partial<EngineRequest> = {}): Promise<void> {
  await relay(call, await forward(call, engine, changes));
}

/** The first half of `proxy`, for routes that look at the response's status before they relay it. */
export async function forward(
  call: DockerCall,
  engine: NodeEngine,
  changes: Partial<EngineRequest> = {},
): Promise<EngineResponse> {
  const { method, path, query, apiMinor, signal } = call;
  const body = 'json' in changes || 'body' in changes ? undefined : await call.body();
  const { 'content-length': length, ...headers } = forwardedHeaders(call.headers);
  return engine.send({
    method,
    path,
    query,
    apiMinor,
    signal,
    ...(body === undefined ? {} : { body }),
    ...changes,
    headers: {
      ...headers,
      ...(body === undefined || length === undefined ? {} : { 'content-length': length }),
      ...(call.upgrade === undefined ? {} : { connection: 'Upgrade', upgrade: call.headers.upgrade }),
      ...changes.headers,
    },
  });
}

/**
 * Sends an engine's response to the client, with back-pressure. After a 101 it relays bytes both ways. With
 * `beforeBody`, the head is sent at once, and the body when it is complete and that function has run.
 * `afterHead` only delays the body's start.
 */
export async function relay(
  call: DockerCall,
  { message, upgraded }: EngineResponse,
  {
    beforeBody,
    afterHead,
  }: { readonly beforeBody?: () => Promise<void>; readonly afterHead?: () => Promise<void> } = {},
): Promise<void> {
  assert(!call.isFiltered, `the answer to ${call.method} ${call.path} has a filter, and cannot be relayed`);
  const { statusCode = 500, headers } = message;
  const isOpenEnded = !('content-length' in headers) && !('transfer-encoding' in headers);
  // An attach can last for days. Anything else succeeds unless the engine breaks off, also if the client stops reading.
  if (isOpenEnded || statusCode >= 400) call.conclude(statusCode);
  message.once('error', () => call.conclude('failed'));
  call.response.prependOnceListener('close', () => call.conclude(statusCode));
  if (upgraded !== undefined) {
    if (call.upgrade === undefined) return void upgraded.destroy();
    call.upgrade.socket.write(rawHead(message));
    await afterHead?.();
    await splice(call.upgrade.socket, upgraded);
    return;
  }
  const { response } = call;
  // An attach without Upgrade runs until the connection closes, and some clients read it from the bare socket.
  if (isOpenEnded && hasBody(call, message)) {
    response.useChunkedEncodingByDefault = false;
    response.shouldKeepAlive = false;
  }
  // "docker run" waits for the head of /wait before it starts the container.
  response.writeHead(statusCode, forwardedHeaders(headers)).flushHeaders();
  await afterHead?.();
  const body = beforeBody === undefined ? message : heldBack(message, beforeBody);
  await pipeline(body, response).catch(() => response.destroy());
}

async function* heldBack(message: IncomingMessage, until: () => Promise<void>): AsyncGenerator<Buffer> {
  const body = await buffer(message);
  await until();
  yield body;
}

function hasBody({ method }: DockerCall, { statusCode }: IncomingMessage): boolean {
  return method !== 'HEAD' && statusCode !== 204 && statusCode !== 304;
}

function forwardedHeaders(headers: IncomingHttpHeaders): OutgoingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !NOT_FORWARDED.has(name)));
}

/** The head of a 101 response, as the engine sent it. */
export function rawHead({ statusCode, statusMessage, rawHeaders }: IncomingMessage): string {
  const fields = rawHeaders.map((text, index) => (index % 2 === 0 ? `${text}: ` : `${text}\r\n`));
  return `HTTP/1.1 ${statusCode} ${statusMessage}\r\n${fields.join('')}\r\n`;
}
