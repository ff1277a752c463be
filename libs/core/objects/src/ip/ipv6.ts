import ipaddr from 'ipaddr.js';
import { isIpv6 } from './network-address.ts';

/**
 * IPv6 arithmetic. An address is an unsigned 128-bit bigint. Text that is written is in the form of RFC 5952, so that
 * two texts of one address are equal.
 */

/** A range of addresses that share a prefix. Invariant: `base` is a multiple of the range's size. */
export interface Ipv6Range {
  readonly base: bigint;
  /** 0 to 128. */
  readonly prefixLength: number;
}

const ADDRESS_BITS = 128;
const GROUP_COUNT = 8;
const GROUP_BITS = 16n;
const GROUP_MASK = 0xffffn;

/** Reads "fd00::7". Undefined when the text is not an address. */
export function parseIpv6(text: string): bigint | undefined {
  if (!isIpv6(text)) return undefined;
  return ipaddr.IPv6.parse(text).parts.reduce((value, group) => (value << GROUP_BITS) | BigInt(group), 0n);
}

/** Writes an address as "fd00::7": lower case, the longest run of two or more zero groups, the first of equals, cut. */
export function formatIpv6(address: bigint): string {
  const groups = Array.from({ length: GROUP_COUNT }, (_, index) => {
    return Number((address >> (GROUP_BITS * BigInt(GROUP_COUNT - 1 - index))) & GROUP_MASK);
  });
  return new ipaddr.IPv6(groups).toRFC5952String();
}

/** Reads "fd00::/64"; bits beyond the prefix are dropped. Undefined when the text is not a range. */
export function parseIpv6Range(text: string): Ipv6Range | undefined {
  const [addressText = '', prefixText = '', ...rest] = text.split('/');
  const address = parseIpv6(addressText);
  if (address === undefined || rest.length > 0 || !/^[0-9]{1,3}$/.test(prefixText)) return undefined;
  const prefixLength = Number(prefixText);
  if (prefixLength > ADDRESS_BITS) return undefined;
  return { base: address - (address % ipv6AddressCount(prefixLength)), prefixLength };
}

/** Writes a range as "fd00::/64". */
export function formatIpv6Range(range: Ipv6Range): string {
  return `${formatIpv6(range.base)}/${range.prefixLength}`;
}

/** How many addresses a prefix length leaves. */
export function ipv6AddressCount(prefixLength: number): bigint {
  return 1n << BigInt(ADDRESS_BITS - prefixLength);
}

/** The first address after the range; may be 2^128. */
export function ipv6RangeEnd(range: Ipv6Range): bigint {
  return range.base + ipv6AddressCount(range.prefixLength);
}

/** Whether the address lies in the range. */
export function containsIpv6(range: Ipv6Range, address: bigint): boolean {
  return address >= range.base && address < ipv6RangeEnd(range);
}

/** Whether two ranges have an address in common. */
export function ipv6RangesOverlap(a: Ipv6Range, b: Ipv6Range): boolean {
  return a.base < ipv6RangeEnd(b) && b.base < ipv6RangeEnd(a);
}
