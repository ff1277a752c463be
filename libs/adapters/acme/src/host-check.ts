import { randomBytes } from 'node:crypto';
import { type HttpClient, HttpError, timeoutSignal } from '@skep/ports';

const CHECK_DEADLINE_MS = 5_000;
const RESPONSE_BYTES_MAX = 1024 * 1024;
/** As many as Let's Encrypt follows. */
const REDIRECTS_MAX = 10;
const REDIRECT_STATUSES = [301, 302, 303, 307, 308];

/**
 * Asks for a made-up challenge, as the authority will: it follows redirects to ports 80 and 443, and accepts any
 * certificate. Returns why the cluster's proxy did not answer, or undefined. The reason never quotes the response,
 * which may come from a server that the route's author must not read.
 */
export async function checkHost(
  http: HttpClient,
  { host, thumbprint }: { readonly host: string; readonly thumbprint: string },
  signal: AbortSignal,
): Promise<string | undefined> {
  const token = randomBytes(32).toString('base64url');
  const path = `/.well-known/acme-challenge/${token}`;
  const deadline = timeoutSignal(CHECK_DEADLINE_MS);
  // A forward proxy has its own view of DNS, and its error page would pass for another server.
  const request = { method: 'GET', trust: 'any', direct: 'all', responseBytesMax: RESPONSE_BYTES_MAX } as const;
  const limits = { deadlineMs: CHECK_DEADLINE_MS, signal: AbortSignal.any([signal, deadline]) };
  let origin = `http://${host}`;
  for (let redirectCount = 0; redirectCount <= REDIRECTS_MAX; redirectCount += 1) {
    try {
      const { status, headers, body } = await http({ url: origin + path, ...request, ...limits });
      if (status === 200 && body.trimEnd() === `${token}.${thumbprint}`) return undefined;
      const location = REDIRECT_STATUSES.includes(status) ? headers['location'] : undefined;
      const next = location === undefined ? null : URL.parse(location, origin + path);
      // The proxy answers at no other path, and the host's owner must not choose what the leader requests.
      if (next?.pathname !== path) return `another server answers, with status ${status}`;
      if (!/^https?:$/.test(next.protocol) || !['', '80', '443'].includes(next.port)) {
        return 'it redirects to a port other than 80 and 443';
      }
      origin = next.origin;
    } catch (error) {
      if (!(error instanceof HttpError)) throw error;
      const reason = deadline.aborted ? `no answer within ${CHECK_DEADLINE_MS / 1000} s` : describe(error);
      return redirectCount === 0 ? reason : `${reason}, after a redirect`;
    }
  }
  return `it redirects more than ${REDIRECTS_MAX} times`;
}

function describe({ failure, message, address }: HttpError): string {
  if (failure === 'unknown-host') return 'the name has no address';
  return address === undefined ? message : `${message} at ${address}`;
}
