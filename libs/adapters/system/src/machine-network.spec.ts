import { describe, expect, it } from 'vitest';
import { toMachineNetworks } from './machine-network.ts';

const ROUTES = `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
tun0\t0000C60A\t00000000\t0001\t0\t0\t0\t00F0FFFF\t0\t0\t0
skep-ing0\t0000C60A\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
*\t0000C40A\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
`;

describe("a machine's networks", () => {
  it("are its addresses and routes, without blackholes and leftovers of Skep's devices", () => {
    const addresses = ['eth0', 'skep-gw0', 'skb-abc', 'skw1-abc'].map((interfaceName) => ({
      interfaceName,
      address: '10.199.0.1',
      prefixLength: 20,
    }));
    expect(toMachineNetworks(addresses, ROUTES)).toEqual([
      { destination: '10.199.0.1/32', device: 'eth0' },
      { destination: '10.198.0.0/20', device: 'tun0' },
    ]);
  });
});
