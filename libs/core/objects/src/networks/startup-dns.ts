import type { DnsConfig } from '@skep/contracts';
import { parseIpv4 } from '../ip/ipv4.ts';
import { formatIpv6 } from '../ip/ipv6.ts';

/** The search domain of `withStartupDns`. The worker answers `NAME.skep.internal` as `NAME`. */
export const STARTUP_DOMAIN = 'skep.internal';
const IPV4_MAPPED_PREFIX = 0xffffn << 32n;

/**
 * The DNS settings for a standalone container on a cluster network. It starts with the engine's resolv.conf, which the
 * worker replaces a moment later. With these settings the engine's resolver forwards lookups to the worker at the
 * network's gateway until then. The search domain keeps it from answering short names itself: it knows only the
 * containers of one node, and prefers their addresses on the gateway bridge, where they cannot reach each other.
 *
 * Engines before 26 with the fix for CVE-2024-29018 forward nothing while a container has only internal networks.
 * They do list IPv6 servers in its resolv.conf, after their own (`rebuildDNS` in libnetwork). So `hasFallback` adds the
 * gateway again as an IPv4-mapped address, which the container then asks directly.
 */
export function withStartupDns(
  { nameservers, search, options }: DnsConfig,
  gateway: string,
  hasFallback: boolean,
): DnsConfig {
  return {
    nameservers: [gateway, ...(hasFallback ? [mappedAddressOf(gateway)] : []), ...nameservers],
    search: [STARTUP_DOMAIN, ...search],
    options: ['ndots:1', ...options],
  };
}

/** The user's own settings. The same object when `withStartupDns` was not applied. */
export function withoutStartupDns(dns: DnsConfig): DnsConfig {
  if (dns.search[0] !== STARTUP_DOMAIN) return dns;
  const [gateway = '', ...others] = dns.nameservers;
  const nameservers = others.filter((server) => server !== mappedAddressOf(gateway));
  return { nameservers, search: dns.search.slice(1), options: dns.options.slice(1) };
}

/** In hexadecimal groups, because those engines do not recognise the form with dots. */
function mappedAddressOf(ipv4: string): string {
  return formatIpv6(IPV4_MAPPED_PREFIX | BigInt(parseIpv4(ipv4) ?? 0));
}
