import type { NetworkState } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import type { LocalContainer } from '../model/local-containers.ts';
import {
  type StaleConnections,
  staleInContainer,
  staleInNetworks,
  staleOfEnded,
  stalePublished,
} from './stale-connections.ts';

const container: LocalContainer = {
  taskId: 'client',
  containerId: 'c1',
  pid: 77,
  namespace: 'net:[1]',
  addresses: { skep_gw: '10.199.0.2', 'skep-front': '10.0.9.20' },
  ipv6Addresses: {},
};

function aState(options: { backends: string[]; endpoints: string[]; published?: string[] }): NetworkState {
  return {
    version: 1,
    vxlanPort: 7789,
    meshIndex: 1,
    peers: [],
    networks: [
      {
        ...aNodeNetwork(),
        networkId: 'front',
        name: 'front',
        vni: 4097,
        subnet: '10.0.9.0/24',
        gateway: '10.0.9.1',
        internal: false,
        endpoints: options.endpoints.map((address) => ({ taskId: address, nodeId: 'n', address })),
        services: [
          {
            serviceId: 'web',
            name: 'web',
            aliases: [],
            mode: 'vip',
            virtualIp: '10.0.9.2',
            backends: options.backends,
          },
        ],
      },
    ],
    ports: (['udp', 'tcp'] as const).map((protocol) => ({
      protocol,
      publishedPort: 5000,
      targetPort: 50,
      serviceId: 'web',
      backends: (options.published ?? []).map((taskId) => ({ taskId, nodeId: 'n' })),
    })),
  };
}

const both = aState({ backends: ['10.0.9.11', '10.0.9.12'], endpoints: ['10.0.9.11', '10.0.9.12'] });
const where = { kind: 'process', pid: 77 };
const host = { kind: 'host' };
const ipv4 = { family: 'ipv4' };
const ipv6 = { family: 'ipv6' };

function staleOf(of: LocalContainer, before: NetworkState | undefined, after: NetworkState): StaleConnections[] {
  return staleInContainer(of, before, staleInNetworks(before, after));
}

describe("a container's conntrack entries", () => {
  it('to a draining replica are deleted for UDP, but not for TCP', () => {
    const after = aState({ backends: ['10.0.9.12'], endpoints: ['10.0.9.11', '10.0.9.12'] });
    expect(staleOf(container, both, after)).toEqual([
      {
        where,
        matches: [{ ...ipv4, protocol: 'udp', originalDestination: '10.0.9.2', replySource: '10.0.9.11' }],
      },
    ]);
  });

  it.each([
    { name: 'at once', before: both },
    { name: 'after it was drained', before: aState({ backends: [], endpoints: ['10.0.9.11', '10.0.9.12'] }) },
  ])('to a replica that ended $name are all deleted', ({ before }) => {
    const after = aState({ backends: ['10.0.9.12'], endpoints: ['10.0.9.12'] });
    expect(staleOf(container, before, after)).toEqual([{ where, matches: [{ ...ipv4, replySource: '10.0.9.11' }] }]);
  });

  it('are kept when no backend was removed, or the previous state is unknown', () => {
    const addresses = ['10.0.9.11', '10.0.9.12', '10.0.9.13'];
    const more = aState({ backends: addresses, endpoints: addresses });
    expect(staleOf(container, both, more)).toEqual([]);
    expect(staleOf(container, undefined, both)).toEqual([]);
  });

  it('are not affected by networks that it is not on', () => {
    const elsewhere = { ...container, addresses: { 'skep-back': '10.0.8.20' } };
    expect(staleOf(elsewhere, both, aState({ backends: [], endpoints: [] }))).toEqual([]);
  });

  it('to its published ports are deleted when it ends', () => {
    expect(staleOfEnded(container)).toEqual([{ where: host, matches: [{ ...ipv4, replySource: '10.199.0.2' }] }]);
  });
});

describe('IPv6 conntrack entries', () => {
  const withIpv6 = (hosts: readonly string[]): NetworkState => {
    const state = aState({ backends: [], endpoints: [], published: hosts.map((host) => host) });
    const endpoints = hosts.map((host) => ({
      taskId: host,
      nodeId: 'n',
      address: `10.0.9.${host}`,
      ipv6Address: `fd00:9::${host}`,
    }));
    const backends = hosts.map((host) => `fd00:9::${host}`);
    const ipv6 = { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' };
    return {
      ...state,
      networks: state.networks.map((network) => ({
        ...network,
        ipv6,
        endpoints,
        services: network.services.map((service) => ({ ...service, ipv6: { virtualIp: 'fd00:9::2', backends } })),
      })),
      ports: state.ports.map((port) => ({
        ...port,
        backends: port.backends.map((one) => ({ ...one, hasIpv6: true })),
      })),
    };
  };

  it('are deleted in the same cases as IPv4 entries', () => {
    expect(staleOf(container, withIpv6(['11', '12']), withIpv6(['12']))).toEqual([
      {
        where,
        matches: [
          { ...ipv4, replySource: '10.0.9.11' },
          { ...ipv6, replySource: 'fd00:9::11' },
        ],
      },
    ]);
    const match = { protocol: 'udp', originalPort: 5000 };
    expect(stalePublished(withIpv6(['11', '12']), withIpv6(['12']))).toEqual([
      {
        where: host,
        matches: [
          { ...ipv4, ...match },
          { ...ipv6, ...match },
        ],
      },
    ]);
    const dual = { ...container, ipv6Addresses: { skep_gw6: 'fd00:7::2' } };
    expect(staleOfEnded(dual)[0]?.matches).toContainEqual({ ...ipv6, replySource: 'fd00:7::2' });
  });
});

describe('conntrack entries of published ports', () => {
  const [nobody, one, two] = [[], ['a'], ['a', 'b']].map((published) => {
    return aState({ backends: [], endpoints: [], published });
  }) as [NetworkState, NetworkState, NetworkState];
  const unpublished = { ...nobody, ports: [] };
  const forgotten = [{ where: host, matches: [{ ...ipv4, protocol: 'udp', originalPort: 5000 }] }];

  it.each([
    { name: 'are deleted when a replica leaves', before: two, after: one, want: forgotten },
    { name: 'stay when a replica is added', before: one, after: two, want: [] },
    { name: 'are deleted when the port is published with a replica', before: unpublished, after: one, want: forgotten },
    { name: 'are deleted when the first replica comes', before: nobody, after: one, want: forgotten },
    { name: 'stay while the port has no replica', before: unpublished, after: nobody, want: [] },
    { name: 'are deleted when the previous state is unknown', before: undefined, after: one, want: forgotten },
    { name: 'are deleted when the port is unpublished', before: one, after: unpublished, want: forgotten },
  ])('for UDP $name', ({ before, after, want }) => {
    expect(stalePublished(before, after)).toEqual(want);
  });

  it('for TCP are deleted only if they go through a node that was lost', () => {
    const peers = [{ nodeId: 'n', meshIndex: 2, address: '192.0.2.2' }];
    const other = { protocol: 'tcp', publishedPort: 5001, targetPort: 50, serviceId: 'kept', backends: [] } as const;
    const losing = nobody.ports.map((port) => ({ ...port, lostNodes: { nodeIds: ['n'] } }));
    const lost = { ...nobody, peers, ports: [...losing, other] };
    const match = { ...ipv4, protocol: 'tcp', originalPort: 5000, replySource: '10.198.0.2' };
    expect(stalePublished(nobody, lost)).toEqual([{ where: host, matches: [match] }]);
    expect(stalePublished(lost, lost)).toEqual([]);
    expect(stalePublished(lost, nobody)).toEqual([]);
  });
});
