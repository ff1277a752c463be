import { aCluster, aNode, anId } from '@skep/objects/testing';
import type { StoreAction } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { network, type ServiceSpecParts, service, task, theCluster, World } from '../testing/allocation-world.ts';
import { computeIpv6PoolFill } from './fill.ts';
import { ipv6SubnetProblem } from './ipv6-subnets.ts';
import { computeRouteConflicts, describeConflict } from './route-conflicts.ts';

describe('subnets and the machines around', () => {
  const route = (destination: string) => [{ destination, device: 'eth1' }];
  const node = (name: string, routes: { destination: string; device: string }[] = []): StoreAction => ({
    action: 'create',
    kind: 'node',
    object: aNode({ id: anId(name), meshIndex: 0, description: { hostname: name, routes } }),
  });

  it('keep off the routes of nodes when they are picked', () => {
    const world = new World(theCluster, node('n1', route('10.64.0.0/19')), network('front')).settle();
    expect(world.network('front')?.subnet).toBe('10.64.32.0/20');
  });

  it('that are asked for by name are refused with the node and the route', () => {
    const spec = { annotations: { name: 'front' }, subnet: '192.168.7.0/24' };
    const world = new World(theCluster, node('n1', route('192.168.0.0/16')), network('front', { spec })).settle();
    expect(world.network('front')).toMatchObject({
      subnet: '',
      allocationError:
        'network "front" requests the subnet 192.168.7.0/24, which overlaps the route 192.168.0.0/16 of node n1 (eth1)',
    });
  });

  it('say what is in the way when a pool is used up, and are there when it has gone', () => {
    const world = new World(theCluster, node('n1', route('10.0.0.0/8')), network('front')).settle();
    expect(world.network('front')?.allocationError).toContain('blocked by the route 10.0.0.0/8 of node n1 (eth1)');
    const present = world.store.get('node', anId('n1'));
    const object = {
      ...aNode(),
      ...present,
      description: { ...aNode().description, ...present?.description, routes: [] },
    };
    world.apply([{ action: 'update', kind: 'node', object: object as ReturnType<typeof aNode> }]);
    expect(world.settle().network('front')).toMatchObject({ subnet: '10.64.0.0/20', allocationError: '' });
  });

  it('are held against routes and the data plane by IPv6 too', () => {
    const asks = (subnet: string) => ({ annotations: { name: 'front' }, ipv6: { subnet } });
    const site = [{ destination: 'fd12::/48', device: 'eth1' }];
    const world = new World(
      { action: 'create', kind: 'cluster', object: aCluster({ spec: { ipv6AddressPools: ['fd12::/47'] } }) },
      node('n1', site),
      network('one', { spec: { ...asks('fd12:0:0:7::/64'), annotations: { name: 'one' } } }),
      network('two', { spec: { ...asks('fd7c:51a4:c09e:c6::/64'), annotations: { name: 'two' } } }),
      network('three', { spec: { ...asks(''), annotations: { name: 'three' } } }),
    ).settle();
    expect(world.network('one')?.allocationError).toBe(
      'network "one" requests the subnet fd12:0:0:7::/64, which overlaps the route fd12::/48 of node n1 (eth1)',
    );
    expect(world.network('two')?.allocationError).toContain(
      "which overlaps every node's data plane (fd7c:51a4:c09e::/48)",
    );
    expect(world.network('three')?.ipv6?.subnet).toBe('fd12:0:1::/64');
    expect(ipv6SubnetProblem(world.store, 'fd12:0:0:8::/64')).toContain('it overlaps the route fd12::/48 of node n1');
  });

  it('count as used in IPv6 pools, each once, and are warned of when few are left', () => {
    const ipv6AddressPools = ['fd12:0:0:10::/60'];
    const cluster = aCluster({ spec: { ipv6AddressPools } });
    const routes = ['fd12:0:0:18::/61', 'fd12:0:0:1a::/64', 'fd00::/64'].map((destination) => ({
      destination,
      device: 'eth1',
    }));
    const world = new World({ action: 'create', kind: 'cluster', object: cluster }, node('n1', routes)).settle();
    expect(computeIpv6PoolFill(world.store, cluster)).toEqual({ total: 15, used: 8, warnings: [] });
    const names = ['one', 'two', 'three', 'four'];
    world.apply(names.map((name) => network(name, { spec: { annotations: { name }, ipv6: { subnet: '' } } })));
    const fill = computeIpv6PoolFill(world.settle().store, cluster);
    expect(fill).toMatchObject({ total: 15, used: 12 });
    expect(fill.warnings.join()).toContain('3 of 15 subnets are left in the IPv6 address pools (fd12:0:0:10::/60)');
  });

  it('are told of with network, route and node when the route came later', () => {
    const world = new World(theCluster, network('front')).settle();
    expect(computeRouteConflicts(world.store)).toEqual([]);
    world.apply([node('n1', route('10.64.0.0/16')), node('n2', route('10.65.0.0/16'))]);
    const conflicts = computeRouteConflicts(world.store);
    expect(conflicts.map(({ node: { id } }) => id)).toEqual([anId('n1')]);
    expect(conflicts.map(describeConflict)).toEqual([
      'network "front" (10.64.0.0/20) overlaps the route 10.64.0.0/16 of node n1 (eth1)',
    ]);
  });

  it('take the gateway and the range that were asked for', () => {
    const spec = {
      annotations: { name: 'front' },
      subnet: '10.9.0.0/24',
      gateway: '10.9.0.254',
      ipRange: '10.9.0.128/25',
    };
    const world = new World(theCluster, network('front', { spec }), service('web', [], toNetwork('front'))).settle();
    expect(world.network('front')?.gateway).toBe('10.9.0.254');
    expect(world.service('web')?.endpoint.virtualIps[0]?.address).toBe('10.9.0.129');
  });
});

