import type { DnsProvider, DnsProviderOptions, HttpClient } from '@skep/ports';
import { CloudflareProvider } from './cloudflare.ts';
import { createHttpreqProvider } from './httpreq.ts';

export function createDnsProvider(http: HttpClient, { provider, credentials }: DnsProviderOptions): DnsProvider {
  if (provider === 'cloudflare') return new CloudflareProvider(http, credentials);
  return createHttpreqProvider(http, provider, credentials);
}
