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
    { name: 'one that leads to nobody by IPv6', ipv4: [port], ipv6: [{ ...port, localBackends: [] }], want: relayed },
    { name: 'not one that the kernel leads to replicas by IPv6', ipv4: [port], ipv6: [port], want: none },
    { name: 'not one without a replica', ipv4: [{ ...port, localBackends: [] }], want: none },
    { name: 'not one on a single address', ipv4: [{ ...port, binding: { addresses: ['10.1.0.3'] } }], want: none },
    { name: 'not one that a program of the node has on [::1]', ipv4: [port], listeners: [listener], want: none },
    {
      name: 'one that a program has elsewhere',
      ipv4: [port],
      listeners: [{ ...listener, address: 'fd00::1' }],
      want: relayed,
    },
    {
      name: 'one that is open though a program listens everywhere',
      ipv4: [port],
      listeners: [{ ...listener, address: '::' }],
      want: relayed,
    },
    {
      name: 'not one that a program has on 127.0.0.1, where it would be led to',
      ipv4: [port],
      listeners: [{ ...listener, address: '127.0.0.1' }],
      want: none,
    },
    {
      name: 'datagrams beside connections',
      ipv4: [port, { ...port, protocol: 'udp' as const }],
      ipv6: [port],
      want: { tcp: [], udp: [8080] },
    },
  ])('has $name', ({ ipv4, ipv6 = [], listeners = [], want }) => {
    expect(portsToRelay({ ipv4, ipv6 }, listeners)).toEqual(want);
  });
});

describe('renderLoopbackTable', () => {
  it('leads from published ports to sockets', () => {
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

  it('is no table when there is nothing to lead anywhere', () => {
    expect(renderLoopbackTable({ tcp: new Map(), udp: new Map() })).toBe('none');
  });
});