function toNetwork(name: string): ServiceSpecParts {
  return { task: { networks: [{ target: anId(name), aliases: [] }] } };
}

describe('an attachable network', () => {
  const node = (name: string): StoreAction => ({
    action: 'create',
    kind: 'node',
    object: aNode({ id: anId(name), meshIndex: 0 }),
  });
  const attachable = (subnet: string) =>
    network('front', { spec: { annotations: { name: 'front' }, attachable: true, subnet, driverOptions: {} } });

  it('has a block for every node, which no task gets an address of', () => {
    const world = new World(theCluster, node('n1'), attachable('10.9.0.0/26'));
    world.apply([service('web', [], toNetwork('front'))]);
    world.settle();
    const spec = { networks: [{ target: anId('front'), aliases: [] }] };
    for (let slot = 1; slot <= 40; slot += 1) world.apply([task(`t${slot}x`, 'web', { slot, spec })]);
    world.settle();
    expect(world.network('front')?.addressBlocks.map(({ subnet }) => subnet)).toEqual(['10.9.0.32/28']);
    const given = world.store.list('task').flatMap(({ networks }) => networks.map(({ address }) => address));
    expect(given.length).toBeGreaterThan(30);
    expect(given.filter((address) => Number(address.split('.')[3]) >> 4 === 2)).toEqual([]);
  });

  it('names the node for which nothing is left, and gives it the block of one that leaves', () => {
    const world = new World(theCluster, node('n1'), node('n2'), node('n3'), attachable('10.9.0.0/26')).settle();
    expect(world.network('front')?.addressBlocks).toHaveLength(1);
    expect(world.network('front')?.allocationError).toContain('no block of 16 consecutive addresses is left for node');
    world.apply([{ action: 'remove', kind: 'node', id: anId('n1') }]);
    expect(
      world
        .settle()
        .network('front')
        ?.addressBlocks.map(({ nodeId }) => nodeId),
    ).toEqual([anId('n2')]);
  });
});
