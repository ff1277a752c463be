export { AcmeClient } from './acme-client.ts';
export { createDnsLookups } from './dns/lookups.ts';
export { createDnsProvider } from './dns/providers.ts';
export { checkHost } from './host-check.ts';
