import type { NetworkSpec } from '@skep/contracts';
import { type Parsed, present, problem, value } from './parsed.ts';

/**
 * Splits a network's subnets into at most one IPv4 and one IPv6 subnet, as Docker does. The cluster allocates missing
 * ones, and spec validation checks the given ones.
 */
export function sortSubnets(given: readonly string[], hasIpv6: boolean): Parsed<Pick<NetworkSpec, 'subnet' | 'ipv6'>> {
  const [subnet, ...others] = given.filter((text) => !text.includes(':'));
  const [ipv6Subnet, ...ipv6Others] = given.filter((text) => text.includes(':'));
  if (others.length + ipv6Others.length > 0) return problem('at most one IPv4 and one IPv6 subnet');
  if (ipv6Subnet !== undefined && !hasIpv6) {
    return problem('IPv6 to be enabled for an IPv6 subnet (--ipv6 or enable_ipv6: true)');
  }
  return value({
    ...present('subnet', subnet),
    ...present('ipv6', hasIpv6 ? present('subnet', ipv6Subnet) : undefined),
  });
}
