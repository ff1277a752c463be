import { DEFAULT_RESERVED_RANGES, toReservedRanges } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { addressFindings } from './address-findings.ts';

describe("findings about a node's addresses", () => {
  it.each([
    ['10.198.0.2', DEFAULT_RESERVED_RANGES, ['reserved-range']],
    ['10.198.0.2', toReservedRanges('10.200.0.0/14'), []],
    ['10.198.0.3', toReservedRanges('10.200.0.0/14'), ['advertise-address']],
  ])('of %s, case %#', (nodeAddress, ranges, codes) => {
    const networks = [{ destination: '10.198.0.2/32', device: 'eth0' }];
    const findings = addressFindings({ nodeAddress, ranges }, [{ address: '10.198.0.2' }], networks);
    expect(findings.map(({ code }) => code)).toEqual(codes);
  });
});
