import type { NetworkState, NodeNetwork } from '@skep/contracts';
import { aNodeNetwork, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { containerNetworks, nameserverFor, locateTask, taskResolvConf, searchDomainsOf } from './task-networking.ts';

const task = aTask({ id: 'task1', networks: [{ networkId: 'front', address: '10.0.9.11', aliases: [] }], ports: [] });

function aState(network: Partial<NodeNetwork> = {}): NetworkState {
  const front: NodeNetwork = {
    ...aNodeNetwork(),
    networkId: 'front',
    name: 'front',
    vni: 4097,
    subnet: '10.0.9.0/24',
    gateway: '10.0.9.1',
    internal: false,
    endpoints: [{ taskId: 'task1', nodeId: 'me', address: '10.0.9.11' }],
    services: [],
    ...network,
  };
  return { version: 1, vxlanPort: 7789, meshIndex: 1, peers: [], networks: [front], ports: [] };
}

describe('locateTask', () => {
  it.each([
    { name: 'there is no state', state: undefined, missing: /network front/ },
    { name: 'its network is missing', state: aState({ networkId: 'other' }), missing: /network front/ },
    { name: 'it is not in the network yet', state: aState({ endpoints: [] }), missing: /address/ },
    {
      name: 'it has another address there',
      state: aState({ endpoints: [{ taskId: 'task1', nodeId: 'me', address: '10.0.9.99' }] }),
      missing: /address/,
    },
  ])('has the task wait while $name', ({ state, missing }) => {
    const placement = locateTask(task, state);
    expect(placement.kind === 'waiting' && placement.missing).toMatch(missing);
  });

  it('gives the task its networks and the gateway', () => {
    const placement = locateTask(task, aState());
    expect(placement).toMatchObject({ kind: 'ready', joinsGateway: true });
    expect(placement.kind === 'ready' && nameserverFor(placement, '10.199.0.1')).toBe('10.199.0.1');
  });

  it('gives a task on a network with IPv6 the gateway that has it', () => {
    const attachment = { networkId: 'front', address: '10.0.9.11', ipv6Address: 'fd00:9::b', aliases: [] };
    const dual = { ...task, networks: [attachment] };
    const ipv6 = { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' };
    const endpoint = { taskId: 'task1', nodeId: 'me', address: '10.0.9.11' };
    expect(locateTask(dual, aState({ ipv6, endpoints: [endpoint] })).kind).toBe('waiting');
    const endpoints = [{ ...endpoint, ipv6Address: 'fd00:9::b' }];
    expect(locateTask(dual, aState({ ipv6, endpoints }))).toMatchObject({ kind: 'ready', hasIpv6: true });
  });

  it('keeps a task of internal networks without published ports off the gateway', () => {
    const internal = aState({ internal: true });
    const placement = locateTask(task, internal);
    expect(placement).toMatchObject({ joinsGateway: false });
    expect(placement.kind === 'ready' && nameserverFor(placement, '10.199.0.1')).toBe('10.0.9.1');
  });

  it.each([
    {
      networks: 'only internal networks',
      internal: true,
      nameserver: '10.0.9.1',
      mac: { macAddress: '02:43:0a:00:09:0b' },
    },
    { networks: 'a network with egress', internal: false, nameserver: '10.199.0.1', mac: {} },
  ])(
    'sets the DNS server and gateway MAC of a task with published ports and $networks',
    ({ internal, nameserver, mac }) => {
      const publishing = { ...task, ports: [{ name: '', targetPort: 80, publishedPort: 8080 }] };
      const placement = locateTask(publishing, aState({ internal }));
      if (placement.kind !== 'ready') throw new Error(placement.missing);
      expect(nameserverFor(placement, '10.199.0.1')).toBe(nameserver);
      const [gateway, ...overlays] = containerNetworks(publishing, placement, 'skep_gw');
      expect(gateway).toEqual({ name: 'skep_gw', address: '', ...mac });
      expect(overlays).toEqual([{ name: 'skep-front', address: '10.0.9.11' }]);
    },
  );
});

describe('taskResolvConf', () => {
  const host = { nameservers: ['192.0.2.53'], search: ['corp.example'], options: ['rotate'] };

  it.each([
    { name: "the node's search list by default", own: undefined, want: ['corp.example'] },
    { name: 'its own search list', own: ['a.example'], want: ['a.example'] },
    { name: 'no search list when it says so', own: ['.'], want: [] },
  ])('searches $name', ({ own, want }) => {
    const dns = own === undefined ? undefined : { nameservers: [], search: own, options: [] };
    expect(searchDomainsOf(dns, host)).toEqual(want);
    expect(taskResolvConf(dns, '10.199.0.1', host)).toEqual({
      nameservers: ['10.199.0.1'],
      search: [],
      options: ['ndots:0', 'timeout:5', 'attempts:5', 'timeout:1'],
    });
  });

  it('treats the search domain "." of a node as none', () => {
    expect(searchDomainsOf(undefined, { ...host, search: ['.'] })).toEqual([]);
  });

  it('leaves searching to a task that sets ndots', () => {
    const dns = { nameservers: [], search: ['a.example'], options: ['ndots:2'] };
    expect(searchDomainsOf(dns, host)).toEqual([]);
    expect(taskResolvConf(dns, '10.199.0.1', host).search).toEqual(['a.example']);
  });

  it("keeps the task's own options, including ndots", () => {
    const dns = { nameservers: ['9.9.9.9'], search: [], options: ['ndots:2', 'timeout:1'] };
    const conf = taskResolvConf(dns, '10.199.0.1', host);
    expect(conf.nameservers).toEqual(['10.199.0.1']);
    expect(conf.options).toEqual(['ndots:2', 'timeout:1', 'attempts:5']);
  });
});
