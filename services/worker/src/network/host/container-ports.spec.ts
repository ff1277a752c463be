import type { ObservedLink } from '@skep/adapter-iproute';
import { describe, expect, it } from 'vitest';
import { type BridgesByNetwork, needsResync, planGatewayPorts, planPorts } from './container-ports.ts';
import type { LocalContainer } from '../model/local-containers.ts';

const bridges: BridgesByNetwork = new Map([
  [
    'skep-a',
    {
      name: 'skb-a',
      mac: '02:42:0a:00:09:01',
      mtuBytes: 1450,
      address: '10.0.9.1',
      prefixLength: 24,
      callsIptables: false,
    },
  ],
]);
const container: LocalContainer = {
  taskId: 't1',
  containerId: 'c1',
  pid: 7,
  namespace: 'net:[1]',
  addresses: { 'skep-a': '10.0.9.20', bridge: '172.17.0.2' },
  ipv6Addresses: {},
};
const eth0 = { name: 'eth0', peerIndex: 21, mtuBytes: 1500, addresses: ['172.17.0.2'] };
const eth1 = { name: 'eth1', peerIndex: 22, mtuBytes: 1450, addresses: ['10.0.9.20'] };

function veth(index: number, facts: Partial<ObservedLink> = {}): ObservedLink {
  return { name: `veth${index}`, index, kind: 'veth', mac: '02::1', mtuBytes: 1450, isUp: true, ...facts };
}

describe("containers' ports", () => {
  it.each([
    { name: 'are right', port: veth(22, { master: 'skb-a' }), want: false },
    { name: 'are on no bridge', port: veth(22), want: true },
    { name: 'are on another bridge', port: veth(22, { master: 'docker0' }), want: true },
    { name: 'have a larger MTU than the bridge', port: veth(22, { master: 'skb-a', mtuBytes: 1500 }), want: true },
  ])('need a resync when they $name: $want', ({ port, want }) => {
    expect(needsResync(bridges, [veth(21, { master: 'docker0' }), port], [container])).toBe(want);
  });

  it('are left alone when they are correct or belong to other networks', () => {
    const links = [veth(21, { master: 'docker0', mtuBytes: 1500 }), veth(22, { master: 'skb-a' })];
    expect(planPorts(bridges, links, container, [eth0, eth1])).toEqual({ host: [], inside: [] });
  });

  it('are reattached to their bridge, matched by the address of their peer device', () => {
    const links = [veth(21), veth(22, { isUp: false })];
    expect(planPorts(bridges, links, container, [eth0, eth1])).toEqual({
      host: ['link set veth22 master skb-a', 'link set veth22 up'],
      inside: [],
    });
  });

  it('get the MTU of their bridge at both ends', () => {
    const links = [veth(22, { master: 'skb-a', mtuBytes: 1500 })];
    expect(planPorts(bridges, links, container, [{ ...eth1, mtuBytes: 1500 }])).toEqual({
      host: ['link set veth22 mtu 1450'],
      inside: ['link set eth1 mtu 1450'],
    });
  });

  it('are isolated from each other on the gateway bridge exactly while br_netfilter is absent', () => {
    const port = { hairpin: true, learns: true, isolated: false };
    const links = [
      veth(21, { master: 'skep-gw0', port }),
      veth(22, { master: 'skep-gw6', port: { ...port, isolated: true } }),
      veth(23, { master: 'skb-a', port: { ...port, hairpin: false } }),
    ];
    expect(planGatewayPorts(links, true)).toEqual(['link set dev veth21 hairpin on isolated on']);
    expect(planGatewayPorts(links, false)).toEqual(['link set dev veth22 hairpin on isolated off']);
  });

  it('are skipped when either end of the veth pair is gone', () => {
    expect(planPorts(bridges, [], container, [eth1])).toEqual({ host: [], inside: [] });
    expect(planPorts(bridges, [veth(22)], container, [])).toEqual({ host: [], inside: [] });
  });
});
