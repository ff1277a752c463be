import { createHostRequest } from '@skep/adapter-x509';
import { backOffMs } from '@skep/base';
import { type AcmeChallengeType, AcmeError, type AcmeOrders, type AcmeOrderState, type Clock } from '@skep/ports';
import { parsePair, type ServablePair } from './user-certificate.ts';

/** After this long an order gives up its turn. A later attempt continues it. */
const ATTEMPT_MS_MAX = 120_000;
const POLL_MS = { first: 500, max: 5_000 } as const;

export interface OpenOrder {
  readonly host: string;
  readonly url: string;
  readonly keyPem: string;
}

export interface ChallengeSolver {
  readonly type: AcmeChallengeType;
  /** Returns whether the authority may validate now. */
  readonly prepare: (token: string) => Promise<boolean>;
}

type Outcome = ServablePair | { readonly refusal: string };

/**
 * Takes an order to its end, from whichever state the authority has it in, or to a challenge that is not yet prepared.
 * Throws if neither is reached.
 */
export async function completeOrder(
  orders: AcmeOrders,
  order: OpenOrder,
  { solver, clock, signal }: { readonly solver: ChallengeSolver; readonly clock: Clock; readonly signal: AbortSignal },
): Promise<Outcome | 'unprepared'> {
  const endsAtMs = clock.monotonicMs() + ATTEMPT_MS_MAX;
  let actedOn: AcmeOrderState['status'] | undefined;
  let rejection: AcmeError | undefined;
  for (let pollCount = 1; ; pollCount += 1) {
    const state = await orders.readOrder(order.url);
    const { status, retryAfterMs } = state;
    if (status === 'valid') return download(orders, order, state.certificateUrl);
    if (status === 'invalid') return { refusal: await explain(orders, state, solver) };
    if (status === actedOn && rejection !== undefined) return { refusal: rejection.message };
    const refusal =
      status === 'pending' && actedOn === 'pending' ? await findFailedChallenge(orders, state, solver) : undefined;
    if (refusal !== undefined) return { refusal };
    if (status !== actedOn && status !== 'processing') {
      actedOn = status;
      pollCount = 1;
      // The last leader's request may have arrived first, so a rejection counts only if the order then stays as it is.
      const request = status === 'ready' ? finalize(orders, order, state) : validate(orders, state, solver);
      const result = await request.catch(toRejection);
      if (result === 'unprepared') return result;
      rejection = result;
    }
    const waitMs = Math.max(backOffMs(pollCount, POLL_MS.first, POLL_MS.max), retryAfterMs ?? 0);
    if (clock.monotonicMs() + waitMs > endsAtMs) {
      throw new AcmeError(`The ACME authority has not finished the order, which is ${status}.`, { retryAfterMs });
    }
    await clock.sleep(waitMs, signal);
    signal.throwIfAborted();
  }
}

async function validate(
  orders: AcmeOrders,
  { authorizationUrls: [url] }: AcmeOrderState,
  { type, prepare }: ChallengeSolver,
): Promise<'unprepared' | undefined> {
  if (url === undefined) return undefined;
  const { isPending, challenge } = await orders.readAuthorization(url, type);
  if (!isPending) return undefined;
  if (challenge === undefined) {
    throw new AcmeError(`The ACME authority offers no ${type.toUpperCase()} challenge for this host.`, { status: 400 });
  }
  if (!(await prepare(challenge.token))) return 'unprepared';
  if (challenge.isPending) await orders.startChallenge(challenge.url);
  return undefined;
}

/**
 * An authority may leave the order open after a failed validation, with the reason in the challenge (RFC 8555, section
 * 8.2). Throws if it will validate again by itself, so that the order is kept but gives up its turn.
 */
async function findFailedChallenge(
  orders: AcmeOrders,
  { authorizationUrls: [url], retryAfterMs }: AcmeOrderState,
  { type }: ChallengeSolver,
): Promise<string | undefined> {
  if (url === undefined) return undefined;
  const { isPending, challenge } = await orders.readAuthorization(url, type);
  if (!isPending || challenge === undefined || challenge.problem === '') return undefined;
  const message = `The ACME authority could not validate the host: ${challenge.problem}.`;
  if (challenge.isPending) return message;
  throw new AcmeError(message, { retryAfterMs });
}

async function finalize(orders: AcmeOrders, { host, keyPem }: OpenOrder, state: AcmeOrderState): Promise<undefined> {
  await orders.finalize(state.finalizeUrl, await createHostRequest(host, keyPem));
}

async function download(orders: AcmeOrders, { host, keyPem }: OpenOrder, url: string): Promise<Outcome> {
  const pair = parsePair({ host, keyPem, certificatePem: await orders.download(url) });
  return 'problem' in pair ? { refusal: `The ACME authority sent an unusable certificate: ${pair.problem}.` } : pair;
}

/** The challenge's error says more than the order's, but may be gone with an expired order. */
async function explain(
  orders: AcmeOrders,
  { authorizationUrls: [url], problem }: AcmeOrderState,
  { type }: ChallengeSolver,
): Promise<string> {
  const authorization =
    url === undefined ? undefined : await orders.readAuthorization(url, type).catch(() => undefined);
  const reason = [authorization?.challenge?.problem ?? '', problem].find((text) => text !== '');
  return `The ACME authority refused the order: ${reason ?? 'it gave no reason'}.`;
}

function toRejection(error: unknown): AcmeError {
  if (error instanceof AcmeError && error.isRejection) return error;
  throw error;
}
