export { AcmeClient } from './acme-client.ts';
export { checkHost } from './host-check.ts';
