import type { Service, Task } from '@skep/contracts';
import { aCluster, aNode, anId, aService, aTask } from '@skep/objects/testing';
import type { Store, StoreAction } from '@skep/store';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  NOW,
  network,
  port,
  service,
  task,
  theCluster,
  theNetwork,
  UNALLOCATED,
  World,
} from '../testing/allocation-world.ts';
import { ADDRESS_REST_MS } from './address-book.ts';
import { computeAllocations } from './compute-allocations.ts';

describe("tasks on an engine's own network", () => {
  it('need no address, and their service none either', () => {
    const spec = { networks: [{ target: 'host', aliases: [] }] };
    const web = service('web', [], { task: spec });
    const world = new World(theCluster, theNetwork, web, task('t', 'web', { spec })).settle();
    expect(world.task('t')).toMatchObject({ status: { state: 'pending', error: '' }, networks: [] });
    expect(world.service('web')?.endpoint.virtualIps).toEqual([]);
  });
});

describe('networks', () => {
  it('get the lowest free identifier, the first free subnet of the pools and its first address as gateway', () => {
    const world = new World(theCluster, theNetwork, network('second')).settle();
    expect(world.network('second')).toMatchObject({ vni: 4098, subnet: '10.64.16.0/20', gateway: '10.64.16.1' });
  });

  it('get the subnet they ask for, and others keep away from it', () => {
    const asks = network('asks', { spec: { annotations: { name: 'asks' }, subnet: '10.64.0.0/22' } });
    const world = new World(theCluster, network('a'), asks).settle();
    expect(world.network('asks')?.subnet).toBe('10.64.0.0/22');
    expect(world.network('a')?.subnet).toBe('10.64.16.0/20');
  });

  it('that ask for what another has stay without, and their tasks say so', () => {
    const asks = network('asks', { spec: { annotations: { name: 'asks' }, subnet: '10.64.1.0/24' } });
    const web = service('web');
    const inAsks = task('t', 'web', { spec: { networks: [{ target: anId('asks'), aliases: [] }] } });
    const world = new World(theCluster, theNetwork, asks, web, inAsks).settle();
    expect(world.network('asks')?.vni).toBe(0);
    expect(world.task('t')?.status).toMatchObject({
      state: 'new',
      error: 'network "asks" requests the subnet 10.64.1.0/24, which overlaps network "skep" (10.64.0.0/20)',
    });
  });

  it('that want IPv6 get a /64 of the pools beside, or the subnet they ask for', () => {
    const spec = { ipv6AddressPools: ['fd00:1:2::/48'] };
    const wants = (name: string, subnet?: string): StoreAction =>
      network(name, { spec: { annotations: { name }, ipv6: subnet === undefined ? {} : { subnet } } });
    const world = new World(
      { action: 'create', kind: 'cluster', object: aCluster({ spec }) },
      network('plain'),
      wants('a'),
      wants('asks', 'fd00:1:2:2:ffff::/64'),
      wants('b'),
      wants('late', 'fd00:1:2:2::/96'),
    ).settle();
    expect(world.network('plain')?.ipv6).toBeUndefined();
    expect(world.network('a')?.ipv6).toEqual({ subnet: 'fd00:1:2:1::/64', gateway: 'fd00:1:2:1::1' });
    expect(world.network('asks')?.ipv6).toEqual({ subnet: 'fd00:1:2:2::/64', gateway: 'fd00:1:2:2::1' });
    expect(world.network('b')?.ipv6).toEqual({ subnet: 'fd00:1:2:3::/64', gateway: 'fd00:1:2:3::1' });
    expect(world.network('late')).toMatchObject(UNALLOCATED);
  });

  it('that want IPv6 wait while the cluster has no pool for it, and their tasks say so', () => {
    const wants = network('wants', { spec: { annotations: { name: 'wants' }, ipv6: {} } });
    const inWants = task('t', 'web', { spec: { networks: [{ target: anId('wants'), aliases: [] }] } });
    const world = new World(theCluster, theNetwork, wants, service('web'), inWants).settle();
    expect(world.network('wants')).toMatchObject(UNALLOCATED);
    expect(world.task('t')?.status.error).toBe(
      'network "wants" requests IPv6, but the cluster has no IPv6 address pool',
    );
  });

  it('with IPv6 give tasks and services an address beside the other one', () => {
    const dual = network('dual', {
      spec: { annotations: { name: 'dual' }, ipv6: { subnet: 'fd00:7::/64' }, subnet: '10.9.8.0/24' },
    });
    const networks = [{ target: anId('dual'), aliases: [] }];
    const world = new World(
      theCluster,
      theNetwork,
      dual,
      service('web', [], { task: { networks } }),
      task('t', 'web', { spec: { networks } }),
    ).settle();
    expect(world.service('web')?.endpoint.virtualIps).toEqual([
      { networkId: anId('dual'), address: '10.9.8.2', ipv6Address: 'fd00:7::2' },
    ]);
    expect(world.task('t')?.networks).toEqual([
      { networkId: anId('dual'), address: '10.9.8.3', ipv6Address: 'fd00:7::3', aliases: [] },
    ]);
  });

  it('never overlap, whatever pools and requests there are', () => {
    const aRequest = fc.option(fc.tuple(fc.integer({ min: 0, max: 63 }), fc.integer({ min: 20, max: 26 })), {
      nil: undefined,
    });
    fc.assert(
      fc.property(fc.array(aRequest, { maxLength: 20 }), fc.integer({ min: 22, max: 26 }), (requests, prefixLength) => {
        const cluster = aCluster({
          spec: { addressPools: ['10.0.0.0/20', '10.0.48.0/22'], subnetPrefixLength: prefixLength },
        });
        const networks = requests.map((request, index) => {
          const subnet = request && `10.0.${request[0]}.0/${request[1]}`;
          return network(`n${index}`, { spec: { annotations: { name: `n${index}` }, subnet } });
        });
        const world = new World({ action: 'create', kind: 'cluster', object: cluster }, ...networks).settle();
        const ranges = world.store
          .list('network')
          .filter(({ vni }) => vni !== 0)
          .map(({ subnet }) => rangeOf(subnet))
          .sort((a, b) => a.first - b.first);
        const vnis = world.store.list('network').flatMap(({ vni }) => (vni === 0 ? [] : vni));
        expect(new Set(vnis).size).toBe(vnis.length);
        ranges.forEach((range, index) => {
          const next = ranges[index + 1];
          if (next !== undefined) expect(range.end).toBeLessThanOrEqual(next.first);
        });
      }),
    );
  });
});

