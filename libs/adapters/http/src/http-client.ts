import { unescape } from 'node:querystring';
import { type ConnectionOptions, createSecureContext, type SecureContext } from 'node:tls';
import {
  type HttpClient,
  HttpError,
  type HttpFailure,
  type HttpRequest,
  type HttpResponse,
  timeoutSignal,
} from '@skep/ports';
import type { Dispatcher } from 'undici';
import { type ChosenProxy, chooseProxy, type Environment } from './choose-proxy.ts';

/**
 * Node.js abandons each address of a host but the last after this time. Its default of 250 ms is less than a round
 * trip to another continent. This allows for a lost SYN, too.
 */
const ADDRESS_ATTEMPT_MS = 2_000;
const CAUSES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection closed',
  UND_ERR_SOCKET: 'connection closed',
  UND_ERR_PRX_CONN: 'connection closed',
  ETIMEDOUT: 'connection timed out',
  UND_ERR_CONNECT_TIMEOUT: 'connection timed out',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'DNS lookup failed',
  ENETUNREACH: 'network unreachable',
  EHOSTUNREACH: 'host unreachable',
};

/** Parsing the system's roots takes too long to repeat for each request. */
const secureContexts = new WeakMap<readonly string[], SecureContext>();

/** Each request has a connection of its own. undici is loaded for the first one. */
export function createHttpClient(userAgent: string, environment: Environment = process.env): HttpClient {
  return async (request) => {
    const deadline = timeoutSignal(request.deadlineMs);
    const signal = AbortSignal.any([request.signal, deadline]);
    let proxy: ChosenProxy | undefined;
    let dispatcher: Dispatcher | undefined;
    try {
      const url = new URL(request.url);
      proxy = await chooseProxy(url, request, environment);
      dispatcher = await createDispatcher(proxy, request.trust, signal);
      const response = await dispatcher.request({
        origin: url.origin,
        path: url.pathname + url.search,
        method: request.method,
        headers: { 'user-agent': userAgent, ...authorizationOf(url), ...request.headers },
        body: request.body ?? null,
        signal,
      });
      return await readResponse(response, request.responseBytesMax);
    } catch (error) {
      if (error instanceof HttpError) throw error;
      const via = proxy === undefined ? '' : ` (through the proxy in ${proxy.variable})`;
      if (deadline.aborted) throw new HttpError(`no answer within ${request.deadlineMs / 1000} s${via}`);
      throw toHttpError(error, via);
    } finally {
      await dispatcher?.destroy();
    }
  };
}

async function createDispatcher(
  proxy: ChosenProxy | undefined,
  trust: HttpRequest['trust'],
  signal: AbortSignal,
): Promise<Dispatcher> {
  const { Agent, ProxyAgent } = (await import('undici')).default;
  // The signal replaces undici's timeout, and also closes a socket that is still connecting.
  const socket = { signal, timeout: 0, allowH2: false, autoSelectFamilyAttemptTimeout: ADDRESS_ATTEMPT_MS };
  const target = { ...socket, ...tlsOptionsOf(trust) };
  if (proxy === undefined) return new Agent({ connect: target });
  return new ProxyAgent({ uri: proxy.uri, proxyTls: socket, requestTls: target });
}

function tlsOptionsOf(trust: HttpRequest['trust']): Pick<ConnectionOptions, 'rejectUnauthorized' | 'secureContext'> {
  if (trust === undefined) return {};
  if (trust === 'any') return { rejectUnauthorized: false };
  const secureContext = secureContexts.get(trust) ?? createSecureContext({ ca: [...trust] });
  secureContexts.set(trust, secureContext);
  return { secureContext };
}

/** As in curl, a "%" that begins no escape stands for itself. */
function authorizationOf({ username, password }: URL): Readonly<Record<string, string>> {
  if (username === '' && password === '') return {};
  return { authorization: `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString('base64')}` };
}

async function readResponse(
  { statusCode, headers, body }: Dispatcher.ResponseData,
  bytesMax: number | undefined,
): Promise<HttpResponse> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  if (bytesMax === undefined) body.on('error', () => undefined).destroy();
  else {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > bytesMax) throw new HttpError(`the response is longer than ${bytesMax} bytes`);
      chunks.push(chunk);
    }
  }
  return {
    status: statusCode,
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, value?.toString()])),
    body: Buffer.concat(chunks).toString('utf8'),
  };
}

/** Uses only codes, because an error's message can quote the URL. */
function toHttpError(error: unknown, via: string): HttpError {
  // With several addresses, Node.js reports one error for each.
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const { code, message, address } = first as { code?: unknown; message?: string; address?: string };
  // undici has no code for a proxy's refusal.
  const proxyStatus = via === '' ? undefined : /^Proxy .*\((\d{3})\)/.exec(message ?? '')?.[1];
  if (proxyStatus !== undefined) return new HttpError(`refused with status ${proxyStatus}${via}`);
  if (typeof code !== 'string' || code.startsWith('HPE_')) return new HttpError(`no valid response${via}`);
  if (/CERT|VERIFY/.test(code)) return new HttpError(`certificate not trusted: ${code}${via}`, 'untrusted');
  const failure: HttpFailure = code === 'ENOTFOUND' ? 'unknown-host' : 'other';
  return new HttpError(`${CAUSES[code] ?? `request failed: ${code}`}${via}`, failure, address);
}
