import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { containsIpv6, formatIpv6, formatIpv6Range, ipv6RangeEnd, parseIpv6, parseIpv6Range } from './ipv6.ts';

describe('IPv6 text', () => {
  it.each([
    { text: '::', value: 0n, canonical: '::' },
    { text: '::1', value: 1n, canonical: '::1' },
    { text: 'FD00::7', value: (0xfd00n << 112n) + 7n, canonical: 'fd00::7' },
    { text: 'fd00:0:0:1:0:0:0:7', value: undefined, canonical: 'fd00:0:0:1::7' },
    { text: '1:0:0:2:0:0:3:4', value: undefined, canonical: '1::2:0:0:3:4' },
    { text: '1:0:2:3:4:5:6:7', value: undefined, canonical: '1:0:2:3:4:5:6:7' },
    { text: '2001:db8::', value: 0x20010db8n << 96n, canonical: '2001:db8::' },
    { text: '1::', value: 1n << 112n, canonical: '1::' },
  ])('$text is read, and written as $canonical', ({ text, value, canonical }) => {
    const parsed = parseIpv6(text);
    if (value !== undefined) expect(parsed).toBe(value);
    expect(formatIpv6(parsed ?? -1n)).toBe(canonical);
  });

  it('is not read when it is something else', () => {
    for (const text of ['', '10.0.0.1', '1:2:3', '1::2::3', '::10.0.0.1', 'fe80::1%eth0', 'g::']) {
      expect(parseIpv6(text), text).toBeUndefined();
    }
  });

  it('comes back as it was for every address', () => {
    fc.assert(
      fc.property(fc.bigInt({ min: 0n, max: (1n << 128n) - 1n }), (address) => {
        expect(parseIpv6(formatIpv6(address))).toBe(address);
      }),
    );
  });
});

describe('an IPv6 range', () => {
  it('drops the bits beyond its prefix', () => {
    const range = parseIpv6Range('fd00:1:2:3::77/64');
    expect(range && formatIpv6Range(range)).toBe('fd00:1:2:3::/64');
    expect(range && formatIpv6(ipv6RangeEnd(range))).toBe('fd00:1:2:4::');
  });

  it('holds its addresses and no others', () => {
    const range = parseIpv6Range('fd00::/64') ?? { base: -1n, prefixLength: 0 };
    expect(containsIpv6(range, parseIpv6('fd00::ffff:ffff:ffff:ffff') ?? -1n)).toBe(true);
    expect(containsIpv6(range, parseIpv6('fd00:0:0:1::') ?? -1n)).toBe(false);
  });

  it.each(['fd00::', 'fd00::/129', 'fd00::/', '10.0.0.0/8', 'fd00::/6 4'])('is not read from "%s"', (text) => {
    expect(parseIpv6Range(text)).toBeUndefined();
  });
});
