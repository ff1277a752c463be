import { describe, expect, it } from 'vitest';
import { findUnderlay } from './underlay.ts';

const links = [
  { name: 'lo', mtuBytes: 65_536 },
  { name: 'tun0', mtuBytes: 1_280 },
];
const addresses = [
  { device: 'lo', address: '10.9.9.9' },
  { device: 'tun0', address: '100.64.0.5' },
];

describe('the underlay', () => {
  it.each([
    ['127.0.0.1', 'lo', 1_500],
    ['127.0.0.2', 'lo', 1_500],
    ['10.9.9.9', 'lo', 1_500],
    ['100.64.0.5', 'tun0', 1_280],
  ])('of %s is %s, with an MTU of %i', (address, name, mtuBytes) => {
    expect(findUnderlay(links, addresses, address)).toEqual({ name, mtuBytes });
  });
});
