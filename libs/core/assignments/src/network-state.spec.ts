import type { Network, Node, Service, Task } from '@skep/contracts';
import { REACH_STARTING_LABEL, TAKE_PORTS_LABEL } from '@skep/objects';
import {
  aNodeNetwork,
  aCluster,
  aNetwork,
  aNode,
  anId,
  aService,
  aTask,
  type DeepPartial,
} from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { computeNetworkModel, computeNetworkState } from '../testing/reference-model.ts';
import { portsOf } from './network-builders.ts';
import { affectsNetworkModel } from './network-model.ts';
import { isEquivalentInModel } from './task-relevance.ts';
import { type UnversionedNetworkState } from './network-state.ts';

const WEB = anId('web');
const NETWORK = anId('network');

interface Given {
  readonly service?: DeepPartial<Service>;
  readonly nodes?: Readonly<Record<string, DeepPartial<Node>>>;
  readonly networks?: Readonly<Record<string, DeepPartial<Network>>>;
  /** What the one network that there is without `networks` has beside. */
  readonly network?: DeepPartial<Network>;
  /** By name; each runs on node n1 at 10.64.0.10 unless it says otherwise. */
  readonly tasks?: Readonly<Record<string, DeepPartial<Task>>>;
}

const theService: DeepPartial<Service> = {
  endpoint: {
    ports: [{ name: '', targetPort: 80, publishedPort: 8080 }],
    virtualIps: [{ networkId: NETWORK, address: '10.64.0.2' }],
  },
};

function at(address: string, networkId = NETWORK) {
  return { networks: [{ networkId, address, aliases: [] }] };
}

function stateOf(nodeName: string, given: Given): UnversionedNetworkState {
  return computeNetworkState(computeNetworkModel(storeOf(given)), anId(nodeName));
}

function storeOf(given: Given): Store {
  const store = new Store();
  const actions: StoreAction[] = [
    { action: 'create', kind: 'cluster', object: aCluster() },
    { action: 'create', kind: 'network', object: aNetwork(given.network) },
    { action: 'create', kind: 'service', object: aService({ id: WEB, ...theService, ...given.service }) },
  ];
  for (const [name, network] of Object.entries(given.networks ?? {})) {
    const object = aNetwork({ id: anId(name), ...network, spec: { annotations: { name } } });
    actions.push({ action: 'create', kind: 'network', object });
  }
  Object.entries(given.nodes ?? { n1: {}, n2: {} }).forEach(([name, node], index) => {
    const object = aNode({
      id: anId(name),
      meshIndex: index + 1,
      status: { address: `192.168.0.${index + 1}` },
      ...node,
    });
    actions.push({ action: 'create', kind: 'node', object });
  });
  for (const [name, task] of Object.entries(given.tasks ?? {})) {
    const base = { serviceId: WEB, nodeId: anId('n1'), ...at('10.64.0.10') };
    const object = aTask({ id: anId(name), ...base, ...task, status: { state: 'running', ...task.status } });
    actions.push({ action: 'create', kind: 'task', object });
  }
  expect(store.apply(1, { preconditions: [], actions, atMs: 1 }).kind).toBe('applied');
  return store;
}

const two = { a: at('10.64.0.10'), b: { nodeId: anId('n2'), ...at('10.64.0.11') } };

/** Backends of the service as node n1 sees them. */
function backendsOf(given: Given): readonly string[] | undefined {
  return stateOf('n1', given).networks[0]?.services[0]?.backends;
}

