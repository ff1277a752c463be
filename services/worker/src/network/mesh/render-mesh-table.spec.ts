import { toReservedRanges } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { ipv4Family, IPV6 } from '../model/address-family.ts';
import type { MeshPort } from './mesh-port.ts';
import { renderIpv6GatewayTable } from '../filter/render-ipv6-gateway-table.ts';
import { type MeshTableInput, renderGuardTable, renderMeshTable } from './render-mesh-table.ts';

const even = (taskId: string) => ({ taskId, weight: 1 });

const input: MeshTableInput = {
  nodeAddress: '10.1.0.3',
  peers: [
    { meshIndex: 1, address: '10.1.0.1' },
    { meshIndex: 300, address: '10.1.0.2' },
  ],
  ports: [
    {
      protocol: 'tcp',
      publishedPort: 8080,
      targetPort: 80,
      localBackends: [{ ...even('a'), address: '10.199.0.2' }],
      remoteBackends: [
        { ...even('b'), meshIndex: 1 },
        { ...even('c'), meshIndex: 1 },
        { ...even('d'), meshIndex: 300 },
      ],
      staysWithClient: false,
    },
    {
      protocol: 'udp',
      publishedPort: 53,
      targetPort: 5353,
      localBackends: [],
      remoteBackends: [{ ...even('e'), meshIndex: 1 }],
      staysWithClient: false,
    },
    {
      protocol: 'tcp',
      publishedPort: 9090,
      targetPort: 90,
      localBackends: [],
      remoteBackends: [],
      staysWithClient: false,
    },
  ],
  gatewaySubnets: ['10.199.0.0/20'],
  seesBridgedFrames: true,
  meshMtuBytes: 1450,
  specificListeners: [{ protocol: 'udp', address: '10.199.0.1', port: 53 }],
};

