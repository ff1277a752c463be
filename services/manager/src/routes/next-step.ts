import type { AcmeProgress, IssuedCertificate, ProxySettings, Route, RouteCertificate } from '@skep/contracts';
import { deepEqual, tlsOf } from '@skep/objects';
import { progressOf, withProgress } from './acme-progress.ts';
import { backoffEndOf, isBackingOff, uncheckedOrderTimeOf } from './backoff.ts';
import { renewalTimeOf } from './renewal.ts';
import { directoryOf, originOf } from './wanted-certificates.ts';

/** Longer than the period of any of Let's Encrypt's limits. */
const UNUSED_KEPT_MS = 30 * 24 * 3_600_000;
const UNUSED_COUNT_MAX = 1_000;
const RECHECK_MS = { min: 1_000, max: 60_000, afterPass: 600_000 } as const;

export type Work = 'issue' | 'copy' | 'check' | 'order' | 'ask-renewal';

export type Step =
  | { readonly kind: 'wait'; readonly untilMs: number }
  /** Removes the record if `certificate` is undefined. */
  | { readonly kind: 'store'; readonly certificate: RouteCertificate | undefined }
  | { readonly kind: Work };

export interface HostFacts {
  readonly route: Route;
  readonly certificate: RouteCertificate;
  readonly settings: ProxySettings;
  readonly settingsDigest: string;
  /** When this leader last checked the host's name or its secrets, unless it has ordered since. */
  readonly checkedAtMs: number | undefined;
  readonly nowMs: number;
}

const IDLE: Step = { kind: 'wait', untilMs: Infinity };

/** The next step for a host that has a route. */
export function computeStep(facts: HostFacts): Step {
  const { route, settings, checkedAtMs, nowMs } = facts;
  const { unusedSinceMs, ...certificate } = facts.certificate;
  if (unusedSinceMs !== undefined) return { kind: 'store', certificate };
  if (!settings.enabled) return IDLE;
  const tls = tlsOf(route);
  const { issued } = certificate;
  const isWanted = issued?.source === tls && issued.origin === originOf(route, settings);
  if (tls === 'acme') {
    const progress = progressOf(certificate, directoryOf(settings));
    const current = withProgress(certificate, progress);
    if (!deepEqual(current, certificate)) return { kind: 'store', certificate: current };
    const renewAtMs = orderTimeOf(issued, progress);
    if (renewAtMs <= nowMs) return computeOrderStep(progress, facts);
    const askAtMs = progress.renewal === undefined ? 0 : progress.renewal.askedAtMs + progress.renewal.waitMs;
    return at(Math.min(askAtMs, renewAtMs), 'ask-renewal', nowMs);
  }
  if (isWanted && certificate.error !== '') return { kind: 'store', certificate: { ...certificate, error: '' } };
  if (tls === 'secret') return isWanted ? IDLE : at((checkedAtMs ?? -Infinity) + RECHECK_MS.max, 'copy', nowMs);
  // A certificate that has not begun was issued by a clock that was ahead.
  return at(isWanted && issued.notBeforeMs <= nowMs ? renewalTimeOf(issued, undefined) : 0, 'issue', nowMs);
}

/** When a host with ACME needs an order, whatever its back-off. */
export function orderTimeOf(
  issued: IssuedCertificate | undefined,
  { directory, order, renewal }: AcmeProgress,
): number {
  const isCurrent = issued?.source === 'acme' && issued.origin === directory && order === undefined;
  return isCurrent ? renewalTimeOf(issued, renewal) : 0;
}

function computeOrderStep(progress: AcmeProgress, { settingsDigest, checkedAtMs, nowMs }: HostFacts): Step {
  if (progress.retryRequested === true) return { kind: 'order' };
  const recheckAtMs = recheckTimeOf(progress, checkedAtMs);
  if (isBackingOff(progress, settingsDigest, nowMs)) {
    // A failed check is repeated during the wait, so that its error ends when the name is repaired.
    return at(Math.min(recheckAtMs, backoffEndOf(progress)), 'check', nowMs);
  }
  if (progress.order !== undefined) return { kind: 'order' };
  if (checkedAtMs === undefined || checkedAtMs > nowMs || checkedAtMs + RECHECK_MS.afterPass <= nowMs) {
    return { kind: 'check' };
  }
  const orderAtMs = uncheckedOrderTimeOf(progress) ?? 0;
  if (progress.failedCheck === undefined || orderAtMs <= nowMs) return { kind: 'order' };
  return at(Math.min(recheckAtMs, orderAtMs), 'check', nowMs);
}

function recheckTimeOf({ failedCheck }: AcmeProgress, checkedAtMs: number | undefined): number {
  if (failedCheck === undefined) return Infinity;
  if (checkedAtMs === undefined) return 0;
  return checkedAtMs + Math.min(Math.max((checkedAtMs - failedCheck.sinceMs) / 4, RECHECK_MS.min), RECHECK_MS.max);
}

/**
 * The next step for each record without a route. What an ACME authority has issued or refused is kept for a while, so
 * that a route that returns orders nothing again. Other certificates cost nothing to make anew.
 */
export function computeUnusedSteps(unused: readonly RouteCertificate[], nowMs: number): ReadonlyMap<string, Step> {
  const steps = new Map<string, Step>();
  let keptCount = 0;
  for (const record of unused.toSorted((a, b) => (b.unusedSinceMs ?? nowMs) - (a.unusedSinceMs ?? nowMs))) {
    const { issued, unusedSinceMs, ...rest } = record;
    const isFromAcme = issued?.source === 'acme';
    const isWorthKeeping = isFromAcme || (rest.acme?.order ?? rest.acme?.backoff) !== undefined;
    const untilMs = (unusedSinceMs ?? nowMs) + UNUSED_KEPT_MS;
    if (!isWorthKeeping || untilMs <= nowMs || keptCount === UNUSED_COUNT_MAX) {
      steps.set(record.id, { kind: 'store', certificate: undefined });
      continue;
    }
    keptCount += 1;
    const certificate = { ...rest, ...(isFromAcme && { issued }), unusedSinceMs: nowMs };
    steps.set(record.id, unusedSinceMs === undefined ? { kind: 'store', certificate } : { kind: 'wait', untilMs });
  }
  return steps;
}

function at(timeMs: number, kind: Work, nowMs: number): Step {
  return timeMs <= nowMs ? { kind } : { kind: 'wait', untilMs: timeMs };
}