describe('the network state of a node', () => {
  it('holds the networks of its tasks, with all their endpoints and services', () => {
    const names = { serviceId: WEB, names: ['web.1'], started: true };
    expect(stateOf('n1', { tasks: two })).toEqual({
      vxlanPort: 7789,
      meshIndex: 1,
      peers: [{ nodeId: anId('n2'), meshIndex: 2, address: '192.168.0.2' }],
      networks: [
        {
          ...aNodeNetwork(),
          networkId: NETWORK,
          name: 'skep',
          vni: 4097,
          subnet: '10.64.0.0/20',
          gateway: '10.64.0.1',
          internal: false,
          endpoints: [
            { taskId: anId('a'), nodeId: anId('n1'), address: '10.64.0.10', names },
            { taskId: anId('b'), nodeId: anId('n2'), address: '10.64.0.11', names },
          ],
          services: [
            {
              serviceId: WEB,
              name: 'web',
              aliases: [],
              mode: 'vip',
              virtualIp: '10.64.0.2',
              backends: ['10.64.0.10', '10.64.0.11'],
              naming: { stack: '', ports: [{ name: '', protocol: 'tcp', targetPort: 80 }] },
            },
          ],
        },
      ],
      ports: [
        {
          protocol: 'tcp',
          publishedPort: 8080,
          targetPort: 80,
          serviceId: WEB,
          backends: [
            { taskId: anId('a'), nodeId: anId('n1') },
            { taskId: anId('b'), nodeId: anId('n2') },
          ],
        },
      ],
    });
  });

  it('tells a network with IPv6 both addresses of everything in it, and which replicas ports reach by IPv6', () => {
    const ipv6 = { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' };
    const attached = {
      networks: [{ networkId: NETWORK, address: '10.64.0.10', ipv6Address: 'fd00:1::a', aliases: [] }],
    };
    const endpoint = {
      ports: [{ name: '', targetPort: 80, publishedPort: 8080 }],
      virtualIps: [{ networkId: NETWORK, address: '10.64.0.2', ipv6Address: 'fd00:1::2' }],
    };
    const nodes = { n1: {}, n2: { status: { address: '192.168.0.2', ipv6Address: '2001:db8::2' } } };
    const state = stateOf('n1', { tasks: { a: attached }, service: { endpoint }, network: { ipv6 }, nodes });
    expect(state.networks[0]).toMatchObject({
      ipv6,
      endpoints: [{ address: '10.64.0.10', ipv6Address: 'fd00:1::a' }],
      services: [{ virtualIp: '10.64.0.2', ipv6: { virtualIp: 'fd00:1::2', backends: ['fd00:1::a'] } }],
    });
    expect(state.ports[0]?.backends).toMatchObject([{ hasIpv6: true }]);
    expect(state.peers).toMatchObject([{ address: '192.168.0.2', ipv6Address: '2001:db8::2' }]);
  });

  it('has a name without dots beside the dotted one of an attachable network', () => {
    const network = { spec: { annotations: { name: 'meet.jitsi' }, attachable: true } };
    expect(stateOf('n1', { tasks: { a: {} }, network }).networks).toMatchObject([
      { name: expect.stringMatching(/^[\w-]+$/), dottedName: 'meet.jitsi' },
    ]);
  });

  it('without a task on the node holds peers and published ports only', () => {
    const { networks, ports, peers } = stateOf('n2', { tasks: { a: {} } });
    expect({ networks, ports: ports.length, peers: peers.length }).toEqual({ networks: [], ports: 1, peers: 1 });
  });

  it('leaves out nodes without a mesh index or an address', () => {
    const nodes = { n1: {}, n2: { meshIndex: 0 }, n3: { status: { address: '' } }, n4: {} };
    expect(stateOf('n1', { nodes }).peers.map(({ nodeId }) => nodeId)).toEqual([anId('n4')]);
  });

  it('leaves out networks that are not allocated', () => {
    const networks = { raw: { vni: 0, subnet: '', gateway: '' } };
    expect(stateOf('n1', { networks, tasks: { a: at('10.1.0.3', anId('raw')) } }).networks).toEqual([]);
  });

  it('names the aliases of a service, and its mode', () => {
    const service = {
      spec: {
        task: { networks: [{ target: NETWORK, aliases: ['shop'] }] },
        endpoint: { mode: 'dnsrr', ports: [] },
      },
      endpoint: { ports: [], virtualIps: [] },
    } as const;
    expect(stateOf('n1', { service, tasks: two }).networks[0]?.services).toMatchObject([
      { aliases: ['shop'], mode: 'dnsrr', virtualIp: '', backends: ['10.64.0.10', '10.64.0.11'] },
    ]);
  });

  it('leaves out ports in host mode', () => {
    const service = {
      endpoint: {
        ports: [{ name: '', targetPort: 80, publishedPort: 8080, publishMode: 'host' as const }],
        virtualIps: [],
      },
    };
    expect(stateOf('n1', { service }).ports).toEqual([]);
  });

  const cases: readonly {
    name: string;
    other: DeepPartial<Task>;
    node?: DeepPartial<Node>;
    endpoint: boolean;
    backend: boolean;
  }[] = [
    {
      name: 'a task without a node is neither',
      other: { nodeId: '', status: { state: 'pending' } },
      endpoint: false,
      backend: false,
    },
    {
      name: 'an assigned task is an endpoint',
      other: { status: { state: 'assigned' } },
      endpoint: true,
      backend: false,
    },
    {
      name: 'a starting task is an endpoint',
      other: { status: { state: 'starting' } },
      endpoint: true,
      backend: false,
    },
    { name: 'a running task is both', other: {}, endpoint: true, backend: true },
    {
      name: 'a running task that is to stop is an endpoint',
      other: { desiredState: 'shutdown' },
      endpoint: true,
      backend: false,
    },
    { name: 'an ended task is neither', other: { status: { state: 'failed' } }, endpoint: false, backend: false },
    {
      name: 'a task on a node that is down is an endpoint',
      other: {},
      node: { status: { state: 'down' } },
      endpoint: true,
      backend: false,
    },
    {
      name: 'a task that was told to stop on a node that is down is neither',
      other: { desiredState: 'shutdown' },
      node: { status: { state: 'down' } },
      endpoint: false,
      backend: false,
    },
    {
      name: 'a task on a node not heard of just now is both',
      other: {},
      node: { status: { state: 'disconnected' } },
      endpoint: true,
      backend: true,
    },
    {
      name: 'a task on a node that was removed is neither',
      other: { nodeId: anId('n9') },
      endpoint: false,
      backend: false,
    },
  ];
  it.each(cases)('$name', ({ other, node = {}, endpoint, backend }) => {
    const given = { nodes: { n1: {}, n2: node }, tasks: { ...two, b: { ...two.b, ...other } } };
    const { endpoints } = stateOf('n1', given).networks[0] ?? { endpoints: [] };
    expect(endpoints.some(({ address }) => address === '10.64.0.11')).toBe(endpoint);
    expect(backendsOf(given)?.includes('10.64.0.11')).toBe(backend);
  });

  it("keeps a stalled or stopped worker's task behind the name and the ports only while no other task runs", () => {
    const reached = (state, mayBeStalled, nodeState = 'down') => {
      const nodes = { n1: {}, n2: { status: { state: nodeState, mayBeStalled } } };
      const { networks, ports } = stateOf('n1', { nodes, tasks: { ...two, a: { ...two.a, status: { state } } } });
      return [networks[0].services[0].backends, ports[0].backends.map(({ taskId }) => taskId[0])];
    };
    expect(reached('starting', true)).toEqual([['10.64.0.11'], ['b']]);
    expect(reached('running', true)).toEqual([['10.64.0.10'], ['a']]);
    expect(reached('starting', undefined)).toEqual([[], []]);
    expect(reached('starting', true, 'disconnected')).toEqual([['10.64.0.11'], ['b']]);
    expect(reached('running', true, 'disconnected')).toEqual([['10.64.0.10'], ['a']]);
  });

  it("keeps a stalled node's task behind the ports while its stand-in is known not to listen", () => {
    const reached = (open) => {
      const nodes = { n1: {}, n2: { status: { state: 'down', mayBeStalled: true } } };
      const status = { state: 'running', routePorts: { open, closed: [], lost: [], listeners: [] } };
      const { ports } = stateOf('n1', { nodes, tasks: { ...two, a: { ...two.a, standsInFor: anId('b'), status } } });
      return ports[0].backends.map(({ taskId }) => taskId[0]);
    };
    expect([reached([]), reached([80])]).toEqual([['b'], ['a']]);
  });

  it('names for each published port the nodes that are down with replicas told to stop, and no others', () => {
    const nodes = { n1: {}, n2: { status: { state: 'down' } }, n3: { status: { state: 'down' } } } as const;
    const stopped = { desiredState: 'shutdown' } as const;
    const tasks = { a: stopped, b: { ...two.b, ...stopped }, c: { nodeId: anId('n3'), ...at('10.64.0.12') } };
    expect(stateOf('n1', { nodes, tasks }).ports).toMatchObject([
      { backends: [], lostNodes: { nodeIds: [anId('n2')] } },
    ]);
  });

  it('is the same when nothing that matters has changed', () => {
    const before = stateOf('n1', { tasks: two });
    const moved = { ...two, b: { ...two.b, status: { message: 'still running', timestampMs: 99 } } };
    expect(stateOf('n1', { tasks: moved })).toEqual(before);
    expect(stateOf('n1', { tasks: { a: two.a } })).not.toEqual(before);
  });

  it('shares with an earlier model what has not changed', () => {
    const networks = { other: { vni: 4098, subnet: '10.65.0.0/20', gateway: '10.65.0.1' } };
    const before = computeNetworkModel(storeOf({ networks, tasks: { ...two, c: at('10.65.0.3', anId('other')) } }));
    const after = computeNetworkModel(storeOf({ networks, tasks: two }), before);
    expect(after).toEqual(computeNetworkModel(storeOf({ networks, tasks: two })));
    expect(after.networks.get(NETWORK)).toBe(before.networks.get(NETWORK));
    expect(after.networks.get(anId('other'))).not.toBe(before.networks.get(anId('other')));
    expect(after.peers).toBe(before.peers);
  });
});

describe('a service that reaches its starting tasks', () => {
  const starting = { status: { state: 'starting' }, desiredState: 'running' };

  it.each([
    ['true', ['10.64.0.10']],
    ['false', []],
  ])('with the value %s has %j behind its name, and none behind its ports', (value, backends) => {
    const { networks, ports } = stateOf('n1', {
      service: { spec: { annotations: { labels: { [REACH_STARTING_LABEL]: value } } } },
      nodes: { n1: {}, n2: { status: { state: 'down' } } },
      tasks: {
        starting,
        stopped: { ...starting, ...at('10.64.0.11'), desiredState: 'shutdown' },
        lost: { ...starting, ...at('10.64.0.12'), nodeId: anId('n2') },
        pulling: { ...at('10.64.0.13'), status: { state: 'preparing' } },
      },
    });
    expect([networks[0].services[0].backends, ports[0].backends]).toEqual([backends, []]);
  });

  it('is looked at again when such a task is told to stop', () => {
    const task = aTask({ ...starting, nodeId: anId('n1') });
    expect(isEquivalentInModel(task, { ...task, desiredState: 'shutdown' })).toBe(false);
  });
});

describe('a service that takes ports', () => {
  it.each([
    ['true', [8080]],
    ['false', []],
  ])("with the value %s takes %j, and none of Skep's", (value, taken) => {
    const ports = [8080, 9323, 7377, 8443].map((publishedPort) => ({ name: '', targetPort: 80, publishedPort }));
    const service = aService({ spec: { annotations: { labels: { [TAKE_PORTS_LABEL]: value } } }, endpoint: { ports } });
    const store = storeOf({ nodes: { n1: { manager: { address: '192.168.0.1:7377' } } } });
    const told = portsOf(store, service, [], '', [8443]);
    expect(told.filter(({ takesOver }) => takesOver).map(({ publishedPort }) => publishedPort)).toEqual(taken);
  });
});

describe('affectsNetworkModel', () => {
  const before = aService(theService);
  const updated = (change: DeepPartial<Service>): boolean =>
    affectsNetworkModel({
      action: 'updated',
      kind: 'service',
      previous: before,
      object: aService({ ...theService, ...change }),
    });
  const { spec } = theService;

  it.each<[string, DeepPartial<Service>, boolean]>([
    ['nothing', {}, false],
    ['labels', { spec: { ...spec, annotations: { ...spec?.annotations, labels: { tier: 'front' } } } }, false],
    ['taking ports', { spec: { annotations: { labels: { [TAKE_PORTS_LABEL]: 'true' } } } }, true],
    ['reaching starting tasks', { spec: { annotations: { labels: { [REACH_STARTING_LABEL]: 'true' } } } }, true],
    ['the image', { spec: { ...spec, task: { ...spec?.task, container: { image: 'other:2' } } } }, false],
    ['the name', { spec: { ...spec, annotations: { name: 'other' } } }, true],
    ['the endpoint mode', { spec: { ...spec, endpoint: { mode: 'dnsrr' } } }, true],
    ['aliases', { spec: { ...spec, task: { networks: [{ target: NETWORK, aliases: ['front'] }] } } }, true],
    ['the virtual address', { endpoint: { virtualIps: [{ networkId: NETWORK, address: '10.64.0.99' }] } }, true],
  ])('says of a service in which %s changed whether it matters', (_what, change, want) => {
    expect(updated(change)).toBe(want);
  });

  it('takes everything else for news', () => {
    expect(affectsNetworkModel({ action: 'removed', kind: 'service', object: before })).toBe(true);
    const task = aTask({ id: anId('a') });
    expect(affectsNetworkModel({ action: 'updated', kind: 'task', previous: task, object: task })).toBe(true);
  });
});
