// Which of a host's TXT records its order needs, and when the others are removed.
import { backOffMs } from '@skep/base';
import type { ChallengeRecord, ProxySettings, Route, RouteCertificate } from '@skep/contracts';
import { dnsZoneOf, tlsOf } from '@skep/objects';

/** A request that was cut off may still add its record, so the removal must not overtake it. */
const REQUEST_SETTLE_MS = 30_000;
const REMOVAL_WAIT_MS = { min: 5_000, max: 3_600_000 } as const;
/** With the waits between them, about a day. */
export const REMOVAL_ATTEMPTS_MAX = 34;

export function recordsOf(certificate: RouteCertificate | undefined): readonly ChallengeRecord[] {
  return certificate?.challengeRecords?.items ?? [];
}

export function isSameRecord(a: ChallengeRecord, b: ChallengeRecord): boolean {
  return a.provider === b.provider && a.name === b.name && a.value === b.value;
}

/** The record of the host's open order, unless the settings have left it behind. */
export function activeRecordOf(certificate: RouteCertificate, settings: ProxySettings): ChallengeRecord | undefined {
  const { enabled, dns } = settings;
  const record = recordsOf(certificate).at(-1);
  if (!enabled || record === undefined || record.orderUrl !== certificate.acme?.order?.url) return undefined;
  const isInZones = [certificate.id, record.name].every((name) => dnsZoneOf(name, dns) !== undefined);
  return isInZones && record.provider === dns?.provider && record.failedRemovalCount === 0 ? record : undefined;
}

/** The record that is to be removed first, and when. */
export function nextRemovalOf(
  certificate: RouteCertificate,
  route: Route | undefined,
  settings: ProxySettings,
): { readonly record: ChallengeRecord; readonly atMs: number } | undefined {
  const active = route !== undefined && tlsOf(route) === 'acme' ? activeRecordOf(certificate, settings) : undefined;
  return recordsOf(certificate)
    .filter((record) => record !== active)
    .map((record) => ({ record, atMs: removalTimeOf(record) }))
    .sort((a, b) => a.atMs - b.atMs)[0];
}

function removalTimeOf({ state, changedAtMs, failedRemovalCount: count }: ChallengeRecord): number {
  if (count > 0) return changedAtMs + backOffMs(count, REMOVAL_WAIT_MS.min, REMOVAL_WAIT_MS.max);
  return state === 'requested' ? changedAtMs + REQUEST_SETTLE_MS : 0;
}
