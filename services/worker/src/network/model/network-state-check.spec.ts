import type { NetworkState, NodeNetwork } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { findStateProblems } from './network-state-check.ts';

const network: NodeNetwork = {
  ...aNodeNetwork(),
  networkId: 'k3j9x0q1w2e3r4t5y6u7i8o9p',
  name: 'front',
  vni: 4097,
  subnet: '10.0.9.0/24',
  gateway: '10.0.9.1',
  internal: false,
  endpoints: [{ taskId: 'task1', nodeId: 'n1', address: '10.0.9.11' }],
  services: [
    { serviceId: 's1', name: 'web', aliases: [], mode: 'vip', virtualIp: '10.0.9.2', backends: ['10.0.9.11'] },
    { serviceId: 's2', name: 'db', aliases: [], mode: 'dnsrr', virtualIp: '', backends: [] },
  ],
};
const state: NetworkState = {
  version: 1,
  vxlanPort: 7789,
  meshIndex: 0,
  peers: [
    { nodeId: 'n2', meshIndex: 2, address: '10.1.0.2' },
    { nodeId: 'n3', meshIndex: 0, address: '' },
  ],
  networks: [network],
  ports: [{ protocol: 'tcp', publishedPort: 8080, targetPort: 80, serviceId: 's1', backends: [] }],
};
const withNetwork = (over: Partial<NodeNetwork>): NetworkState => ({ ...state, networks: [{ ...network, ...over }] });

describe('findStateProblems', () => {
  it('finds none in a state as managers send it', () => {
    expect(findStateProblems(state)).toEqual([]);
  });

  it.each([
    { name: 'a mesh index beyond 16 bits', given: { ...state, meshIndex: 65_535 }, want: /mesh index 65535/ },
    { name: 'no VXLAN port', given: { ...state, vxlanPort: 0 }, want: /VXLAN port 0/ },
    {
      name: 'a peer at a host name',
      given: { ...state, peers: [{ nodeId: 'n2', meshIndex: 2, address: 'n2.example' }] },
      want: /address "n2.example" of node n2/,
    },
    {
      name: 'an ID that contains a command',
      given: withNetwork({ networkId: 'a\nlink del eth0' }),
      want: /network id/,
    },
    { name: 'an invalid subnet', given: withNetwork({ subnet: '10.0.9.0' }), want: /subnet "10.0.9.0"/ },
    { name: 'a gateway elsewhere', given: withNetwork({ gateway: '10.0.8.1' }), want: /gateway "10.0.8.1"/ },
    { name: "the mesh's VNI", given: withNetwork({ vni: 4096 }), want: /VNI 4096/ },
    {
      name: 'an endpoint outside its network',
      given: withNetwork({ endpoints: [{ taskId: 't', nodeId: 'n', address: '192.0.2.1' }] }),
      want: /address "192.0.2.1" in network/,
    },
    {
      name: 'a backend that is not an address',
      given: withNetwork({ services: network.services.map((one) => ({ ...one, backends: ['10.0.9.1 }'] })) }),
      want: /address "10.0.9.1 }"/,
    },
    {
      name: 'an invalid IPv6 subnet',
      given: withNetwork({ ipv6: { subnet: 'fd00::', gateway: 'fd00::1' } }),
      want: /subnet "fd00::" of network/,
    },
    {
      name: 'an IPv6 address outside its network',
      given: withNetwork({
        ipv6: { subnet: 'fd00::/64', gateway: 'fd00::1' },
        endpoints: [{ taskId: 't', nodeId: 'n', address: '10.0.9.11', ipv6Address: 'fd00:1::b }' }],
      }),
      want: /address "fd00:1::b }" in network/,
    },
    {
      name: 'a peer with an invalid IPv6 address',
      given: { ...state, peers: [{ nodeId: 'n2', meshIndex: 2, address: '10.1.0.2', ipv6Address: '::1 }' }] },
      want: /address "::1 }" of node n2/,
    },
    {
      name: 'a port out of range',
      given: { ...state, ports: state.ports.map((port) => ({ ...port, publishedPort: 70_000 })) },
      want: /published port 70000/,
    },
  ])('reports $name', ({ given, want }) => {
    const problems = findStateProblems(given);
    expect(problems).toHaveLength(1);
    expect(problems[0]).toMatch(want);
  });
});
