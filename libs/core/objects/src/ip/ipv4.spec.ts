import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  containsAddress,
  firstAddress,
  formatIpv4,
  formatSubnet,
  mustParseSubnet,
  parseIpv4,
  parseSubnet,
  subnetsOverlap,
} from './ipv4.ts';
import { isIpv4 } from './network-address.ts';

const anAddress = fc.integer({ min: 0, max: 0xffff_ffff });
const aSubnet = fc
  .tuple(anAddress, fc.integer({ min: 0, max: 32 }))
  .map(([address, prefixLength]) => `${formatIpv4(address)}/${prefixLength}`);

describe('ipv4', () => {
  it('reads back any address it has written', () => {
    fc.assert(fc.property(anAddress, (address) => parseIpv4(formatIpv4(address)) === address));
  });

  it.each([
    ['10.0.0.0/24', '10.0.0.0/24'],
    ['10.0.0.77/24', '10.0.0.0/24'],
    ['255.255.255.255/32', '255.255.255.255/32'],
    ['192.168.3.4/0', '0.0.0.0/0'],
  ])('reads %s as the subnet %s', (text, subnet) => {
    const parsed = parseSubnet(text);
    expect(parsed && formatSubnet(parsed)).toBe(subnet);
  });

  it.each(['', '10.0.0.0', '10.0.0/24', '10.0.0.256/24', '10.0.0.0/33', '10.0.0.0/', '10.0.0.0/24/1', 'a.b.c.d/8'])(
    'refuses "%s" as a subnet',
    (text) => {
      expect(parseSubnet(text)).toBeUndefined();
    },
  );

  it('finds that subnets overlap exactly when one holds the first address of the other', () => {
    fc.assert(
      fc.property(aSubnet, aSubnet, (left, right) => {
        const [a, b] = [parseSubnet(left), parseSubnet(right)];
        if (a === undefined || b === undefined) return false;
        return subnetsOverlap(a, b) === (containsAddress(a, b.base) || containsAddress(b, a.base));
      }),
    );
  });
});

describe('parseIpv4', () => {
  it('come back as they were written', () => {
    fc.assert(
      fc.property(fc.ipV4(), (text) => {
        expect(formatIpv4(parseIpv4(text) ?? Number.NaN)).toBe(text);
      }),
    );
  });

  it('accepts leading zeros, which isIpv4 rejects', () => {
    expect([parseIpv4('010.0.0.1'), isIpv4('010.0.0.1')]).toEqual([0x0a00_0001, false]);
  });

  it.each(['', '10.0.0', '10.0.0.0.1', '10.0.0.256', '10.0.0.-1', '10.0.0.x', 'fd00::1'])(
    'do not look like "%s"',
    (text) => {
      expect(parseIpv4(text)).toBeUndefined();
    },
  );
});

describe('parseSubnet', () => {
  it.each(['10.0.0.0', '10.0.0.0/33', '10.0.0.0/x', '10.0.0/8', '10.0.0.0/8/8'])('do not look like "%s"', (text) => {
    expect(parseSubnet(text)).toBeUndefined();
  });

  it.each([
    { subnet: '10.0.9.0/24', address: '10.0.9.255', want: true },
    { subnet: '10.0.9.0/24', address: '10.0.10.0', want: false },
    { subnet: '10.199.7.9/20', address: '10.199.15.1', want: true },
    { subnet: '0.0.0.0/0', address: '255.255.255.255', want: true },
    { subnet: '10.0.0.1/32', address: '10.0.0.2', want: false },
  ])('$subnet contains $address: $want', ({ subnet, address, want }) => {
    expect(containsAddress(mustParseSubnet(subnet), parseIpv4(address) ?? Number.NaN)).toBe(want);
  });

  it('begin one above their lowest address', () => {
    expect(firstAddress(mustParseSubnet('10.199.0.0/20'))).toBe('10.199.0.1');
  });
});
