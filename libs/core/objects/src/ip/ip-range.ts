import { isIpv4, isIpv6 } from './network-address.ts';

/** A range of IP addresses of one family. */
export interface IpRange {
  readonly bits: 32 | 128;
  readonly first: bigint;
  readonly prefixLength: number;
}

/** Takes "10.1.0.0/16" or one address apart, of either family; undefined when it is neither. */
export function parseIpRange(text: string): IpRange | undefined {
  const [address = '', prefix, ...rest] = text.split('/');
  const bits = isIpv4(address) ? 32 : isIpv6(address) ? 128 : undefined;
  if (bits === undefined || rest.length > 0) return undefined;
  if (prefix !== undefined && !(/^\d{1,3}$/.test(prefix) && Number(prefix) <= bits)) return undefined;
  return { bits, first: numberOf(address, bits), prefixLength: prefix === undefined ? bits : Number(prefix) };
}

/** Whether the address is in the range; one that can't be read is in none. */
export function containsIp(range: IpRange, address: string): boolean {
  const parsed = parseIpRange(address);
  if (parsed === undefined || parsed.bits !== range.bits || address.includes('/')) return false;
  const shift = BigInt(range.bits - range.prefixLength);
  return parsed.first >> shift === range.first >> shift;
}

function numberOf(address: string, bits: 32 | 128): bigint {
  if (bits === 32) return address.split('.').reduce((sum, part) => sum * 256n + BigInt(Number(part)), 0n);
  const [head = '', tail] = address.split('::');
  const groupsOf = (part: string): string[] => (part === '' ? [] : part.split(':'));
  const before = groupsOf(head);
  const after = tail === undefined ? [] : groupsOf(tail);
  const zeros = tail === undefined ? [] : Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].reduce((sum, group) => sum * 65_536n + BigInt(`0x${group}`), 0n);
}
