import { createKey, createRouteRoot, thumbprintOf } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import type { Route, RouteSecret } from '@skep/contracts';
import { type CertificateContext, updateCertificate, updateKeys } from './certificate-context.ts';
import { parseCurrentPair, parsePair } from './user-certificate.ts';
import { originOf } from './wanted-certificates.ts';

const INTERNAL_LIFETIME_MS = 90 * 24 * 3_600_000;

/** Creates the internal authority and the ACME account's key. Contacts nobody. */
export async function createProxyKeys(
  context: CertificateContext,
  clusterId: string,
  signal: AbortSignal,
): Promise<void> {
  const root = await createRouteRoot(clusterId, context.clock.wallTimeMs());
  const acmeKeyPem = createKey();
  await updateKeys(context, signal, (keys) => ({
    acmeThumbprint: thumbprintOf(acmeKeyPem),
    acmeKeyPem,
    internalCaPem: root.certificatePem,
    internalKeyPem: root.privateKeyPem,
    ...keys,
  }));
}

export async function issueInternal(context: CertificateContext, host: string, signal: AbortSignal): Promise<void> {
  const { store, signer, clock, logger } = context;
  const keys = store.view.cluster()?.proxyKeys;
  const root = {
    certificatePem: mustExist(keys?.internalCaPem, 'the internal root'),
    privateKeyPem: mustExist(keys?.internalKeyPem, "the internal root's key"),
  };
  const nowMs = clock.wallTimeMs();
  const { privateKeyPem: keyPem, requestPem } = await signer.createRequest();
  const validity = { nowMs, durationMs: INTERNAL_LIFETIME_MS };
  const pair = parsePair({
    host,
    keyPem,
    certificatePem: await signer.issueForServer(root, requestPem, [host], validity),
  });
  if ('problem' in pair) throw new Error(pair.problem);
  const issued = { source: 'internal', ...pair, origin: '', obtainedAtMs: nowMs } as const;
  await updateCertificate(context, host, signal, (certificate) => ({ ...certificate, issued, error: '' }));
  logger.info('route-certificate-issued', { host, source: issued.source });
}

/** A bad pair leaves the certificate as it is. */
export async function copySecrets(context: CertificateContext, route: Route, signal: AbortSignal): Promise<void> {
  const { host, certificate: chain, key = chain } = route;
  const nowMs = context.clock.wallTimeMs();
  const read = (secret: RouteSecret | undefined): string =>
    Buffer.from(context.store.view.get('secret', secret?.source ?? '')?.spec.data ?? '', 'base64').toString();
  const pair = parseCurrentPair({ host, certificatePem: read(chain), keyPem: read(key) }, nowMs);
  await updateCertificate(context, host, signal, (certificate) => {
    if ('problem' in pair) return { ...certificate, error: `Cannot use secret ${chain?.name ?? ''}: ${pair.problem}.` };
    const issued = { source: 'secret', ...pair, origin: originOf(route, undefined), obtainedAtMs: nowMs } as const;
    return { ...certificate, issued, error: '' };
  });
}
