import { describe, expect, it } from 'vitest';
import {
  DEFAULT_RESERVED_RANGES,
  findReservedOverlap,
  findReservedRangeProblem,
  suggestReservedRange,
  toReservedRanges,
} from './reserved-ranges.ts';

const on = (...destinations) => destinations.map((destination) => ({ destination, device: 'eth0' }));

describe('reserved ranges', () => {
  it.each([
    [undefined, ['10.196.0.0/15', '10.198.0.0/16', '10.199.0.0/20', '10.199.16.0/20']],
    ['172.28.0.0/14', ['172.28.0.0/15', '172.30.0.0/16', '172.31.0.0/20', '172.31.16.0/20']],
  ])('are parts of %s', (whole, parts) => {
    const { tunnels, mesh, gateway, dualGateway } = toReservedRanges(whole);
    expect([tunnels, mesh, gateway, dualGateway]).toEqual(parts);
  });

  it.each([
    ['10.200.0.0/16', 'Use an IPv4 /14'],
    ['fd00::/14', 'Use an IPv4 /14'],
    ['', 'Use an IPv4 /14'],
    ['8.8.0.0/14', 'Use a part of 10.0.0.0/8'],
    ['192.168.0.0/14', 'Use a part of 10.0.0.0/8'],
    ['10.201.0.0/14', 'Use 10.200.0.0/14.'],
  ])('cannot be "%s"', (text, remedy) => {
    expect(findReservedRangeProblem(text)).toContain(remedy);
  });

  it.each(['10.198.0.2/32', '10.197.255.0/24', '10.199.31.0/24', '10.196.0.0/14'])('overlap %s', (destination) => {
    expect(findReservedOverlap(DEFAULT_RESERVED_RANGES, on('192.168.0.0/24', destination))).toContain(
      'on eth0 overlaps',
    );
  });

  it('overlap neither wide routes, their neighbours, the unused rest of the /14, nor IPv6', () => {
    const networks = on('0.0.0.0/0', '10.0.0.0/8', '10.192.0.0/13', '10.195.255.0/24', '10.199.32.0/19', 'fd00::/64');
    expect(findReservedOverlap(DEFAULT_RESERVED_RANGES, networks)).toBeUndefined();
  });

  it('are suggested where the machine has nothing', () => {
    const suggested = suggestReservedRange(on('10.198.0.0/20', '10.200.0.0/20'));
    expect([suggested, findReservedRangeProblem(suggested)]).toEqual(['10.52.0.0/14', undefined]);
  });
});
