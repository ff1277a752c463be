import type { DnsConfig } from '@skep/contracts';

/** The search domain of `withStartupDns`. The worker answers `NAME.skep.internal` as `NAME`. */
export const STARTUP_DOMAIN = 'skep.internal';

/**
 * The DNS settings for a standalone container on a cluster network. It starts with the engine's resolv.conf, which the
 * worker replaces a moment later. With these settings the engine's resolver forwards lookups to the worker at the
 * network's gateway until then. The search domain keeps it from answering short names itself: it knows only the
 * containers of one node, and prefers their addresses on the gateway bridge, where they cannot reach each other.
 */
export function withStartupDns({ nameservers, search, options }: DnsConfig, gateway: string): DnsConfig {
  return {
    nameservers: [gateway, ...nameservers],
    search: [STARTUP_DOMAIN, ...search],
    options: ['ndots:1', ...options],
  };
}

/** The user's own settings. The same object when `withStartupDns` was not applied. */
export function withoutStartupDns(dns: DnsConfig): DnsConfig {
  if (dns.search[0] !== STARTUP_DOMAIN) return dns;
  return { nameservers: dns.nameservers.slice(1), search: dns.search.slice(1), options: dns.options.slice(1) };
}
