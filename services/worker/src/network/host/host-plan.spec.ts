import type { NetworkState } from '@skep/contracts';
import { DEFAULT_RESERVED_RANGES, toReservedRanges } from '@skep/objects';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { clientAddressOf, planHost } from './host-plan.ts';

const facts = { nodeAddress: '10.1.0.1', underlayMtuBytes: 1500, ranges: DEFAULT_RESERVED_RANGES };
const state: NetworkState = {
  version: 4,
  vxlanPort: 7789,
  meshIndex: 1,
  peers: [
    { nodeId: 'n2', meshIndex: 2, address: '10.1.0.2' },
    { nodeId: 'n3', meshIndex: 0, address: '10.1.0.3' },
    { nodeId: 'n4', meshIndex: 4, address: '' },
  ],
  networks: [
    {
      ...aNodeNetwork(),
      networkId: 'frontnetwork',
      name: 'front',
      vni: 4097,
      subnet: '10.0.9.0/24',
      gateway: '10.0.9.1',
      internal: false,
      endpoints: [
        { taskId: 'here', nodeId: 'me', address: '10.0.9.11' },
        { taskId: 'there', nodeId: 'n2', address: '10.0.9.12' },
        { taskId: 'lost', nodeId: 'n4', address: '10.0.9.13' },
      ],
      services: [],
    },
  ],
  ports: [],
};