/** A second opinion on CIDRs, by counting. */
function rangeOf(subnet: string): { first: number; end: number } {
  const [address = '', prefix = ''] = subnet.split('/');
  const first = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  return { first, end: first + 2 ** (32 - Number(prefix)) };
}

describe('nodes', () => {
  it('get the lowest free mesh indexes', () => {
    const nodes = [3, 0, 0, 1].map((meshIndex, index): StoreAction => {
      return { action: 'create', kind: 'node', object: aNode({ id: anId(`node${index}`), meshIndex }) };
    });
    const world = new World(theCluster, ...nodes).settle();
    expect(world.store.list('node').map(({ meshIndex }) => meshIndex)).toEqual([3, 2, 4, 1]);
  });
});

describe('services', () => {
  it('get a virtual address in each network and keep it when the spec changes', () => {
    const world = new World(theCluster, theNetwork, service('web')).settle();
    const before = world.service('web') as Service;
    expect(before.endpoint.virtualIps).toEqual([{ networkId: anId('network'), address: '10.64.0.2' }]);
    const object = aService({ ...before, specVersion: 2, spec: { ...before.spec, endpoint: { ports: [port(0)] } } });
    world.apply([{ action: 'update', kind: 'service', object }]);
    expect(world.settle().service('web')?.endpoint).toEqual({
      ports: [port(30_000)],
      virtualIps: before.endpoint.virtualIps,
    });
  });

  it('keep their address while their network gives a new node a block of its own', () => {
    const open = network('open', { spec: { annotations: { name: 'open' }, attachable: true } });
    const inOpen = { task: { networks: [{ target: anId('open'), aliases: [] }] } };
    const world = new World(theCluster, open, service('web', [], inOpen)).settle();
    const before = world.service('web')?.endpoint.virtualIps;
    expect(before).toHaveLength(1);
    world.apply([{ action: 'create', kind: 'node', object: aNode({ id: anId('n1'), meshIndex: 1 }) }]);
    const touched = computeAllocations(world.store, NOW).flatMap(({ actions }) => actions.map(({ kind }) => kind));
    expect(touched).toEqual(['network']);
  });

  it('keep the address in a network they have left until their last task there has ended', () => {
    const inOther = { networks: [{ target: anId('other'), aliases: [] }] };
    const world = new World(
      theCluster,
      theNetwork,
      network('other'),
      service('web', [], { task: inOther }),
      task('t', 'web', { spec: inOther }),
    ).settle();
    const before = world.service('web') as Service;
    const object = aService({ ...before, spec: { ...before.spec, task: { ...before.spec.task, networks: [] } } });
    world.apply([{ action: 'update', kind: 'service', object }]);
    const networksOf = () => world.service('web')?.endpoint.virtualIps.map(({ networkId }) => networkId);
    world.settle();
    expect(networksOf()).toEqual([anId('network'), anId('other')]);
    const ended = aTask({ ...(world.task('t') as Task), status: { state: 'shutdown' } });
    world.apply([{ action: 'update', kind: 'task', object: ended }]);
    world.settle();
    expect(networksOf()).toEqual([anId('network')]);
  });

  it('in mode dnsrr get no virtual address', () => {
    const web = service('web', [], { endpoint: { mode: 'dnsrr' } });
    expect(new World(theCluster, theNetwork, web).settle().service('web')?.endpoint.virtualIps).toEqual([]);
  });

  it('keep a dynamic port over updates, and get the lowest free one at first', () => {
    const world = new World(
      theCluster,
      theNetwork,
      service('first', [port(30_000)]),
      service('web', [port(0)]),
    ).settle();
    expect(world.service('web')?.endpoint.ports).toEqual([port(30_001)]);
    world.apply([{ action: 'remove', kind: 'service', id: anId('first') }]);
    expect(world.settle().service('web')?.endpoint.ports).toEqual([port(30_001)]);
  });

  it('that ask for a port of another hold back their tasks and say whose it is', () => {
    const late = service('late', [port(8080)]);
    const world = new World(theCluster, theNetwork, service('early', [port(8080)])).settle();
    world.apply([late, task('t', 'late')]);
    world.settle();
    expect(world.task('t')?.status.error).toBe('port 8080/tcp is already published by service "early"');
    world.apply([{ action: 'remove', kind: 'service', id: anId('early') }]);
    world.settle();
    expect(world.task('t')?.status).toMatchObject({ state: 'pending', error: '' });
  });

  it('may share a number between protocols and in host mode', () => {
    const host = port(8080, { publishMode: 'host' });
    const world = new World(
      theCluster,
      theNetwork,
      service('tcp', [port(8080)]),
      service('udp', [port(8080, { protocol: 'udp' })]),
      service('host', [host]),
    ).settle();
    expect(world.store.list('service').map(({ endpoint }) => endpoint.ports.length)).toEqual([1, 1, 1]);
  });
});

