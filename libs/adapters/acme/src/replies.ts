import {
  type AcmeAuthorization,
  type AcmeChallengeType,
  AcmeError,
  type AcmeOrderState,
  type HttpResponse,
  type RenewalWindow,
} from '@skep/ports';

const TEXT_LENGTH_MAX = 400;
const ORDER_STATUSES = ['pending', 'ready', 'processing', 'valid', 'invalid'] as const;

export type Json = Readonly<Record<string, unknown>>;

/** Anything but a JSON object reads as an empty one. */
export function jsonOf({ body }: HttpResponse): Json {
  try {
    return objectOf(JSON.parse(body));
  } catch {
    return {};
  }
}

export function objectOf(value: unknown): Json {
  return typeof value === 'object' && value !== null ? (value as Json) : {};
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

export function mustBeUrl(value: unknown, what: string): string {
  if (typeof value === 'string' && value.startsWith('https://') && URL.canParse(value)) return value;
  throw new AcmeError(`The ACME authority sent no HTTPS URL for ${what}. Check --acme-directory.`);
}

/** Makes a server's text safe to store and to print. */
export function toPrintable(text: unknown): string {
  if (typeof text !== 'string') return '';
  return text
    .slice(0, TEXT_LENGTH_MAX)
    .replace(/[\p{C}\s]+/gu, ' ')
    .replace(/[. ]+$/, '');
}

/** A date counts from the server's own time, if it gives it. */
function retryAfterOf({ headers }: HttpResponse): number | undefined {
  const text = headers['retry-after'] ?? '';
  const nowMs = Date.parse(headers['date'] ?? '') || Date.now();
  const durationMs = /^\d{1,10}$/.test(text) ? Number(text) * 1000 : Date.parse(text) - nowMs;
  return Number.isNaN(durationMs) ? undefined : Math.max(0, durationMs);
}

export function toError(reply: HttpResponse): AcmeError {
  const problem = jsonOf(reply);
  const type = toPrintable(problem['type']).split(':').at(-1) ?? '';
  const detail = toPrintable(problem['detail']);
  const message =
    detail === ''
      ? `The ACME authority answered with status ${reply.status}.`
      : `The ACME authority answered: ${detail}.`;
  return new AcmeError(message, { status: reply.status, type, retryAfterMs: retryAfterOf(reply) });
}

export function parseOrder(reply: HttpResponse): AcmeOrderState {
  const order = jsonOf(reply);
  // Some authorities give an order the statuses of its authorization.
  const isEnded = order['status'] === 'expired' || order['status'] === 'deactivated';
  const status = isEnded ? 'invalid' : ORDER_STATUSES.find((known) => known === order['status']);
  if (status === undefined) throw new AcmeError('The ACME authority sent an order without a known status.');
  return {
    status,
    authorizationUrls: listOf(order['authorizations']).map((url) => mustBeUrl(url, 'an authorization')),
    finalizeUrl: status === 'ready' ? mustBeUrl(order['finalize'], 'finalizing the order') : '',
    certificateUrl: status === 'valid' ? mustBeUrl(order['certificate'], 'the certificate') : '',
    problem: toPrintable(objectOf(order['error'])['detail']),
    retryAfterMs: retryAfterOf(reply),
  };
}

export function parseAuthorization(reply: HttpResponse, wanted: AcmeChallengeType): AcmeAuthorization {
  const { status, challenges } = jsonOf(reply);
  const found = listOf(challenges)
    .map(objectOf)
    .find(({ type }) => type === wanted);
  const challenge = found && {
    url: mustBeUrl(found['url'], 'the challenge'),
    token: toPrintable(found['token']),
    isPending: found['status'] === 'pending',
    problem: toPrintable(objectOf(found['error'])['detail']),
  };
  return { isPending: status === 'pending', challenge };
}

export function parseRenewalWindow(reply: HttpResponse): RenewalWindow {
  const { start, end } = objectOf(jsonOf(reply)['suggestedWindow']);
  const [startMs, endMs] = [Date.parse(toPrintable(start)), Date.parse(toPrintable(end))];
  if (!(startMs < endMs)) throw new AcmeError('The ACME authority sent an invalid renewal window.');
  return { startMs, endMs, retryAfterMs: retryAfterOf(reply) };
}
