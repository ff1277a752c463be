import type { AcmeProgress, ProxySettings, RetryCertificateResponse } from '@skep/contracts';
import { lacksDnsZone, tlsOf } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { digestOf, progressOf } from '../../../routes/acme-progress.ts';
import { imposedWaitEndOf, isBackingOff } from '../../../routes/backoff.ts';
import { emptyCertificate, toCertificateChange } from '../../../routes/certificate-context.ts';
import { findCoveringWildcard, NO_ZONE_ERROR } from '../../../routes/dns/wildcards.ts';
import { orderTimeOf } from '../../../routes/next-step.ts';
import { findBudgetFailure, findRetryLimit } from '../../../routes/order-budget.ts';
import { directoryOf, routesByHost } from '../../../routes/wanted-certificates.ts';
import type { WritePlan } from '../base/store-access.ts';

/** Succeeds only if the leader is ordering the host's certificate, or will do so at once. */
export function planRetry(view: StoreView, name: string, nowMs: number): WritePlan<RetryCertificateResponse> {
  const host = name.toLowerCase();
  const settings = mustUseAcme(view, host);
  const wildcard = findCoveringWildcard(view, host, { routes: routesByHost(view), settings, nowMs });
  if (wildcard !== undefined) {
    throw new RpcError('failed-precondition', `${host} shares the certificate of ${wildcard.host}. Retry that host.`);
  }
  const before = view.get('certificate', host);
  const certificate = before ?? emptyCertificate(host);
  const progress = progressOf(certificate, directoryOf(settings));
  const renewAtMs = orderTimeOf(certificate.issued, progress);
  if (renewAtMs > nowMs) {
    const message = `${host} has a valid certificate, so nothing is ordered. It is renewed at ${timeOf(renewAtMs)}.`;
    throw new RpcError('failed-precondition', message);
  }
  if (progress.order !== undefined && !isBackingOff(progress, digestOf(settings), nowMs)) {
    return { kind: 'unchanged', result: { wasOrdering: true } };
  }
  refuseOverLimit(view, host, progress, nowMs);
  const change = toCertificateChange(host, before, { ...certificate, acme: { ...progress, retryRequested: true } });
  return { kind: 'change', change, result: () => ({ wasOrdering: false }) };
}

function mustUseAcme(view: StoreView, host: string): ProxySettings {
  const route = routesByHost(view, () => true).get(host);
  if (route === undefined) {
    throw new RpcError(
      'not-found',
      `No route has the host "${host}". Give a host of "swarmctl route ls", without a path.`,
    );
  }
  if (tlsOf(route) !== 'acme') {
    const message = `${host} has tls=${tlsOf(route)}. Certificates are ordered only for hosts with tls=acme.`;
    throw new RpcError('failed-precondition', message);
  }
  const settings = view.cluster()?.proxy;
  if (lacksDnsZone(route, settings?.dns)) throw new RpcError('failed-precondition', NO_ZONE_ERROR);
  if (settings?.enabled === true) return settings;
  throw new RpcError(
    'failed-precondition',
    'The proxy is disabled, so nothing is ordered. Run "swarmctl proxy enable".',
  );
}

function refuseOverLimit(view: StoreView, host: string, progress: AcmeProgress, nowMs: number): void {
  const refuse = (untilMs: number, reason: string): never => {
    throw new RpcError(
      'resource-exhausted',
      `Cannot order for ${host} now. ${reason} Try again after ${timeOf(untilMs)}.`,
    );
  };
  const imposedMs = imposedWaitEndOf(progress);
  if (imposedMs > nowMs) refuse(imposedMs, `The ACME authority requires a wait. ${progress.backoff?.error ?? ''}`);
  // Continuing an order places no new one.
  if (progress.order !== undefined) return;
  const limit =
    findBudgetFailure(view.list('certificate'), progress.directory, nowMs) ?? findRetryLimit(progress, nowMs);
  if (limit !== undefined) refuse(nowMs + limit.retryAfterMs, limit.error);
}

function timeOf(atMs: number): string {
  return new Date(Math.ceil(atMs / 1000) * 1000).toISOString().replace('.000', '');
}
