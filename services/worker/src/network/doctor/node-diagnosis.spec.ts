import { describe, expect, it } from 'vitest';
import {
  acceleratorFindings,
  engineFirewallFindings,
  nameFindings,
  publishFindings,
  tunnelFindings,
} from './node-diagnosis.ts';

it('reports an accelerator that is enabled but not running, and nothing otherwise', () => {
  expect(acceleratorFindings(undefined)).toEqual([]);
  expect(acceleratorFindings('No cgroup v2 hierarchy is mounted here.')).toMatchObject([
    {
      code: 'accelerator',
      severity: 'warning',
      message:
        'The accelerator is enabled but not running, so connections use nftables: ' +
        'No cgroup v2 hierarchy is mounted here.',
    },
  ]);
});

it.each([
  ['port-held', 'Stop the process'],
  ['late-listener', 'listen on another port'],
  ['address-absent', 'another address'],
  ['interface-absent', 'another interface'],
  ['sctp-unsupported', 'NF_CT_PROTO_SCTP'],
])('gives a remedy for %s', (code, remedy) => {
  const about = { serviceId: 'web', protocol: 'tcp', publishedPort: 80, message: 'It is not open.' } as const;
  expect(publishFindings([{ ...about, code }])).toMatchObject([
    { code, remedy: expect.stringContaining(remedy) as unknown },
  ]);
});

it.each([
  ['one address', ['10.199.0.1'], 'at 10.199.0.1: port 53/udp is in use by dnsmasq (process 812).'],
  ['several', ['10.199.0.1', '10.0.9.1', '10.0.8.1'], 'at 10.199.0.1 and 2 more: port 53/udp is in use by dnsmasq'],
  ['one that nobody has', ['10.0.9.1'], 'at 10.0.9.1: bind EADDRNOTAVAIL.'],
])('explains why the DNS server cannot listen on %s', async (_what, addresses, why) => {
  const holder = { protocol: 'udp', address: '10.199.0.1', port: 53, inode: 7 } as const;
  const host = {
    listeners: async () => [{ ...holder, address: '127.0.0.53' }, { ...holder, port: 67 }, holder],
    ownerOf: async (one: { readonly address: string }) =>
      one.address === holder.address ? { pid: 812, name: 'dnsmasq' } : undefined,
  };
  const failures = new Map(addresses.map((address) => [address, 'bind EADDRNOTAVAIL']));
  const [found, ...others] = await nameFindings(failures, host);
  expect(found).toMatchObject({ code: 'name-server', severity: 'error' });
  expect(found?.message).toContain(why);
  expect(others).toEqual([]);
  expect(await nameFindings(new Map(), host)).toEqual([]);
});

it('names the ports of tunnels that are silent, and the peer', () => {
  const [found] = tunnelFindings([{ nodeId: 'n2', meshIndex: 2, address: '10.0.0.2' }], 7789);
  expect(found).toMatchObject({ code: 'tunnel-broken', severity: 'error', peerNodeId: 'n2' });
  expect(found?.message).toContain('10.0.0.2');
  expect(found?.remedy).toContain('7790/udp and 7791/udp');
});

describe("the engine's firewall rules", () => {
  it.each([
    { backend: 'iptables', iptables: '-N DOCKER-USER\n', nft: '', codes: [] },
    { backend: 'nftables', iptables: '-P FORWARD ACCEPT\n', nft: 'table ip docker-bridges {\n}\n', codes: [] },
    { backend: 'none', iptables: '-P FORWARD ACCEPT\n', nft: '', codes: ['engine-chain-missing'] },
  ])('with the backend $backend give $codes', ({ iptables, nft, codes }) => {
    expect(engineFirewallFindings(iptables, nft).map(({ code }) => code)).toEqual(codes);
  });
});
