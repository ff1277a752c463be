import type { Ipv6Config } from '@skep/contracts';
import { containsIpv6, type Ipv6Range, parseIpv6Range } from '../ip/ipv6.ts';
import type { ProblemList } from './spec-problem.ts';

/**
 * At least as many addresses as any IPv4 subnet has, since each task's IPv6 address is found beside its other one; and
 * no wider than what a site is given.
 */
const PREFIX_LENGTH = { low: 48, high: 96 } as const;

/** Ranges whose addresses mean something else: unspecified, loopback and mapped ones, link-local, multicast. */
const RESERVED = ['::/8', 'fe80::/10', 'ff00::/8'].map(parseIpv6Range);

/** What is wrong with a network's IPv6 configuration. */
export function checkIpv6Config(list: ProblemList, path: string, config: Ipv6Config | undefined): void {
  if (config?.subnet === undefined) return;
  const range = parseIpv6Range(config.subnet);
  const wanted =
    `an IPv6 network in CIDR format with a prefix length from ${PREFIX_LENGTH.low} ` + `to ${PREFIX_LENGTH.high}`;
  const isOk = range !== undefined && isAssignable(range);
  list.check(isOk, `${path}.subnet`, config.subnet, wanted);
}

function isAssignable(range: Ipv6Range): boolean {
  if (range.prefixLength < PREFIX_LENGTH.low || range.prefixLength > PREFIX_LENGTH.high) return false;
  return !RESERVED.some((reserved) => reserved !== undefined && containsIpv6(reserved, range.base));
}