describe('renderMeshTable', () => {
  const { body } = renderMeshTable(input);

  it('balances external connections over all replicas, local and remote', () => {
    expect(body).toContain(
      '  chain public_tcp_8080 {\n' +
        '    meta l4proto tcp dnat to tcp sport . tcp dport map @reset_here : 80\n' +
        '    meta l4proto tcp dnat to tcp sport . tcp dport map @reset_at_peer\n' +
        '    meta l4proto { tcp, udp, sctp } dnat ip to numgen inc mod 4 map ' +
        '{ 0 : 10.199.0.2 . 80, 1 : 10.198.0.1 . 8080, 2 : 10.198.0.1 . 8080, 3 : 10.198.1.44 . 8080 }\n' +
        '    meta l4proto tcp dnat to 10.199.0.2:80\n  }',
    );
    expect(body).toContain('tcp . 8080 : goto public_tcp_8080, udp . 53 : goto public_udp_53');
  });

  it('sends connections from a peer only to local containers', () => {
    expect(body).toContain('numgen inc mod 1 map { 0 : 10.199.0.2 . 80 }');
    expect(body).toContain('  map loc {\n    type inet_proto . inet_service : verdict\n    elements = { tcp . 8080 :');
    expect(body).not.toContain('local_udp_53');
  });

  it('refuses only new connections to a port without a replica', () => {
    expect(body).toContain('priority -145; policy accept;\n    ct state != new accept\n');
    expect(body).toContain('  set dead_pub {\n    type inet_proto . inet_service\n    elements = { tcp . 9090 }\n  }');
    expect(body).not.toContain('public_tcp_9090');
    expect(body).toContain(
      'meta l4proto . th dport @dead_pub iifname != "skep-ing0" iifname != "skb-*" ' +
        'fib daddr type local reject with icmp',
    );
  });

  it('rejects all new connections from a confined container on the gateway bridge', () => {
    expect(body).toContain(
      '    ct state != new accept\n' +
        '    meta iiftype ether @ll,48,16 0x243 iifname { "skep-gw0", "skep-gw6" } reject with ' +
        'icmp type net-unreachable\n    ip daddr',
    );
  });

  it('drops instead of refusing a SYN that misses translation while the table is replaced', () => {
    const astray = /chain astray \{\n([^}]*)\}/.exec(body)?.[1];
    expect(astray).toContain('type filter hook input');
    expect(astray).toContain('ct status dnat accept\n    ip daddr . meta l4proto . th dport @taken accept\n');
    expect(astray).toContain('iifname != "skb-*" tcp dport @guarded_pub drop');
    expect(body).toContain('  set guarded_pub {\n    type inet_service\n    elements = { 8080 }\n  }');
  });

  it('opens a port bound to an address or device only there', () => {
    const [port] = input.ports;
    if (port === undefined) throw new Error('no port');
    const at = { ...port, publishedPort: 81, binding: { addresses: ['10.1.0.3'] } };
    const on = { ...port, publishedPort: 82, binding: { addresses: ['10.2.0.3'], device: 'eth1' } };
    const none = { ...port, publishedPort: 83, binding: { addresses: [] } };
    const text = renderMeshTable({ ...input, ports: [at, on, none] }).body;
    const elementsOf = (name: string): string =>
      new RegExp(` ${name} \\{[^}]*?elements = \\{ (.*) \\}`).exec(text)?.[1] ?? '';
    expect(elementsOf('pub')).toBe('');
    expect(elementsOf('pub_at')).toBe('10.1.0.3 . tcp . 81 : goto public_tcp_81');
    expect(elementsOf('pub_on')).toBe(
      ['eth1', 'skep-gw0', 'skep-gw6']
        .map((device) => `"${device}" . 10.2.0.3 . tcp . 82 : goto public_tcp_82`)
        .join(', '),
    );
    expect(elementsOf('pub_own')).toContain('10.1.0.3 . tcp . 81 : goto public_tcp_81, 10.2.0.3 . tcp . 82');
    expect(elementsOf('loc')).toContain('tcp . 83 : goto local_tcp_83');
    for (const name of ['guarded_pub', 'dead_pub']) expect(elementsOf(name), name).toBe('');
  });

  it('sends a PROXY protocol port to the local relay, and to the published port of other nodes', () => {
    const [port] = input.ports;
    if (port === undefined) throw new Error('no port');
    const relayed = { ...port, relay: { address: '10.199.0.1', port: 40_000 } };
    const text = renderMeshTable({ ...input, ports: [relayed] }).body;
    expect(text).toContain('map { 0 : 10.199.0.1 . 40000 }');
    expect(text).toContain('map { 0 : 10.199.0.1 . 40000, 1 : 10.198.0.1 . 8080,');
  });

  it('rewrites the source of a local container only where replies need it', () => {
    expect(body).toContain('elements = { 10.199.0.2 . 10.199.0.2 }');
    expect(body).toContain('ct status dnat ip saddr . ip daddr @itself snat to 10.1.0.3');
    const blind = renderMeshTable({ ...input, seesBridgedFrames: false }).body;
    expect(blind).toContain('ct status dnat ip saddr 10.199.0.0/20 ip daddr 10.199.0.0/20 snat to 10.1.0.3');
  });

  it('identifies peers by the MAC address inside the tunnel', () => {
    expect(body).toContain('elements = { 02:4d:00:00:00:01 : 0xd000001, 02:4d:00:00:01:2c : 0xd00012c }');
    expect(body).toContain('elements = { 02:4d:00:00:00:01 : goto zone_1, 02:4d:00:00:01:2c : goto zone_300 }');
    expect(body).toContain('chain zone_300 {\n    ct original zone set 300\n');
  });

  it('resets mid-stream packets that have no conntrack entry', () => {
    expect(body).toContain('  set guarded_pub {\n    type inet_service\n    elements = { 8080 }\n  }');
    expect(body).toContain('tcp dport @guarded_loc iifname "skep-ing0" reject with tcp reset');
  });

  it('opens no ports to the bridges of overlay networks', () => {
    expect(body).toContain(
      '    fib daddr type != local accept\n' +
        '    iifname != "skep-ing0" iifname != "skb-*" ip daddr . meta l4proto . th dport vmap @pub_at\n' +
        '    iifname . ip daddr . meta l4proto . th dport vmap @pub_on\n' +
        '    iifname != "skep-ing0" iifname != "skb-*" meta l4proto . th dport vmap @pub\n',
    );
  });

  it('leaves sockets of this node alone', () => {
    expect(body).toContain('elements = { 10.199.0.1 . udp . 53 }');
  });

  it('has only the stand-in element on a node without peers or ports', () => {
    const alone = renderMeshTable({
      ...input,
      peers: [],
      ports: [],
      specificListeners: [],
    }).body;
    expect(alone).toContain('elements = { 10.198.255.254 : 10.1.0.3 }');
    expect(alone.match(/elements/g)).toHaveLength(1);
  });
});

