import type {
  AcmeProgress,
  ChallengeRecord,
  IssuedCertificate,
  ProxySettings,
  Route,
  RouteCertificate,
} from '@skep/contracts';
import { deepEqual, dnsZoneOf, lacksDnsZone, tlsOf } from '@skep/objects';
import { progressOf, withChallengeType, withProgress } from './acme-progress.ts';
import { backoffEndOf, isBackingOff, uncheckedOrderTimeOf } from './backoff.ts';
import { activeRecordOf, nextRemovalOf } from './dns/challenge-records.ts';
import { type CoveringWildcard, NO_ZONE_ERROR } from './dns/wildcards.ts';
import { renewalTimeOf } from './renewal.ts';
import { directoryOf, originOf } from './wanted-certificates.ts';

/** Longer than the period of any of Let's Encrypt's limits. */
const UNUSED_KEPT_MS = 30 * 24 * 3_600_000;
const UNUSED_COUNT_MAX = 1_000;
const RECHECK_MS = { min: 1_000, max: 60_000, afterPass: 600_000 } as const;

type Work = 'issue' | 'copy' | 'check' | 'order' | 'ask-renewal';

export type Step =
  | { readonly kind: 'wait'; readonly untilMs: number }
  /** Removes the record if `certificate` is undefined. */
  | { readonly kind: 'store'; readonly certificate: RouteCertificate | undefined }
  | { readonly kind: 'await-record' | 'remove-record'; readonly record: ChallengeRecord }
  | { readonly kind: Work };

export interface HostFacts {
  readonly route: Route;
  readonly certificate: RouteCertificate;
  readonly wildcard: CoveringWildcard | undefined;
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
  if (tls === 'acme') return computeAcmeStep(facts);
  if (isWanted && certificate.error !== '') return { kind: 'store', certificate: { ...certificate, error: '' } };
  if (tls === 'secret') return isWanted ? IDLE : at((checkedAtMs ?? -Infinity) + RECHECK_MS.max, 'copy', nowMs);
  // A certificate that has not begun was issued by a clock that was ahead.
  return at(isWanted && issued.notBeforeMs <= nowMs ? renewalTimeOf(issued, undefined) : 0, 'issue', nowMs);
}

function computeAcmeStep(facts: HostFacts): Step {
  const { route, certificate, wildcard, settings, nowMs } = facts;
  const storeIfChanged = (next: RouteCertificate): Step | undefined =>
    deepEqual(next, certificate) ? undefined : { kind: 'store', certificate: next };
  if (lacksDnsZone(route, settings.dns)) return storeIfChanged({ ...certificate, error: NO_ZONE_ERROR }) ?? IDLE;
  const usesDns = dnsZoneOf(route.host, settings.dns) !== undefined;
  const progress = withChallengeType(progressOf(certificate, directoryOf(settings)), usesDns, nowMs);
  if (wildcard?.issued !== undefined) {
    // With a copy of its own, the host keeps TLS when the wildcard's route is removed.
    const { directory, orderedAtMs } = progress;
    const shared = withProgress({ ...certificate, issued: wildcard.issued }, { directory, orderedAtMs });
    return storeIfChanged(shared) ?? IDLE;
  }
  const correction = storeIfChanged(withProgress(certificate, progress));
  if (correction !== undefined || wildcard !== undefined) return correction ?? IDLE;
  const renewAtMs = orderTimeOf(certificate.issued, progress);
  if (renewAtMs <= nowMs) return usesDns ? computeDnsOrderStep(progress, facts) : computeHttpOrderStep(progress, facts);
  const askAtMs = progress.renewal === undefined ? 0 : progress.renewal.askedAtMs + progress.renewal.waitMs;
  return at(Math.min(askAtMs, renewAtMs), 'ask-renewal', nowMs);
}

/** Removes a TXT record that is no longer needed before any other step, even without a route or a proxy. */
export function withRecordRemoval(
  step: Step,
  route: Route | undefined,
  { certificate, settings, nowMs }: Pick<HostFacts, 'certificate' | 'settings' | 'nowMs'>,
): Step {
  const removal = nextRemovalOf(certificate, route, settings);
  if (removal === undefined) return step;
  if (removal.atMs <= nowMs) return { kind: 'remove-record', record: removal.record };
  return step.kind === 'wait' ? { kind: 'wait', untilMs: Math.min(step.untilMs, removal.atMs) } : step;
}

/** When a host with ACME needs an order, whatever its back-off. */
export function orderTimeOf(
  issued: IssuedCertificate | undefined,
  { directory, order, renewal }: AcmeProgress,
): number {
  const isCurrent = issued?.source === 'acme' && issued.origin === directory && order === undefined;
  return isCurrent ? renewalTimeOf(issued, renewal) : 0;
}

function computeDnsOrderStep(progress: AcmeProgress, facts: HostFacts): Step {
  const record = activeRecordOf(facts.certificate, facts.settings);
  if (record?.state === 'published') return { kind: 'await-record', record };
  const mustWait = progress.retryRequested !== true && isBackingOff(progress, facts.settingsDigest, facts.nowMs);
  return mustWait ? { kind: 'wait', untilMs: backoffEndOf(progress) } : { kind: 'order' };
}

function computeHttpOrderStep(progress: AcmeProgress, { settingsDigest, checkedAtMs, nowMs }: HostFacts): Step {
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
    const isWorthKeeping =
      isFromAcme || (rest.acme?.order ?? rest.acme?.backoff ?? rest.challengeRecords) !== undefined;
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
