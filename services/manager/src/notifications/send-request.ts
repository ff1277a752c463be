import { request as requestHttp, STATUS_CODES } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { WebRequest } from './formats.ts';
import type { Outcome } from './outbox.ts';

const DEADLINE_MS = 10_000;
/** These refuse the message. Any other status may be a passing fault of the receiver, or of a proxy before it. */
const FINAL_STATUSES = [400, 413, 422];
const CAUSES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection closed',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'DNS lookup failed',
  ENETUNREACH: 'network unreachable',
  EHOSTUNREACH: 'host unreachable',
};

/**
 * Sends one request on a connection of its own, and follows no redirect. Never rejects. The outcome is built only from
 * codes, because an error's message and a response can quote the URL.
 */
export async function sendRequest(
  url: string,
  { method, headers, body }: WebRequest,
  signal: AbortSignal,
  deadlineMs = DEADLINE_MS,
): Promise<Outcome> {
  const deadline = AbortSignal.timeout(deadlineMs);
  const options = { method, headers: { 'user-agent': 'skep', ...headers }, agent: false };
  try {
    const status = await new Promise<number>((resolve, reject) => {
      const request = new URL(url).protocol === 'https:' ? requestHttps : requestHttp;
      const sent = request(url, { ...options, signal: AbortSignal.any([signal, deadline]) }, (response) => {
        resolve(response.statusCode ?? 0);
        response.destroy();
      });
      // After an upgrade of the protocol there is neither a response nor an error.
      sent.on('error', reject).on('close', () => reject(new Error('closed')));
      sent.end(body);
    });
    if (status >= 200 && status < 300) return { error: '' };
    const note = status >= 300 && status < 400 ? '; redirects are not followed' : '';
    const error = `HTTP ${status} ${STATUS_CODES[status] ?? ''}`.trim() + note;
    return { error, isFinal: FINAL_STATUSES.includes(status) };
  } catch (error) {
    if (deadline.aborted) return { error: `no answer within ${deadlineMs / 1000} s` };
    const { code = 'no valid response' } = error as NodeJS.ErrnoException;
    return { error: CAUSES[code] ?? `request failed: ${code}` };
  }
}
