import ipaddr from 'ipaddr.js';
import { formatIpv4, parseIpv4, parseSubnet, type Subnet } from './ipv4.ts';

/** True for an IPv4 address in its usual four decimal numbers. */
export function isIpv4(text: string): boolean {
  const address = parseIpv4(text);
  return address !== undefined && formatIpv4(address) === text;
}

/** True for an IPv6 address. A zone and an IPv4 tail are refused, although the library takes them. */
export function isIpv6(text: string): boolean {
  return /^[0-9a-f:]+$/i.test(text) && ipaddr.IPv6.isValid(text);
}

/** True for either kind of address. */
export function isIpAddress(text: string): boolean {
  return isIpv4(text) || isIpv6(text);
}

/** Like parseSubnet, but the address must pass isIpv4. `isBase` says that it has no bits beyond the prefix. */
export function parseCidr(text: string): (Subnet & { readonly isBase: boolean }) | undefined {
  const [address = ''] = text.split('/');
  const subnet = isIpv4(address) ? parseSubnet(text) : undefined;
  return subnet && { ...subnet, isBase: subnet.base === parseIpv4(address) };
}
