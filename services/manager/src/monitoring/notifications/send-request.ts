import { STATUS_CODES } from 'node:http';
import { HttpError } from '@skep/ports';
import { httpClient } from '../../http-client.ts';
import type { WebRequest } from './formats.ts';
import type { Outcome } from './outbox.ts';

const DEADLINE_MS = 10_000;
/** These refuse the message. Any other status may be a passing fault of the receiver, or of a proxy before it. */
const FINAL_STATUSES = [400, 413, 422];

/** Reports a failure as its outcome. That never quotes the response, which can contain the URL. */
export async function sendRequest(
  request: WebRequest,
  signal: AbortSignal,
  deadlineMs = DEADLINE_MS,
): Promise<Outcome> {
  try {
    const { status } = await httpClient({ ...request, deadlineMs, signal });
    if (status >= 200 && status < 300) return { error: '' };
    const note = status >= 300 && status < 400 ? '; redirects are not followed' : '';
    const error = `HTTP ${status} ${STATUS_CODES[status] ?? ''}`.trim() + note;
    return { error, remedy: remedyOf(status), isFinal: FINAL_STATUSES.includes(status) };
  } catch (error) {
    if (!(error instanceof HttpError)) throw error;
    const remedy =
      error.failure === 'untrusted'
        ? "For a private authority, set NODE_EXTRA_CA_CERTS in the managers' environment."
        : 'Check that the managers can reach its URL.';
    return { error: error.message, remedy };
  }
}

function remedyOf(status: number): string {
  if (status < 400) return 'Add the receiver again with the URL that it redirects to.';
  if (status === 401 || status === 403) return 'Check the token or password in its URL, and what it permits.';
  if (status === 404 || status === 410) return 'Check that its webhook, channel or topic still exists.';
  if (status === 408 || status === 429 || status >= 500) return 'Try again later, or look at the log of its server.';
  return 'Check that its --format is the one that the server expects.';
}
