import type { IssuedCertificate, ProxySettings, Route } from '@skep/contracts';
import { lacksDnsZone, tlsOf, wildcardOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { progressOf } from '../acme-progress.ts';
import { emptyCertificate } from '../certificate-context.ts';
import { directoryOf } from '../wanted-certificates.ts';

/** About five minutes, so that a short outage does not cause an order for every covered host. */
const INTERRUPTIONS_TOLERATED = 6;

export const NO_ZONE_ERROR =
  'ACME validates a wildcard only by DNS-01, and no DNS zone of the proxy contains it. ' +
  'An admin can add one with "swarmctl proxy enable --dns-zone".';

export interface CoveringWildcard {
  readonly host: string;
  /** Undefined until it has a valid certificate from the current authority. */
  readonly issued: IssuedCertificate | undefined;
}

/**
 * The wildcard whose certificate a host with ACME shares, instead of ordering its own. One that keeps failing covers
 * nothing once its certificate is near its end: the authority may be refusing only wildcards.
 */
export function findCoveringWildcard(
  view: StoreView,
  host: string,
  facts: { readonly routes: ReadonlyMap<string, Route>; readonly settings: ProxySettings; readonly nowMs: number },
): CoveringWildcard | undefined {
  const { routes, settings, nowMs } = facts;
  const route = host.startsWith('*.') ? undefined : routes.get(wildcardOf(host));
  if (route === undefined || tlsOf(route) !== 'acme' || lacksDnsZone(route, settings.dns)) return undefined;
  const certificate = view.get('certificate', route.host) ?? emptyCertificate(route.host);
  const { issued } = certificate;
  const { directory, backoff } = progressOf(certificate, directoryOf(settings));
  const isValid = issued?.origin === directory && issued.notAfterMs > nowMs;
  const hasTimeLeft = isValid && issued.notAfterMs - nowMs > (issued.notAfterMs - issued.notBeforeMs) / 6;
  const { refusalCount = 0, interruptionCount = 0 } = backoff ?? {};
  if (!hasTimeLeft && (refusalCount > 0 || interruptionCount > INTERRUPTIONS_TOLERATED)) return undefined;
  return { host: route.host, issued: isValid ? issued : undefined };
}
