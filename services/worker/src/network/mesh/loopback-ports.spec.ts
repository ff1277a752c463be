import { describe, expect, it } from 'vitest';
import { portsToRelay, renderLoopbackTable } from './loopback-ports.ts';
import type { MeshPort } from './mesh-port.ts';

const port: MeshPort = {
  protocol: 'tcp',
  publishedPort: 8080,
  targetPort: 80,
  localBackends: [{ taskId: 'a', weight: 1, address: '10.199.0.2' }],
  remoteBackends: [],
  staysWithClient: false,
};
const listener = { protocol: 'tcp', address: '::1', port: 8080 } as const;

describe('portsToRelay', () => {
  const relayed = { tcp: [8080], udp: [] };
  const none = { tcp: [], udp: [] };

  it.each([
    { name: 'a port with replicas that have no IPv6', ipv4: [port], want: relayed },
    { name: 'a port without IPv6 backends', ipv4: [port], ipv6: [{ ...port, localBackends: [] }], want: relayed },
    { name: 'no port with IPv6 backends', ipv4: [port], ipv6: [port], want: none },
    { name: 'no port without a replica', ipv4: [{ ...port, localBackends: [] }], want: none },
    {
      name: 'no port that is bound to one address',
      ipv4: [{ ...port, binding: { addresses: ['10.1.0.3'] } }],
      want: none,
    },
    { name: 'no port that a local program uses on [::1]', ipv4: [port], listeners: [listener], want: none },
    {
      name: 'a port that a program uses on another address',
      ipv4: [port],
      listeners: [{ ...listener, address: 'fd00::1' }],
      want: relayed,
    },
    {
      name: 'an open port although a program listens on the wildcard address',
      ipv4: [port],
      listeners: [{ ...listener, address: '::' }],
      want: relayed,
    },
    {
      name: 'no port that a local program uses on 127.0.0.1',
      ipv4: [port],
      listeners: [{ ...listener, address: '127.0.0.1' }],
      want: none,
    },
    {
      name: 'UDP and TCP ports independently',
      ipv4: [port, { ...port, protocol: 'udp' as const }],
      ipv6: [port],
      want: { tcp: [], udp: [8080] },
    },
  ])('selects $name', ({ ipv4, ipv6 = [], listeners = [], want }) => {
    expect(portsToRelay({ ipv4, ipv6 }, listeners)).toEqual(want);
  });
});

describe('renderLoopbackTable', () => {
  it("redirects published ports to the relays' sockets", () => {
    const tcp = new Map([
      [8080, 40_001],
      [8081, 40_002],
    ]);
    const table = renderLoopbackTable({ tcp, udp: new Map([[53, 40_003]]) });
    expect(table).toMatchObject({ family: 'ip6', name: 'skep_loopback' });
    const body = table === 'none' ? '' : table.body;
    expect(body).toContain('ip6 daddr ::1 meta l4proto tcp redirect to :tcp dport map { 8080 : 40001, 8081 : 40002 }');
    expect(body).toContain('ip6 daddr ::1 meta l4proto udp redirect to :udp dport map { 53 : 40003 }');
  });

  it('renders no table when there is nothing to redirect', () => {
    expect(renderLoopbackTable({ tcp: new Map(), udp: new Map() })).toBe('none');
  });
});
