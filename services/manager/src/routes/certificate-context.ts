import type { ProxyKeys, RouteCertificate } from '@skep/contracts';
import { deepEqual, EMPTY_META } from '@skep/objects';
import type {
  AcmeAuthority,
  AcmeAuthorityOptions,
  DnsLookups,
  DnsProvider,
  DnsProviderOptions,
  Random,
  Signer,
} from '@skep/ports';
import { type Change, updateOf } from '@skep/store';
import type { LoopDependencies } from '../state/reconcile/keyed-jobs.ts';
import { proposeUntilApplied } from '../state/reconcile/propose-changes.ts';

export interface CertificateObserver {
  observeAcmeAttempt(outcome: 'ok' | 'failed'): void;
}

export interface AcmeAdapter {
  readonly authorityOf: (options: AcmeAuthorityOptions) => AcmeAuthority;
  /** Why the cluster's proxy does not answer a challenge under this name. Undefined if it does. */
  readonly checkHost: (host: string, thumbprint: string, signal: AbortSignal) => Promise<string | undefined>;
  readonly dnsProviderOf: (options: DnsProviderOptions) => DnsProvider;
  readonly dnsLookups: DnsLookups;
}

export interface CertificateContext extends LoopDependencies {
  readonly random: Random;
  readonly signer: Signer;
  readonly observer: CertificateObserver;
  readonly loadAcme: () => Promise<AcmeAdapter>;
}

export function emptyCertificate(host: string): RouteCertificate {
  return { id: host, meta: EMPTY_META, error: '' };
}

/** Creates or changes a host's record, or removes it if `update` returns undefined. */
export function updateCertificate(
  context: CertificateContext,
  host: string,
  signal: AbortSignal,
  update: (certificate: RouteCertificate) => RouteCertificate | undefined,
): Promise<void> {
  return proposeUntilApplied(context, signal, () => {
    const before = context.store.view.get('certificate', host);
    const after = update(before ?? emptyCertificate(host));
    return deepEqual(after, before) ? undefined : toCertificateChange(host, before, after);
  });
}

export function toCertificateChange(
  host: string,
  before: RouteCertificate | undefined,
  object: RouteCertificate | undefined,
): Change {
  const kind = 'certificate';
  const preconditions = [{ kind, id: host, versionIndex: before?.meta.versionIndex ?? 0 } as const];
  if (object === undefined) return { preconditions, actions: [{ action: 'remove', kind, id: host }] };
  return { preconditions, actions: [{ action: before === undefined ? 'create' : 'update', kind, object }] };
}

export function updateKeys(
  context: CertificateContext,
  signal: AbortSignal,
  update: (keys: ProxyKeys) => ProxyKeys,
): Promise<void> {
  return proposeUntilApplied(context, signal, () => {
    const cluster = context.store.view.cluster();
    const proxyKeys = update(cluster?.proxyKeys ?? {});
    if (cluster === undefined || deepEqual(proxyKeys, cluster.proxyKeys)) return undefined;
    return updateOf('cluster', { ...cluster, proxyKeys });
  });
}
