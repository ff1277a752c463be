import type { AcmeProgress, CertificateStatus, Route } from '@skep/contracts';
import { lacksDnsZone, tlsOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { backoffEndOf, uncheckedOrderTimeOf } from './backoff.ts';
import { directoryOf } from './wanted-certificates.ts';

/** A host is pending until it has a certificate from the source that its route names, even if it serves another. */
export function certificateStatusOf(view: StoreView, route: Route, nowMs: number): CertificateStatus {
  const tls = tlsOf(route);
  if (tls === 'off') return { state: 'none', error: '' };
  const { issued, acme, error = '' } = view.get('certificate', route.host) ?? {};
  const isOrdered = tls === 'acme' && !lacksDnsZone(route, view.cluster()?.proxy?.dns);
  const retryAtMs = isOrdered && error !== '' && acme !== undefined ? retryTimeOf(acme) : 0;
  const failure = { error, ...(retryAtMs > nowMs && { retryAtMs }) };
  if (issued?.source !== tls || (tls === 'acme' && issued.origin !== directoryOf(view.cluster()?.proxy))) {
    return { state: 'pending', ...failure };
  }
  return { state: issued.notAfterMs > nowMs ? 'valid' : 'expired', expiresAtMs: issued.notAfterMs, ...failure };
}

function retryTimeOf(acme: AcmeProgress): number {
  return acme.retryRequested === true ? 0 : Math.max(backoffEndOf(acme), uncheckedOrderTimeOf(acme) ?? 0);
}
