import type { ObservedLink } from '@skep/adapter-iproute';
import { describe, expect, it } from 'vitest';
import { type DesiredLinks, ipv6Devices, planLinks } from './link-plan.ts';

const desired: DesiredLinks = {
  bridges: [
    {
      name: 'skb-a',
      mac: '02:42:0a:00:09:01',
      mtuBytes: 1450,
      address: '10.0.9.1',
      prefixLength: 24,
      callsIptables: false,
    },
  ],
  tunnels: [
    {
      name: 'skv-a',
      vni: 4097,
      local: '10.1.0.1',
      port: 7789,
      mtuBytes: 1450,
      use: { kind: 'bridged', bridge: 'skb-a', hasIpv6: false },
    },
    {
      name: 'skep-ing0',
      vni: 4096,
      local: '10.1.0.1',
      port: 7789,
      mtuBytes: 1450,
      use: { kind: 'routed', mac: '02:4d:00:00:00:01', address: '10.198.0.1', prefixLength: 16 },
    },
  ],
};

const bridge: ObservedLink = {
  name: 'skb-a',
  index: 5,
  kind: 'bridge',
  mac: '02:42:0a:00:09:01',
  mtuBytes: 1450,
  isUp: true,
  callsIptables: false,
};
const tunnel: ObservedLink = {
  name: 'skv-a',
  index: 6,
  kind: 'vxlan',
  mac: 'ae:00:00:00:00:01',
  mtuBytes: 1450,
  isUp: true,
  master: 'skb-a',
  vxlan: { vni: 4097, local: '10.1.0.1', port: 7789, learns: false, proxies: true },
  port: { hairpin: false, learns: false, isolated: false },
};
const mesh: ObservedLink = {
  name: 'skep-ing0',
  index: 7,
  kind: 'vxlan',
  mac: '02:4d:00:00:00:01',
  mtuBytes: 1450,
  isUp: true,
  vxlan: { vni: 4096, local: '10.1.0.1', port: 7789, learns: false, proxies: false },
};
const addresses = [
  { device: 'skb-a', address: '10.0.9.1', prefixLength: 24 },
  { device: 'skep-ing0', address: '10.198.0.1', prefixLength: 16 },
];

