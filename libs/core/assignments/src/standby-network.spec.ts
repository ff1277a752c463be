import { aCluster, aNetwork, aNode, anId, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { computeNetworkModel } from '../testing/reference-model.ts';
import { isSameSelection, selectForNode } from './network-state.ts';
import { affectedByStandby, standbyNetworkOf } from './standby-network.ts';

const [NETWORK, BUSY, IDLE] = ['default', 'busy', 'idle'].map(anId);

function write(store, action, kind, object) {
  const change = { preconditions: [], actions: [{ action, kind, object }], atMs: 1 };
  return store.apply(store.versionIndex + 1, change).commit.events[0];
}

const network = (id = NETWORK) => aNetwork({ id, subnet: '10.64.0.0/20', gateway: '10.64.0.1', vni: 5_000 });
const node = (id, destinations = [], address = '192.0.2.1') =>
  aNode({
    id,
    status: { state: 'ready', address },
    description: { routes: destinations.map((destination) => ({ destination, device: 'eth0' })) },
  });
const task = (name, address) =>
  aTask({
    id: anId(name),
    nodeId: BUSY,
    networks: [{ networkId: NETWORK, address, aliases: [] }],
    status: { state: 'running' },
  });

function aStore({ idle = node(IDLE) } = {}) {
  const store = new Store();
  write(store, 'create', 'cluster', aCluster({ defaultNetworkId: NETWORK }));
  write(store, 'create', 'network', network());
  write(store, 'create', 'node', node(BUSY));
  write(store, 'create', 'node', idle);
  write(store, 'create', 'task', task('first', '10.64.0.2'));
  return store;
}

const select = (store, nodeId) => selectForNode(computeNetworkModel(store), nodeId, standbyNetworkOf(store, nodeId));

describe('the standby network', () => {
  it('gives a node without a task the default network, without its members', () => {
    const store = aStore();
    expect(select(store, IDLE).networks).toMatchObject([{ networkId: NETWORK, endpoints: [], services: [] }]);
    expect(select(store, BUSY).networks).toMatchObject([{ networkId: NETWORK, endpoints: [{ nodeId: BUSY }] }]);
  });

  it("does not change with other nodes' tasks", () => {
    const store = aStore();
    const before = select(store, IDLE);
    write(store, 'create', 'task', task('second', '10.64.0.3'));
    expect(isSameSelection(before, select(store, IDLE))).toBe(true);
  });

  it.each([
    ['for a route inside the subnet', { idle: node(IDLE, ['10.64.3.0/24']) }],
    ['for a route around the subnet', { idle: node(IDLE, ['fd00::/64', '10.0.0.0/8']) }],
    ['for an address inside the subnet', { idle: node(IDLE, [], '10.64.0.9') }],
  ])('is left out %s', (_, options) => {
    expect(select(aStore(options), IDLE).networks).toEqual([]);
  });

  it('names the nodes that a change affects', () => {
    const store = aStore();
    const affectedBy = (kind, object) => affectedByStandby(write(store, 'update', kind, object), store);
    expect(affectedBy('network', { ...network(), vni: 5_001 })).toBe('everyone');
    expect(affectedBy('node', node(IDLE, ['10.64.0.0/16']))).toEqual([IDLE]);
    expect(affectedBy('node', node(BUSY, [], '192.0.2.2'))).toEqual([]);
  });
});
