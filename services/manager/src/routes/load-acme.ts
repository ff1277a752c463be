import { httpClient } from '../http-client.ts';
import type { AcmeAdapter } from './certificate-context.ts';

/** A cluster without ACME routes never loads the adapter. */
export async function loadAcme(): Promise<AcmeAdapter> {
  const { AcmeClient, checkHost, createDnsLookups, createDnsProvider } = await import('@skep/adapter-acme');
  return {
    authorityOf: (options) => new AcmeClient(httpClient, options),
    checkHost: (host, thumbprint, signal) => checkHost(httpClient, { host, thumbprint }, signal),
    dnsProviderOf: (options) => createDnsProvider(httpClient, options),
    dnsLookups: createDnsLookups(),
  };
}
