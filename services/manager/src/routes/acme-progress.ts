import { createHash } from 'node:crypto';
import type { AcmeProgress, ProxySettings, RouteCertificate } from '@skep/contracts';
import { imposedWaitEndOf } from './backoff.ts';

/** The host's progress with this authority. That with another one does not count. */
export function progressOf({ acme }: RouteCertificate, directory: string): AcmeProgress {
  return acme?.directory === directory ? acme : { directory, orderedAtMs: [] };
}

/** Also sets the error that users see. */
export function withProgress(certificate: RouteCertificate, acme: AcmeProgress): RouteCertificate {
  const error = [acme.backoff?.error, acme.failedCheck?.problem].filter((text) => text !== undefined).join(' ');
  return { ...certificate, acme, error };
}

/** Forgets the failures of the other type of challenge, except for a wait that the authority requires. */
export function withChallengeType(progress: AcmeProgress, usesDns: boolean, nowMs: number): AcmeProgress {
  const { backoff, failedCheck, ...rest } = progress;
  const keepsBackoff = (backoff?.usedDns ?? false) === usesDns || imposedWaitEndOf(progress) > nowMs;
  return { ...rest, ...(keepsBackoff && backoff && { backoff }), ...(!usesDns && failedCheck && { failedCheck }) };
}

/** Notes how a check of the host ended. */
export function withCheck(
  progress: AcmeProgress,
  host: string,
  reason: string | undefined,
  nowMs: number,
): AcmeProgress {
  const { failedCheck, ...rest } = progress;
  if (reason === undefined) return rest;
  const problem =
    `The leader cannot reach the cluster at http://${host}: ${reason}. ` +
    "Point the name's DNS records at the proxy nodes, and open port 80.";
  return { ...rest, failedCheck: { sinceMs: failedCheck?.sinceMs ?? nowMs, problem } };
}

/** Of the settings with which an admin can repair a failed connection, registration or DNS record. */
export function digestOf({ email, acmeCa, dns }: ProxySettings): string {
  return createHash('sha256')
    .update(JSON.stringify([email, acmeCa, ...(dns ? [dns.zones, dns.provider, dns.secret?.source] : [])]))
    .digest('base64url');
}
