import { parseIpv4 } from './ipv4.ts';
import { parseIpv6 } from './ipv6.ts';
import { isIpv4 } from './network-address.ts';

/** A range of IP addresses of one family. */
export interface IpRange {
  readonly bits: 32 | 128;
  readonly first: bigint;
  readonly prefixLength: number;
}

/** Takes "10.1.0.0/16" or one address apart, of either family; undefined when it is neither. */
export function parseIpRange(text: string): IpRange | undefined {
  const [address = '', prefix, ...rest] = text.split('/');
  const bits = isIpv4(address) ? 32 : 128;
  const first = bits === 32 ? parseIpv4(address) : parseIpv6(address);
  if (first === undefined || rest.length > 0) return undefined;
  if (prefix !== undefined && !(/^\d{1,3}$/.test(prefix) && Number(prefix) <= bits)) return undefined;
  return { bits, first: BigInt(first), prefixLength: prefix === undefined ? bits : Number(prefix) };
}

/** Whether the address is in the range; one that can't be read is in none. */
export function containsIp(range: IpRange, address: string): boolean {
  const parsed = parseIpRange(address);
  if (parsed === undefined || parsed.bits !== range.bits || address.includes('/')) return false;
  const shift = BigInt(range.bits - range.prefixLength);
  return parsed.first >> shift === range.first >> shift;
}
