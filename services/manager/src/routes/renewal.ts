import type { IssuedCertificate, RenewalAdvice } from '@skep/contracts';
import type { RenewalWindow } from '@skep/ports';

const HOUR_MS = 3_600_000;
/** Neither a wrong clock nor wrong advice may cause one order after another. */
const RENEWAL_AGE_MS_MIN = 12 * HOUR_MS;
const ADVICE_WAIT_MS = { min: 60_000, usual: 6 * HOUR_MS, max: 24 * HOUR_MS, afterFailure: HOUR_MS } as const;

/** When the authority advises it, and otherwise at two thirds of the lifetime. */
export function renewalTimeOf(issued: IssuedCertificate, advice: RenewalAdvice | undefined): number {
  const lifetimeMs = issued.notAfterMs - issued.notBeforeMs;
  const advisedMs = advice?.renewAtMs ?? issued.notAfterMs - lifetimeMs / 3;
  // Authorities backdate certificates, so a short one has much less time left than its lifetime.
  const leftMs = issued.notAfterMs - issued.obtainedAtMs;
  const earliestMs = issued.obtainedAtMs + Math.min(RENEWAL_AGE_MS_MIN, leftMs > 0 ? leftMs / 3 : Infinity);
  return Math.ceil(Math.max(earliestMs, Math.min(advisedMs, issued.notAfterMs - lifetimeMs / 10)));
}

/** `fraction` is a random number from 0 to 1. A time that was chosen before is kept while it is in the window. */
export function computeAdvice(
  before: RenewalAdvice | undefined,
  window: RenewalWindow | undefined,
  { nowMs, fraction }: { readonly nowMs: number; readonly fraction: number },
): RenewalAdvice {
  if (window === undefined) return { askedAtMs: nowMs, waitMs: ADVICE_WAIT_MS.max };
  const { startMs, endMs, retryAfterMs = ADVICE_WAIT_MS.usual } = window;
  const chosenMs = before?.renewAtMs ?? -Infinity;
  return {
    askedAtMs: nowMs,
    waitMs: Math.min(Math.max(retryAfterMs, ADVICE_WAIT_MS.min), ADVICE_WAIT_MS.max),
    renewAtMs: startMs <= chosenMs && chosenMs <= endMs ? chosenMs : Math.round(startMs + (endMs - startMs) * fraction),
  };
}

/** The earlier advice stands while the authority cannot be asked. */
export function postponeAdvice(before: RenewalAdvice | undefined, nowMs: number, retryAfterMs = 0): RenewalAdvice {
  const waitMs = Math.min(Math.max(retryAfterMs, ADVICE_WAIT_MS.afterFailure), ADVICE_WAIT_MS.max);
  return { ...before, askedAtMs: nowMs, waitMs };
}