describe('tasks', () => {
  it('become pending with an address in each of their networks and the ports of their service', () => {
    const networks = [
      { target: anId('network'), aliases: [] },
      { target: anId('other'), aliases: ['db'] },
    ];
    const web = service('web', [port(0)], { task: { networks } });
    const world = new World(
      theCluster,
      theNetwork,
      network('other'),
      web,
      task('t', 'web', { spec: { networks } }),
    ).settle();
    expect(world.task('t')).toMatchObject({
      status: { state: 'pending', timestampMs: NOW, error: '' },
      networks: [
        { networkId: anId('network'), address: '10.64.0.3', aliases: [] },
        { networkId: anId('other'), address: '10.64.16.3', aliases: ['db'] },
      ],
      ports: [port(30_000)],
    });
  });

  it('that are not wanted any more get nothing', () => {
    const world = new World(theCluster, theNetwork, service('web'), task('t', 'web', { desiredState: 'shutdown' }));
    expect(world.settle().task('t')?.status.state).toBe('new');
  });

  it('that find the network full say so once, and go on when an address is freed', () => {
    const tiny = { vni: 4100, subnet: '10.1.0.0/29', gateway: '10.1.0.1' };
    const spec = { networks: [{ target: anId('tiny'), aliases: [] }] };
    const names = ['t1', 't2', 't3', 't4', 't5'];
    const world = new World(
      theCluster,
      theNetwork,
      network('tiny', tiny),
      service('web', [], { task: spec }),
      ...names.map((name) => task(name, 'web', { spec })),
    ).settle();
    expect(names.map((name) => world.task(name)?.status.state)).toEqual([
      'pending',
      'pending',
      'pending',
      'pending',
      'new',
    ]);
    expect(world.task('t5')?.status.error).toBe('network "tiny" has no free address');
    world.apply([{ action: 'remove', kind: 'task', id: anId('t2') }]);
    world.settle();
    expect(world.task('t5')?.networks[0]?.address).toBe('10.1.0.4');
  });

  it('keep their address while their node is silent, and free it when they have ended', () => {
    const held = task('held', 'web', {
      nodeId: anId('gone'),
      status: { state: 'running' },
      desiredState: 'shutdown',
      networks: [{ networkId: anId('tiny'), address: '10.1.0.2', aliases: [] }],
    });
    const spec = { networks: [{ target: anId('tiny'), aliases: [] }] };
    const web = service('web', [], { endpoint: { mode: 'dnsrr' } });
    const tiny = network('tiny', { vni: 4100, subnet: '10.1.0.0/30', gateway: '10.1.0.1' });
    const world = new World(theCluster, theNetwork, tiny, web, held, task('t', 'web', { spec })).settle();
    expect(world.task('t')?.status.state).toBe('new');
    world.apply([
      {
        action: 'update',
        kind: 'task',
        object: aTask({ ...(world.task('held') as Task), status: { state: 'orphaned' } }),
      },
    ]);
    expect(world.settle().task('t')?.networks[0]?.address).toBe('10.1.0.2');
  });

  it('get addresses in a circle, and one that was just freed only when no other is left', () => {
    const spec = { networks: [{ target: anId('small'), aliases: [] }] };
    const small = network('small', { vni: 4100, subnet: '10.1.0.0/29', gateway: '10.1.0.1' });
    const web = service('web', [], { endpoint: { mode: 'dnsrr' } });
    const world = new World(theCluster, theNetwork, small, web);
    const given: (string | undefined)[] = [];
    for (let round = 0; round < 7; round += 1) {
      const now = NOW + round * 1_000;
      const name = `t${round}`;
      world.apply([task(name, 'web', { spec })], now);
      world.settle(now);
      const made = world.task(name) as Task;
      given.push(made.networks[0]?.address.slice(-1));
      const status = { state: 'failed', appliedAtMs: now } as const;
      world.apply([{ action: 'update', kind: 'task', object: aTask({ ...made, status }) }], now);
    }
    expect(given).toEqual(['2', '3', '4', '5', '6', '2', '3']);
    expect(7_000).toBeLessThan(ADDRESS_REST_MS);
  });

  it('never share an address with another task, a service or a gateway, whatever comes and goes', () => {
    const aStep = fc.oneof(
      fc.record({ kind: fc.constant('create' as const), service: fc.nat(2), other: fc.boolean() }),
      fc.record({ kind: fc.constant('end' as const), pick: fc.nat() }),
      fc.record({ kind: fc.constant('remove' as const), pick: fc.nat() }),
    );
    fc.assert(
      fc.property(fc.array(aStep, { maxLength: 40 }), (steps) => {
        const small = network('other', { vni: 4100, subnet: '10.1.0.0/28', gateway: '10.1.0.1' });
        const networks = [{ target: anId('other'), aliases: [] }];
        const services = [0, 1, 2].map((n) => service(`web${n}`, [port(0)], { task: n === 0 ? { networks } : {} }));
        const world = new World(theCluster, theNetwork, small, ...services);
        steps.forEach((step, index) => {
          const tasks = world.store.list('task');
          const picked = step.kind === 'create' ? undefined : tasks[step.pick % Math.max(1, tasks.length)];
          if (step.kind === 'create') {
            world.apply(
              [task(`t${index}`, `web${step.service}`, step.other ? { spec: { networks } } : {})],
              NOW + index,
            );
          } else if (picked !== undefined && step.kind === 'end') {
            world.apply([
              { action: 'update', kind: 'task', object: aTask({ ...picked, status: { state: 'failed' } }) },
            ]);
          } else if (picked !== undefined) {
            world.apply([{ action: 'remove', kind: 'task', id: picked.id }]);
          }
          world.settle(NOW + index);
          checkUnique(world.store);
        });
      }),
      { numRuns: 50 },
    );
  });
});