describe('planLinks', () => {
  it('creates everything on a bare node, bridges before their ports', () => {
    expect(planLinks(desired, { links: [], addresses: [] })).toEqual({
      ip: [
        'link add name skb-a address 02:42:0a:00:09:01 mtu 1450 type bridge stp_state 0 mcast_snooping 0',
        'link set skb-a up',
        'address replace 10.0.9.1/24 dev skb-a',
        'link add name skv-a mtu 1450 type vxlan id 4097 local 10.1.0.1 dstport 7789 nolearning proxy ttl 64',
        'link set skv-a master skb-a',
        'link set skv-a up',
        'link add name skep-ing0 address 02:4d:00:00:00:01 mtu 1450 type vxlan id 4096 local ' +
          '10.1.0.1 dstport 7789 nolearning ttl 64',
        'link set skep-ing0 up',
        'address replace 10.198.0.1/16 dev skep-ing0',
      ],
      bridge: ['link set dev skv-a learning off'],
      ipv6: [],
    });
  });

  it('unsets and sets the source address of a tunnel in place', () => {
    const plan = (wanted, local) => {
      const tunnels = [{ ...desired.tunnels[1], local: wanted }];
      return planLinks({ bridges: [], tunnels }, { links: [{ ...mesh, vxlan: { ...mesh.vxlan, local } }], addresses })
        .ip;
    };
    expect(plan('', '10.1.0.1')).toEqual(['link set skep-ing0 type vxlan local 0.0.0.0']);
    expect(plan('10.1.0.1', '')).toEqual(['link set skep-ing0 type vxlan local 10.1.0.1']);
  });

  it('replaces a wrong IPv6 address in a separate batch, and leaves the IPv4 address alone', () => {
    const [own, tunnels] = [desired.bridges[0], desired.tunnels];
    if (own === undefined) throw new Error('there is a bridge');
    const dual: DesiredLinks = {
      bridges: [{ ...own, callsIptables: true, ipv6: { address: 'fd00:9::1', prefixLength: 64 } }],
      tunnels: tunnels.map((one) =>
        one.use.kind === 'bridged' ? { ...one, use: { ...one.use, hasIpv6: true } } : one,
      ),
    };
    const links = [{ ...bridge, callsIptables: true }, tunnel, mesh];
    const old = { device: 'skb-a', address: 'fd00:8::1', prefixLength: 64 };
    const plan = planLinks(dual, { links, addresses: [...addresses, old] });
    expect(plan.ip).toEqual(['link set skb-a type bridge nf_call_ip6tables 1']);
    expect(plan.ipv6).toEqual(['address del fd00:8::1/64 dev skb-a', 'address replace fd00:9::1/64 dev skb-a nodad']);
    expect(ipv6Devices(dual)).toEqual(['skb-a', 'skv-a']);
    const right = { device: 'skb-a', address: 'fd00:9::1', prefixLength: 64 };
    expect(planLinks(dual, { links, addresses: [...addresses, right] }).ipv6).toEqual([]);
  });

  it('plans nothing when the devices are correct', () => {
    const links = [bridge, tunnel, mesh];
    expect(planLinks(desired, { links, addresses })).toEqual({ ip: [], bridge: [], ipv6: [] });
  });

  it.each([
    { name: 'a bridge that is down', links: [{ ...bridge, isUp: false }, tunnel, mesh], want: ['link set skb-a up'] },
    {
      name: "a bridge that took a port's hardware address",
      links: [{ ...bridge, mac: 'ae:00:00:00:00:02' }, tunnel, mesh],
      want: ['link set skb-a address 02:42:0a:00:09:01'],
    },
    {
      name: 'a smaller underlay',
      links: [bridge, { ...tunnel, mtuBytes: 1400 }, { ...mesh, mtuBytes: 1400 }],
      want: ['link set skv-a mtu 1450', 'link set skep-ing0 mtu 1450'],
    },
  ])('repairs $name', ({ links, want }) => {
    expect(planLinks(desired, { links, addresses }).ip).toEqual(want);
  });

  it('reattaches a tunnel that lost its bridge, and disables learning on it', () => {
    const { name, index, kind, mac, mtuBytes, isUp, vxlan } = tunnel;
    const alone = { name, index, kind, mac, mtuBytes, isUp, ...(vxlan === undefined ? {} : { vxlan }) };
    expect(planLinks(desired, { links: [bridge, alone, mesh], addresses })).toEqual({
      ip: ['link set skv-a master skb-a'],
      bridge: ['link set dev skv-a learning off'],
      ipv6: [],
    });
  });

  it('recreates a tunnel whose port has changed, since that cannot be set later', () => {
    const moved = { ...mesh, vxlan: { ...mesh.vxlan, port: 4789 } } as ObservedLink;
    expect(planLinks(desired, { links: [bridge, tunnel, moved], addresses }).ip).toEqual([
      'link del skep-ing0',
      expect.stringMatching(/^link add name skep-ing0 .* dstport 7789 /),
      'link set skep-ing0 up',
      'address replace 10.198.0.1/16 dev skep-ing0',
    ]);
  });

  it('replaces a wrong address', () => {
    const wrong = [{ device: 'skb-a', address: '10.0.9.7', prefixLength: 24 }, ...addresses.slice(1)];
    expect(planLinks(desired, { links: [bridge, tunnel, mesh], addresses: wrong }).ip).toEqual([
      'address del 10.0.9.7/24 dev skb-a',
      'address replace 10.0.9.1/24 dev skb-a',
    ]);
  });

  it('enables nf_call_iptables on bridges that need it', () => {
    const [first] = desired.bridges;
    const wanting = { bridges: [{ ...first, callsIptables: true }], tunnels: [] } as DesiredLinks;
    expect(planLinks(wanting, { links: [bridge], addresses }).ip).toEqual([
      'link set skb-a type bridge nf_call_iptables 1',
    ]);
    const calling = { ...bridge, callsIptables: true };
    expect(planLinks(wanting, { links: [calling], addresses }).ip).toEqual([]);
  });
});
