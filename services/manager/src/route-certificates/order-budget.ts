import type { AcmeProgress, RouteCertificate } from '@skep/contracts';
import type { AcmeFailure } from './backoff.ts';

/** Let's Encrypt allows an account 300 orders in this period. */
const BUDGET_PERIOD_MS = 3 * 3_600_000;
const ORDERS_PER_PERIOD_MAX = 280;

export function recentOrdersOf({ orderedAtMs }: AcmeProgress, nowMs: number): readonly number[] {
  return orderedAtMs.filter((atMs) => atMs > nowMs - BUDGET_PERIOD_MS);
}

/** Why no new order may be placed now. Other authorities state their limits only with Retry-After. */
export function findBudgetFailure(
  certificates: readonly RouteCertificate[],
  directory: string,
  nowMs: number,
): AcmeFailure | undefined {
  if (URL.parse(directory)?.hostname.endsWith('.letsencrypt.org') !== true) return undefined;
  const times = certificates.flatMap(({ acme }) => (acme?.directory === directory ? recentOrdersOf(acme, nowMs) : []));
  if (times.length < ORDERS_PER_PERIOD_MAX) return undefined;
  return {
    error: `Waiting for Let's Encrypt's limit, after ${ORDERS_PER_PERIOD_MAX} orders in three hours.`,
    isRefusal: false,
    retryAfterMs: Math.min(...times) + BUDGET_PERIOD_MS - nowMs,
  };
}
