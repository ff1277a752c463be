import type { AcmeProgress, RouteCertificate } from '@skep/contracts';
import type { AcmeFailure } from './backoff.ts';
import { isLetsEncrypt } from './wanted-certificates.ts';

/** Let's Encrypt allows an account 300 orders in this period. */
const BUDGET_PERIOD_MS = 3 * 3_600_000;
const ORDERS_PER_PERIOD_MAX = 280;
/** Let's Encrypt allows five failed validations of a name in an hour. The back-off alone stays below that. */
const RETRY_PERIOD_MS = 3_600_000;
const RETRY_ORDERS_MAX = 5;

type Limit = AcmeFailure & { readonly retryAfterMs: number };

export function recentOrdersOf({ orderedAtMs }: AcmeProgress, nowMs: number): readonly number[] {
  return orderedAtMs.filter((atMs) => atMs > nowMs - BUDGET_PERIOD_MS);
}

/** Why no new order may be placed now. Other authorities state their limits only with Retry-After. */
export function findBudgetFailure(
  certificates: readonly RouteCertificate[],
  directory: string,
  nowMs: number,
): Limit | undefined {
  if (!isLetsEncrypt(directory)) return undefined;
  const times = certificates.flatMap(({ acme }) => (acme?.directory === directory ? recentOrdersOf(acme, nowMs) : []));
  if (times.length < ORDERS_PER_PERIOD_MAX) return undefined;
  return {
    error: `Waiting for Let's Encrypt's limit, after ${ORDERS_PER_PERIOD_MAX} orders in three hours.`,
    isRefusal: false,
    retryAfterMs: Math.min(...times) + BUDGET_PERIOD_MS - nowMs,
  };
}

/** Why an admin may not have another order placed for the host now. */
export function findRetryLimit({ orderedAtMs }: AcmeProgress, nowMs: number): Limit | undefined {
  const retryAfterMs = (orderedAtMs.at(-RETRY_ORDERS_MAX) ?? -Infinity) + RETRY_PERIOD_MS - nowMs;
  if (retryAfterMs <= 0) return undefined;
  return {
    error: `It has had ${RETRY_ORDERS_MAX} orders in an hour, which is the limit.`,
    isRefusal: false,
    retryAfterMs,
  };
}