describe('renderMeshTable for IPv6', () => {
  const ipv6Port: MeshPort = {
    protocol: 'tcp',
    publishedPort: 8080,
    targetPort: 80,
    localBackends: [{ ...even('a'), address: 'fd00::2' }],
    remoteBackends: [{ ...even('b'), meshIndex: 300 }],
    staysWithClient: false,
  };
  const ipv6Input: MeshTableInput = {
    ...input,
    nodeAddress: undefined,
    peers: [
      { meshIndex: 1, address: '2001:db8::1' },
      { meshIndex: 300, address: undefined },
    ],
    ports: [ipv6Port],
    gatewaySubnets: ['fd00::/64'],
    specificListeners: [{ protocol: 'tcp', address: '2001:db8::3', port: 8080 }],
  };
  const { family, body } = renderMeshTable(ipv6Input, IPV6);

  it('balances over local replicas and the mesh addresses of other nodes', () => {
    expect(family).toBe('ip6');
    expect(body).toContain('dnat ip6 to numgen inc mod 2 map { 0 : fd00::2 . 80, 1 : fd7c:51a4:c09e:c6::12c . 8080 }');
    expect(body).toContain('meta l4proto tcp dnat to [fd00::2]:80');
    expect(body).toContain('elements = { 2001:db8::3 . tcp . 8080 }');
    expect(body).not.toMatch(/ipv4_addr|ip daddr|ip saddr/);
  });

  it('masquerades for nodes that have no IPv6 address', () => {
    expect(body).toContain('elements = { fd7c:51a4:c09e:c6::1 : 2001:db8::1 }');
    expect(body).toContain('@itself masquerade');
    expect(body).toContain('ct status dnat oifname "skep-ing0" fib saddr type local masquerade');
  });

  it('leaves link-local addresses alone', () => {
    expect(body.match(/ip6 daddr \{ fe80::\/10, ::1 \} accept\n {4}fib daddr type != local accept/g)).toHaveLength(2);
  });

  it('sends connections to [::1] through the detour, unless the port is bound to one address', () => {
    expect(body).toContain('set on_loopback {\n    type inet_proto . inet_service\n    elements = { tcp . 8080 }');
    expect(body).toContain('ip6 daddr ::1 meta l4proto . th dport @on_loopback dnat to fd7c:51a4:c09e:c8::2');
    expect(body).toContain('iifname "skep-lo1" meta l4proto . th dport vmap @pub');
    const bound = { ...ipv6Port, binding: { addresses: ['2001:db8::1'] } };
    expect(renderMeshTable({ ...ipv6Input, ports: [bound] }, IPV6).body).toContain(
      'set on_loopback {\n    type inet_proto . inet_service\n  }',
    );
  });

  it('clamps the MSS for the longer IPv6 header', () => {
    expect(body).toContain('maxseg size set 1390');
  });
});

describe('renderIpv6GatewayTable', () => {
  const { body } = renderIpv6GatewayTable(['skb-a']);

  it('lets frames within an overlay pass, and nothing else in or out of one', () => {
    const lines = body.split('\n').map((line) => line.trim());
    const [pass, into, out] = [
      'iifname "skb-a" oifname "skb-a" accept',
      'oifname "skb-*" drop',
      'iifname "skb-*" drop',
    ];
    expect(lines.indexOf(pass)).toBeGreaterThan(0);
    expect(lines.indexOf(into)).toBeGreaterThan(lines.indexOf(pass));
    expect(lines.indexOf(out)).toBeGreaterThan(lines.indexOf(pass));
  });

  it("masquerades containers' egress", () => {
    expect(body).toContain('ip6 saddr fd7c:51a4:c09e:c7::/64 oifname != "skep-gw6" masquerade');
  });
});

describe('renderGuardTable', () => {
  const guard = {
    nodeAddress: '10.1.0.3',
    vxlanPort: 7789,
    peerAddresses: ['10.1.0.1', '10.1.0.2'],
    nameAddresses: ['10.199.0.1'],
  };

  it("exempts only the tunnels' outer packets from conntrack", () => {
    const rules = renderGuardTable(guard).body.match(/^.*notrack$/gm);
    expect(rules).toEqual([
      '    ip daddr 10.1.0.3 udp dport 7789 notrack',
      '    udp dport 7789 iifname "skw*" notrack',
      '    udp dport 7789 notrack',
    ]);
  });

  it('lets only peers send into the tunnels', () => {
    const { body } = renderGuardTable(guard);
    expect(body).toContain('elements = { 10.1.0.1, 10.1.0.2 }');
    expect(body).toContain('udp dport 7789 ip saddr != @peers counter drop');
    expect(body).toContain('  set names {\n    type ipv4_addr\n    elements = { 10.199.0.1 }');
  });
});

it('differs only in the addresses of the mesh when the reserved range is moved', () => {
  const moved = renderMeshTable(input, ipv4Family(toReservedRanges('10.200.0.0/14')));
  expect(moved.body).toBe(renderMeshTable(input).body.replaceAll('10.198.', '10.202.'));
});