describe('planHost', () => {
  it('plans only the gateway network before the first state', () => {
    const plan = planHost(undefined, facts);
    expect(plan.links.bridges.map((bridge) => bridge.name)).toEqual(['skep-gw0']);
    expect(plan.links.tunnels).toEqual([]);
    expect(plan.engineNetworks.map((network) => network.name)).toEqual(['skep_gw']);
    expect(plan.hasMesh).toBe(false);
  });

  it("gives an overlay network a bridge and a tunnel with room for the tunnel's headers", () => {
    const plan = planHost(state, facts);
    expect(plan.links.bridges[1]).toEqual({
      name: 'skb-frontnetwor',
      mac: '02:42:0a:00:09:01',
      mtuBytes: 1450,
      address: '10.0.9.1',
      prefixLength: 24,
      callsIptables: false,
    });
    expect(plan.links.tunnels[0]).toMatchObject({ name: 'skv-frontnetwor', vni: 4097, mtuBytes: 1450, port: 7789 });
    expect(plan.engineNetworks[1]).toMatchObject({
      name: 'skep-frontnetwork',
      bridge: 'skb-frontnetwor',
      internal: true,
      labels: { 'com.skep.network.id': 'frontnetwork' },
    });
  });

  it("uses the smallest MTU among a network's nodes, and for the mesh among all nodes", () => {
    const peers = [
      { nodeId: 'n2', meshIndex: 2, address: '10.1.0.2', underlayMtuBytes: 1400 },
      { nodeId: 'n5', meshIndex: 5, address: '10.1.0.5', underlayMtuBytes: 1300 },
      { nodeId: 'n6', meshIndex: 6, address: '10.1.0.6', underlayMtuBytes: 9000 },
      { nodeId: 'silent', meshIndex: 7, address: '10.1.0.7' },
    ];
    const local = aNodeNetwork({ networkId: 'local', endpoints: [{ taskId: 'a', nodeId: 'me', address: '10.0.9.3' }] });
    const plan = planHost({ ...state, peers, networks: [...state.networks, local] }, facts);
    const sizes = new Map([...plan.links.bridges, ...plan.links.tunnels].map(({ name, mtuBytes }) => [name, mtuBytes]));
    expect(Object.fromEntries(sizes)).toEqual({
      'skep-gw0': 1500,
      'skb-frontnetwor': 1350,
      'skv-frontnetwor': 1350,
      'skb-local': 1450,
      'skv-local': 1450,
      'skep-ing0': 1250,
    });
  });

  it('does not let a peer lower the MTU below what IPv6 needs', () => {
    const peers = [{ nodeId: 'n2', meshIndex: 2, address: '10.1.0.2', underlayMtuBytes: 100 }];
    const sizes = (networks: NetworkState['networks']): number[] =>
      planHost({ ...state, peers, networks }, facts).links.tunnels.map(({ mtuBytes }) => mtuBytes);
    expect(sizes(state.networks)).toEqual([1230, 1230]);
    const ipv6 = { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' };
    expect(sizes(state.networks.map((network) => ({ ...network, ipv6 })))).toEqual([1280, 1280]);
  });

  it('lists remote tasks and nodes, except unreachable ones', () => {
    const plan = planHost(state, facts);
    expect(plan.remoteEndpoints).toEqual([
      { device: 'skv-frontnetwor', address: '10.0.9.12', mac: '02:42:0a:00:09:0c', node: '10.1.0.2', isBridged: true },
      { device: 'skep-ing0', address: '10.198.0.2', mac: '02:4d:00:00:00:02', node: '10.1.0.2', isBridged: false },
    ]);
    expect(plan.meshPeers).toEqual([2]);
  });

  it('adds IPv6 addresses and the dual-stack gateway for a network with IPv6', () => {
    const networks = state.networks.map((network) => ({
      ...network,
      ipv6: { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' },
      endpoints: network.endpoints.map((endpoint, index) => ({ ...endpoint, ipv6Address: `fd00:9::${index + 11}` })),
    }));
    const plan = planHost({ ...state, networks }, facts);
    expect(plan.links.bridges.map((bridge) => bridge.name)).toEqual(['skep-gw0', 'skep-gw6', 'skb-frontnetwor']);
    expect(plan.links.bridges[0]?.ipv6).toBeUndefined();
    expect(plan.links.bridges[2]?.ipv6).toEqual({ address: 'fd00:9::1', prefixLength: 64 });
    expect(plan.engineNetworks.map((network) => network.ipv6?.subnet)).toEqual([
      undefined,
      'fd7c:51a4:c09e:c7::/64',
      'fd00:9::/64',
    ]);
    const mac = '02:42:0a:00:09:0c';
    expect(plan.remoteEndpoints).toMatchObject([
      { address: '10.0.9.12', mac },
      { address: 'fd00:9::12', mac },
      { address: '10.198.0.2' },
      { address: 'fd7c:51a4:c09e:c6::2' },
    ]);
    expect(plan.hasIpv6Mesh).toBe(true);
  });

  it("gives the engine an IPv6 range that matches the node's IPv4 address block", () => {
    const networks = state.networks.map((network) => ({
      ...network,
      attachable: true,
      addressBlocks: [{ nodeId: 'me', subnet: '10.0.9.16/28' }],
      ipv6: { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' },
    }));
    const found = planHost({ ...state, networks }, { ...facts, nodeId: 'me' }).engineNetworks.at(-1);
    expect(found).toMatchObject({ ipRange: '10.0.9.16/28', ipv6: { ipRange: 'fd00:9::10/124' } });
  });

  it('lists the IPv6 addresses of remote attached containers', () => {
    const container = { nodeId: 'n2', address: '10.0.9.33', ipv6Address: 'fd00:9::25', names: ['tool'] };
    const ipv6 = { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' };
    const networks = state.networks.map((network) => ({ ...network, ipv6, containers: [container] }));
    const { remoteEndpoints } = planHost({ ...state, networks }, facts);
    expect(remoteEndpoints).toContainEqual({
      device: 'skv-frontnetwor',
      address: 'fd00:9::25',
      mac: '02:42:0a:00:09:21',
      node: '10.1.0.2',
      isBridged: true,
    });
  });

  it('enables IPv6 in the mesh for remote IPv6 replicas, even without a local IPv6 network', () => {
    const backends = [{ taskId: 't', nodeId: 'n2', hasIpv6: true }];
    const ports = [{ protocol: 'tcp' as const, publishedPort: 80, targetPort: 80, serviceId: 's', backends }];
    const plan = planHost({ ...state, ports }, facts);
    expect(plan.hasIpv6Mesh).toBe(true);
    expect(plan.gateways.map((gateway) => gateway.bridge)).toEqual(['skep-gw0']);
  });

  it('keeps the IPv6 minimum MTU when its own link is too small', () => {
    const networks = state.networks.map((one) => ({ ...one, ipv6: { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' } }));
    const plan = planHost({ ...state, networks }, { ...facts, underlayMtuBytes: 1280 });
    expect(plan.links.tunnels.map(({ mtuBytes }) => mtuBytes)).toEqual([1280, 1280]);
  });

  it('uses nothing of the default range in a cluster with another', () => {
    const networks = state.networks.map((one) => ({ ...one, ipv6: { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' } }));
    const plan = JSON.stringify(
      planHost({ ...state, networks }, { ...facts, ranges: toReservedRanges('10.200.0.0/14') }),
    );
    expect(plan).not.toMatch(/10\.19[6-9]\./);
    for (const address of ['10.202.0.2', '10.203.0.1', '10.203.16.1']) expect(plan).toContain(`"${address}"`);
  });

  it("shows replicas a node's outer address, but never the loopback address", () => {
    const changes = [{}, { translatedAddress: '203.0.113.5' }, { nodeAddress: '127.0.0.1' }];
    expect(changes.map((change) => clientAddressOf({ ...facts, ...change }))).toEqual([
      '10.1.0.1',
      '203.0.113.5',
      undefined,
    ]);
  });

  it('has no mesh before the node has a mesh index', () => {
    const plan = planHost({ ...state, meshIndex: 0 }, facts);
    expect(plan.hasMesh).toBe(false);
    expect(plan.meshPeers).toEqual([]);
    expect(plan.links.tunnels.map((tunnel) => tunnel.name)).toEqual(['skv-frontnetwor']);
    expect(plan.remoteEndpoints).toHaveLength(1);
  });

  it('routes an encrypted network through WireGuard with a lower MTU, or omits it without tunnels', () => {
    const [network] = state.networks;
    if (network === undefined) throw new Error('no network');
    const encrypted = { ...state, networks: [{ ...network, encrypted: true }] };
    expect(planHost(encrypted, facts).links.tunnels.map(({ name }) => name)).toEqual(['skep-ing0']);
    const plan = planHost(encrypted, facts, new Map([['n2', '10.196.0.2']]));
    expect(plan.links.tunnels[0]).toMatchObject({ local: '', mtuBytes: 1390 });
    expect(plan.engineNetworks[1]).toMatchObject({ mtuBytes: 1390 });
    expect(plan.remoteEndpoints.filter(({ isBridged }) => isBridged).map(({ node }) => node)).toEqual(['10.196.0.2']);
  });
});

describe('planHost in an encrypted cluster', () => {
  const tunnels = new Map([['n2', '10.196.0.2']]);

  it.each([
    ['only opens the ports at stage 1', 1, tunnels, '10.1.0.1', 1450, ['10.1.0.2', '10.1.0.2']],
    [
      'sends networks and the mesh through the tunnels from stage 2',
      2,
      tunnels,
      '',
      1390,
      ['10.196.0.2', '10.196.0.2'],
    ],
    ['has no way to a peer without a key', 2, new Map(), '', 1390, []],
    ['has no way to any peer without WireGuard', 3, undefined, '', 1390, []],
  ])('%s', (_name, encryptionStage, destinations, local, mtuBytes, nodes) => {
    const plan = planHost({ ...state, encryptionStage }, facts, destinations);
    expect(plan.links.tunnels).toMatchObject([
      { name: 'skv-frontnetwor', local, mtuBytes },
      { name: 'skep-ing0', local, mtuBytes },
    ]);
    expect(plan.remoteEndpoints.map(({ node }) => node)).toEqual(nodes);
    expect(plan.wireguard.ports).toEqual([7790, 7791]);
  });
});
