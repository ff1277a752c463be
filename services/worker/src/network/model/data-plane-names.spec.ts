import { DEFAULT_RESERVED_RANGES } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import {
  bridgeName,
  endpointMac,
  engineNetworkName,
  meshAddress,
  meshMac,
  peerMark,
  peerRouteTable,
  tunnelName,
  tunnelAddress,
  wireguardDevice,
  wireguardPort,
} from './data-plane-names.ts';

describe('names', () => {
  it("of devices fit the kernel's length limit, and differ by network and kind", () => {
    const id = 'k3j9x0q1w2e3r4t5y6u7i8o9p';
    expect(bridgeName(id)).toBe('skb-k3j9x0q1w2e');
    expect(tunnelName(id)).toBe('skv-k3j9x0q1w2e');
    expect(engineNetworkName(id)).toBe('skep-k3j9x0q1w2e3');
  });
});

describe('addresses', () => {
  it('for MAC are derived from the IPv4 address, as the engine derives them', () => {
    expect(endpointMac('10.0.9.12')).toBe('02:42:0a:00:09:0c');
    expect(endpointMac('255.255.255.255')).toBe('02:42:ff:ff:ff:ff');
  });

  it.each([
    { index: 1, address: '10.198.0.1', mac: '02:4d:00:00:00:01', mark: 0x0d000001 },
    { index: 256, address: '10.198.1.0', mac: '02:4d:00:00:01:00', mark: 0x0d000100 },
    { index: 65_534, address: '10.198.255.254', mac: '02:4d:00:00:ff:fe', mark: 0x0d00fffe },
  ])('of node $index in the mesh follow from its index', ({ index, address, mac, mark }) => {
    expect(meshAddress(index, DEFAULT_RESERVED_RANGES)).toBe(address);
    expect(meshMac(index)).toBe(mac);
    expect(peerMark(index)).toBe(mark);
    expect(peerRouteTable(index)).toBeLessThan(2 ** 32);
  });

  it('in WireGuard tunnels, and device and port, follow from the mesh index and key slot', () => {
    expect([tunnelAddress(1, 0, DEFAULT_RESERVED_RANGES), tunnelAddress(256, 1, DEFAULT_RESERVED_RANGES)]).toEqual([
      '10.196.0.1',
      '10.197.1.0',
    ]);
    expect(wireguardDevice('3x9k2m1p0q8r7s6t5u4v3w2y1', 1)).toBe('skw1-3x9k2m1p0q');
    expect(wireguardPort(7789, 1)).toBe(7791);
  });

  it.each([0, -1, 65_535, 1.5])('do not exist for index %d', (index) => {
    expect(() => meshAddress(index, DEFAULT_RESERVED_RANGES)).toThrow(/mesh index/);
  });
});
