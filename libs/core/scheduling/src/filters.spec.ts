import type { Node, Task } from '@skep/contracts';
import { aNetwork, aNode, anId, aTask, type DeepPartial } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { Scenario } from '../testing/scenario.ts';
import { computePlacements } from './compute-placements.ts';

it("keeps a task off a node whose address lies in the subnet of one of the task's networks", () => {
  const inNetwork = { networks: [{ networkId: anId('network'), address: '10.64.0.9', aliases: [] }] };
  const node = (name: string, address: string): StoreAction => {
    return { action: 'create', kind: 'node', object: aNode({ id: anId(name), status: { address } }) };
  };
  const task = (name: string, overrides: Parameters<typeof aTask>[0]): StoreAction => {
    const object = aTask({ id: anId(name), serviceId: anId(`of-${name}`), status: { state: 'pending' }, ...overrides });
    return { action: 'create', kind: 'task', object };
  };
  const store = new Store();
  const actions: StoreAction[] = [
    { action: 'create', kind: 'network', object: aNetwork() },
    node('n1', '10.64.3.4'),
    node('n2', '10.0.0.2'),
    task('inside', inNetwork),
    task('elsewhere', { networks: [], nodeId: anId('n1') }),
    task('global', { ...inNetwork, nodeId: anId('n1') }),
  ];
  store.apply(1, { preconditions: [], actions, atMs: 1 });

  const { changes, explanations } = computePlacements(store, 1_000);
  const tasks = changes.flatMap((change) =>
    change.actions.map((action) => ('object' in action ? action.object : null)),
  );
  const placed = tasks.filter((one): one is Task => one !== null && 'slot' in one && one.status.state === 'assigned');
  expect(Object.fromEntries(placed.map(({ id, nodeId }) => [id, nodeId]))).toEqual({
    [anId('inside')]: anId('n2'),
    [anId('elsewhere')]: anId('n1'),
  });
  const reason = "node address inside one of the task's subnets";
  expect(explanations.get(anId('global'))).toMatchObject({
    summary: `no suitable node (${reason} on 1 node)`,
    reasons: [{ code: 'network', text: `${reason}: 10.64.3.4 (1)` }],
  });
});

describe('a task goes to a node', () => {
  const mounts = (mount: object) => {
    const base = { type: 'volume', source: 'data', target: '/data', readOnly: false, tmpfsSizeBytes: 0 } as const;
    return { container: { mounts: [{ ...base, ...mount }] } };
  };
  const volume = { noCopy: false, labels: {}, driver: 'nfs', driverOptions: {}, subpath: '' };
  const plugins = (names: { volume?: readonly string[]; log?: readonly string[] }): DeepPartial<Node> => ({
    description: { engine: { plugins: { volume: [], log: [], network: [], ...names } } },
  });
  const resources = { nanoCpus: 0, memoryBytes: 0, pids: 100 };

  interface Case {
    readonly name: string;
    readonly spec: DeepPartial<Task['spec']>;
    readonly refused: DeepPartial<Node>;
    readonly taken: DeepPartial<Node>;
    readonly reason: string;
  }
  it.each<Case>([
    {
      name: 'with the volume driver that it names, whatever its tag',
      spec: mounts({ volume }),
      refused: plugins({ volume: ['local'] }),
      taken: plugins({ volume: ['local', 'nfs:latest'] }),
      reason: 'missing plugin on 1 node',
    },
    {
      name: 'with the log driver that it names',
      spec: { logDriver: { name: 'fluentd', options: {} } },
      refused: plugins({ log: ['journald'] }),
      taken: plugins({ log: ['journald', 'fluentd'] }),
      reason: 'missing plugin on 1 node',
    },
    {
      name: 'that does not say which drivers it has',
      spec: { logDriver: { name: 'fluentd', options: {} } },
      refused: plugins({ log: ['journald'] }),
      taken: {},
      reason: 'missing plugin on 1 node',
    },
    {
      name: 'that has its volume already, when that is asked for',
      spec: mounts({ existingVolume: true }),
      refused: { description: { volumes: { names: ['other'] } } },
      taken: { description: { volumes: { names: ['other', 'data'] } } },
      reason: 'volume not present on 1 node',
    },
    {
      name: 'with as many processes unreserved',
      spec: { resources: { reservations: resources } },
      refused: { description: { resources: { pids: 99 } } },
      taken: { description: { resources: { pids: 100 } } },
      reason: 'insufficient pids on 1 node',
    },
  ])('$name', ({ spec, refused, taken, reason }) => {
    const situation = new Scenario().service('web').node('n1', refused).task('web', { task: { spec } });
    expect(situation.run()).toEqual([`web: no suitable node (${reason})`]);
    expect(situation.node('n2', taken).run()).toEqual(['web → n2']);
  });
});

it("does not reuse one task's explanation for a task with different requirements", () => {
  const sandboxed = { container: { isolation: { hostPid: false, hostIpc: false, runtime: 'kata' } } };
  const situation = new Scenario()
    .node('n1', { description: { resources: { memoryBytes: 1024 } } })
    .task('plain', { memory: 1 })
    .task('sandboxed', { memory: 1, task: { spec: sandboxed } });
  expect(situation.run()).toEqual([
    'plain: no suitable node (insufficient memory on 1 node)',
    'sandboxed: no suitable node (missing runtime kata on 1 node)',
  ]);
});
