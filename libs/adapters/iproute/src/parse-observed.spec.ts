import { describe, expect, it } from 'vitest';
import {
  parseAddresses,
  parseContainerDevices,
  parseForwarding,
  parseLinks,
  parseNeighbours,
  parseRoutes,
  parseRules,
} from './parse-observed.ts';

// The fixtures are output of iproute2 6.1, cut down to the fields that matter and a few that must be ignored.

describe('parseLinks', () => {
  it('reads a physical device, a bridge and a VXLAN device that is its port', () => {
    const json = JSON.stringify([
      { ifindex: 2, ifname: 'eth0', flags: ['BROADCAST', 'UP'], mtu: 1500, address: '9a:f4:43:de:93:58' },
      {
        ifindex: 5,
        ifname: 'skb-abc',
        flags: ['BROADCAST'],
        mtu: 1450,
        address: '02:42:0a:00:09:01',
        linkinfo: { info_kind: 'bridge', info_data: { stp_state: 0, nf_call_iptables: 1, nf_call_ip6tables: 0 } },
      },
      {
        ifindex: 6,
        ifname: 'skv-abc',
        flags: ['UP'],
        mtu: 1450,
        master: 'skb-abc',
        address: 'ae:41:64:0f:ed:54',
        linkinfo: {
          info_kind: 'vxlan',
          info_data: { id: 4097, local: '10.251.0.1', port: 7789, learning: false, proxy: true },
          info_slave_kind: 'bridge',
          info_slave_data: { hairpin: false, learning: true },
        },
      },
    ]);
    expect(parseLinks(json)).toEqual([
      { name: 'eth0', index: 2, kind: '', mac: '9a:f4:43:de:93:58', mtuBytes: 1500, isUp: true },
      {
        name: 'skb-abc',
        index: 5,
        kind: 'bridge',
        mac: '02:42:0a:00:09:01',
        mtuBytes: 1450,
        isUp: false,
        callsIptables: true,
        callsIp6tables: false,
      },
      {
        name: 'skv-abc',
        index: 6,
        kind: 'vxlan',
        mac: 'ae:41:64:0f:ed:54',
        mtuBytes: 1450,
        isUp: true,
        master: 'skb-abc',
        vxlan: { vni: 4097, local: '10.251.0.1', port: 7789, learns: false, proxies: true },
        port: { hairpin: false, learns: true, isolated: false },
      },
    ]);
  });
});

describe('the other parsers', () => {
  it("read a container's veth devices", () => {
    const loopback = { ifindex: 1, ifname: 'lo', mtu: 65_536, addr_info: [{ family: 'inet', local: '127.0.0.1' }] };
    const eth1 = {
      ifindex: 28,
      link_index: 29,
      ifname: 'eth1',
      mtu: 1450,
      addr_info: [
        { family: 'inet', local: '10.0.9.20' },
        { family: 'inet6', local: 'fe80::1' },
      ],
    };
    expect(parseContainerDevices(JSON.stringify([loopback, eth1]))).toEqual([
      { name: 'eth1', peerIndex: 29, mtuBytes: 1450, addresses: ['10.0.9.20'] },
    ]);
  });

  it('read addresses, several to a device', () => {
    const json = JSON.stringify([
      { ifname: 'eth0', addr_info: [{ family: 'inet', local: '10.0.0.1', prefixlen: 24 }] },
      {},
      {
        ifname: 'lo',
        addr_info: [
          { family: 'inet', local: '127.0.0.1', prefixlen: 8 },
          { family: 'inet6', local: '::1', prefixlen: 128 },
        ],
      },
    ]);
    expect(parseAddresses(json)).toEqual([
      { device: 'eth0', address: '10.0.0.1', prefixLength: 24 },
      { device: 'lo', address: '127.0.0.1', prefixLength: 8 },
    ]);
  });

  it("read static forwarding entries, but not learned ones or a device's own", () => {
    const json = JSON.stringify([
      { mac: '33:33:00:00:00:01', ifname: 'eth0', flags: ['self'], state: 'permanent' },
      { mac: 'ae:41:64:0f:ed:54', ifname: 'skv-abc', flags: [], master: 'skb-abc', state: 'permanent' },
      { mac: '02:42:0a:00:09:0d', ifname: 'veth1', flags: [], master: 'skb-abc', state: '' },
      { mac: '02:42:0a:00:09:0c', ifname: 'skv-abc', flags: [], master: 'skb-abc', state: 'static' },
      { mac: '02:42:0a:00:09:0c', ifname: 'skv-abc', dst: '10.251.0.2', flags: ['self'], state: 'static' },
    ]);
    expect(parseForwarding(json)).toEqual([
      { device: 'skv-abc', mac: '02:42:0a:00:09:0c', table: 'bridge', destination: '' },
      { device: 'skv-abc', mac: '02:42:0a:00:09:0c', table: 'tunnel', destination: '10.251.0.2' },
    ]);
  });

  it('read neighbours, routes and empty output', () => {
    const neighbours = [{ dst: '10.0.9.12', dev: 'skv-abc', lladdr: '02:42:0a:00:09:0c', state: ['PERMANENT'] }];
    expect(parseNeighbours(JSON.stringify(neighbours))).toEqual([
      { device: 'skv-abc', address: '10.0.9.12', mac: '02:42:0a:00:09:0c' },
    ]);
    const routes = [
      { dst: 'default', gateway: '10.198.0.2', dev: 'skep-ing0', table: '4098' },
      { dst: '10.0.9.0/24', dev: 'skb-abc' },
    ];
    expect(parseRoutes(JSON.stringify(routes))).toEqual([
      { destination: 'default', gateway: '10.198.0.2', device: 'skep-ing0', table: '4098' },
      { destination: '10.0.9.0/24', gateway: '', device: 'skb-abc', table: 'main' },
    ]);
    expect(parseRoutes('\n')).toEqual([]);
  });

  it('read rules in the syntax of ip rule add', () => {
    const rules = [
      { priority: 0, src: 'all', table: 'local' },
      { priority: 96, not: null, src: 'all', fwmark: '0xd000000', fwmask: '0xff000000', goto: 98 },
      { priority: 97, src: 'all', fwmark: '0xd000002', fwmask: '0xff00ffff', table: '4098' },
      { priority: 98, src: 'all', nop: null },
    ];
    expect(parseRules(JSON.stringify(rules))).toEqual([
      { preference: 0, selector: 'lookup local' },
      { preference: 96, selector: 'not fwmark 0xd000000/0xff000000 goto 98' },
      { preference: 97, selector: 'fwmark 0xd000002/0xff00ffff lookup 4098' },
      { preference: 98, selector: 'nop' },
    ]);
  });
});
