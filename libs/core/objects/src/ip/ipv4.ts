import { assert } from '@skep/base';

/**
 * IPv4 arithmetic. An address is an unsigned 32-bit number; plain arithmetic is used instead of bit operators, whose
 * results are signed in JavaScript.
 */

/** A range of addresses that share a prefix. Invariant: `base` is a multiple of the range's size. */
export interface Subnet {
  readonly base: number;
  /** 0 to 32. */
  readonly prefixLength: number;
}

const ADDRESS_PATTERN = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/;
const PREFIX_PATTERN = /^\d{1,2}$/;

/**
 * Reads "10.0.0.7". Undefined when the text is not an address. Unlike isIpv4, accepts leading zeros.
 *
 * This does not use ipaddr.js, because a worker parses every network's subnet for each DNS query. That library takes
 * three times as long for an address, five times for a subnet, and 300 times to refuse an IPv6 address. It also reads
 * "010" as octal.
 */
export function parseIpv4(text: string): number | undefined {
  const match = ADDRESS_PATTERN.exec(text);
  if (match === null) return undefined;
  let address = 0;
  for (const part of match.slice(1)) {
    const octet = Number(part);
    if (octet > 255) return undefined;
    address = address * 256 + octet;
  }
  return address;
}

/** Writes an address as "10.0.0.7". */
export function formatIpv4(address: number): string {
  const octets = [address / 0x100_0000, address / 0x1_0000, address / 0x100, address];
  return octets.map((octet) => Math.floor(octet) % 256).join('.');
}

/** How many addresses a prefix length leaves. */
export function addressCount(prefixLength: number): number {
  return 2 ** (32 - prefixLength);
}

/** Reads "10.0.0.0/24"; bits beyond the prefix are dropped. Undefined when the text is not a subnet. */
export function parseSubnet(text: string): Subnet | undefined {
  const [addressText = '', prefixText = '', ...rest] = text.split('/');
  const address = parseIpv4(addressText);
  if (address === undefined || rest.length > 0 || !PREFIX_PATTERN.test(prefixText)) return undefined;
  const prefixLength = Number(prefixText);
  if (prefixLength > 32) return undefined;
  return { base: address - (address % addressCount(prefixLength)), prefixLength };
}

/** Writes a subnet as "10.0.0.0/24". */
export function formatSubnet(subnet: Subnet): string {
  return `${formatIpv4(subnet.base)}/${subnet.prefixLength}`;
}

/** The first address after the subnet; may be 2^32. */
export function subnetEnd(subnet: Subnet): number {
  return subnet.base + addressCount(subnet.prefixLength);
}

/** Whether the address lies in the subnet. */
export function containsAddress(subnet: Subnet, address: number): boolean {
  return address >= subnet.base && address < subnetEnd(subnet);
}

/** Whether the two subnets share an address. */
export function subnetsOverlap(a: Subnet, b: Subnet): boolean {
  return a.base < subnetEnd(b) && b.base < subnetEnd(a);
}

/** Parses a subnet that has already been validated. */
export function mustParseSubnet(text: string): Subnet {
  const subnet = parseSubnet(text);
  assert(subnet !== undefined, `"${text}" must be an IPv4 subnet such as 10.0.0.0/24`);
  return subnet;
}

/** The first address that a host may have. */
export function firstAddress(subnet: Subnet): string {
  return formatIpv4(subnet.base + 1);
}
