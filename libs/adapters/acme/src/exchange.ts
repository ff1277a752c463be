import { request as requestHttp, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { SecureContext } from 'node:tls';

const BODY_BYTES_MAX = 1024 * 1024;

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface ExchangeOptions {
  readonly method: 'GET' | 'HEAD' | 'POST';
  /** A JWS. */
  readonly body?: string;
  /** With it the URL must be HTTPS, and without it HTTP. */
  readonly secureContext?: SecureContext;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

/** One request on a connection of its own. Follows no redirect. */
export async function exchange(url: string, options: ExchangeOptions): Promise<Reply> {
  const { method, body, secureContext, deadlineMs } = options;
  const deadline = AbortSignal.timeout(deadlineMs);
  const headers = { 'user-agent': 'skep', ...(body !== undefined && { 'content-type': 'application/jose+json' }) };
  const signal = AbortSignal.any([options.signal, deadline]);
  const request = secureContext === undefined ? requestHttp : requestHttps;
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const settings = { method, headers, signal, agent: false, ...(secureContext && { secureContext }) };
      request(url, settings, resolve).on('error', reject).end(body);
    });
    return { status: response.statusCode ?? 0, headers: response.headers, body: await readBody(response) };
  } catch (error) {
    if (deadline.aborted) throw new Error(`no answer within ${deadlineMs / 1000} s`, { cause: error });
    // With several addresses, Node.js reports one error for each, and no message.
    throw error instanceof AggregateError ? (error.errors[0] as Error) : error;
  }
}

async function readBody(response: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX) throw new Error(`the response is longer than ${BODY_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}