function checkUnique(store: Store): void {
  const addresses = [
    ...store.list('network').map(({ id, gateway }) => `${id} ${gateway}`),
    ...store
      .list('service')
      .flatMap(({ endpoint }) => endpoint.virtualIps.map((ip) => `${ip.networkId} ${ip.address}`)),
    ...store
      .list('task')
      .filter(({ status }) => status.state !== 'failed')
      .flatMap(({ networks }) => networks.map((attachment) => `${attachment.networkId} ${attachment.address}`)),
  ];
  expect(new Set(addresses).size).toBe(addresses.length);
  const ports = store
    .list('service')
    .flatMap(({ endpoint }) => endpoint.ports.map(({ publishedPort }) => publishedPort));
  expect(new Set(ports).size).toBe(ports.length);
}

describe('the plan', () => {
  it('is the same for two leaders and touches each object once', () => {
    const world = new World(theCluster, theNetwork, network('b'), service('web', [port(0)]), task('t', 'web'));
    const plan = computeAllocations(world.store, NOW);
    expect(computeAllocations(world.store, NOW)).toEqual(plan);
    const touched = plan.flatMap(({ actions }) =>
      actions.map((action) => (action.action === 'remove' ? '' : action.object.id)),
    );
    expect(new Set(touched).size).toBe(touched.length);
  });
});
