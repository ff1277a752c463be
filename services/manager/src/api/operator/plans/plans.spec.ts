import type { HypotheticalChange, Node, PlanChangesResponse, Task } from '@skep/contracts';
import { emptyNetworkSpec, emptyPlacement, emptyServiceSpec, normaliseServiceSpec } from '@skep/objects';
import { aNode, anId, aService, aTask, aVolume, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { createDecisions } from '../../../orchestration/controllers.ts';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

const call = aCall();
const NETWORK = { networkId: anId('network'), address: '10.64.0.2', aliases: [] };

/** Two workers beside the manager, and a service "web" with two tasks, at rest. */
function settledCluster(nodes: Readonly<Record<string, DeepPartial<Node>>> = { w1: {}, w2: {} }) {
  const fixture = controlFixture();
  const { store } = fixture;
  let mesh = 1;
  for (const [name, node] of Object.entries(nodes)) {
    mesh += 1;
    const object = aNode({
      id: anId(name),
      meshIndex: mesh,
      ...node,
      description: { hostname: name, ...node.description },
    });
    store.seed({ action: 'create', kind: 'node', object });
  }
  const service = aService({
    meta: { createdAtMs: 1 },
    spec: {
      task: { networks: [{ target: anId('network'), aliases: [] }], placement: { constraints: [] } },
      mode: { kind: 'replicated', replicas: 2 },
    },
    endpoint: { ports: [], virtualIps: [{ networkId: anId('network'), address: '10.64.0.9' }] },
  });
  const spec = {
    ...service.spec.task,
    placement: { ...emptyPlacement(), constraints: [`node.id != ${anId('self')}`] },
  };
  const object = { ...service, spec: normaliseServiceSpec({ ...service.spec, task: spec }) };
  store.seed({ action: 'create', kind: 'service', object });
  ['w1', 'w2'].forEach((node, at) => {
    const running: DeepPartial<Task> = {
      id: anId(`web${at + 1}`),
      slot: at + 1,
      nodeId: anId(node),
      status: { state: 'running', appliedAtMs: 1 },
      networks: [{ ...NETWORK, address: `10.64.0.${at + 2}` }],
    };
    store.seed({ action: 'create', kind: 'task', object: { ...aTask(running), spec: object.spec.task } });
  });
  return fixture;
}

/** "service: deed", and "slot deed from>to" for each task. */
function summarise({ services }: PlanChangesResponse): readonly string[] {
  const short = (id: string): string => id.replace(/0+$/, '');
  return services.flatMap(({ name, deed, tasks }) => [
    `${name}: ${deed}`,
    ...tasks.map((task) => `${task.slot} ${task.deed} ${short(task.fromNodeId)}>${short(task.toNodeId)}`),
  ]);
}

const drain = (reference: string): HypotheticalChange => {
  return { kind: 'node-availability', reference, availability: 'drain' };
};

describe('planChanges', () => {
  it.each<[string, readonly HypotheticalChange[], readonly string[]]>([
    ['nothing', [], []],
    ['what is there already', [{ kind: 'service-scaling', reference: 'web', replicas: 2 }], []],
    ['more replicas', [{ kind: 'service-scaling', reference: 'web', replicas: 3 }], ['web: update', '3 create >w1']],
    ['fewer replicas', [{ kind: 'service-scaling', reference: 'web', replicas: 1 }], ['web: update', '2 stop w2>']],
    ['a drained node', [drain('w1')], ['web: affect', '1 move w1>w2']],
    ['a lost node', [{ kind: 'node-loss', reference: 'w2' }], ['web: affect', '2 move w2>w1']],
    ['both nodes drained', [drain('w1'), drain('w2')], ['web: affect', '1 wait w1>', '2 wait w2>']],
    [
      'the service removed',
      [{ kind: 'service-removal', reference: 'web' }],
      ['web: remove', '1 stop w1>', '2 stop w2>'],
    ],
    [
      'a new service',
      [{ kind: 'service', spec: { ...emptyServiceSpec('api', 'api:1'), mode: { kind: 'global' } } }],
      ['api: create', '0 create >self', '0 create >w1', '0 create >w2'],
    ],
  ])('tells what would come of %s, and changes nothing', async (_what, changes, want) => {
    const { handlers, store } = settledCluster();
    const before = store.view.versionIndex;
    const plan = await handlers.planChanges({ changes }, call);
    expect(summarise(plan)).toEqual(want);
    expect(plan).toMatchObject({ versionIndex: before, incomplete: false });
    expect(store.view.versionIndex).toBe(before);
  });

  it('names nodes and networks that would be made or changed, though no task is affected', async () => {
    const { handlers } = settledCluster({ w1: {}, w2: {}, idle: {} });
    const front = emptyNetworkSpec('front');
    await handlers.createNetwork({ spec: front }, call);
    const labelled = { ...front, annotations: { name: 'front', labels: { tier: 'web' } } };
    const drained = { path: 'availability', before: 'active', after: 'drain' };
    const plan = await handlers.planChanges(
      {
        changes: [
          drain('idle'),
          { kind: 'network', spec: labelled },
          { kind: 'network', spec: emptyNetworkSpec('back') },
        ],
      },
      call,
    );
    expect(plan).toMatchObject({
      services: [],
      nodes: [{ id: anId('idle'), name: 'idle', deed: 'update', fields: [drained] }],
      networks: [
        { id: '', name: 'back', deed: 'create', fields: [] },
        { name: 'front', deed: 'update', fields: [{ path: 'annotations.labels.tier', before: '', after: 'web' }] },
      ],
    });
    const other = { kind: 'network', spec: { ...front, attachable: !front.attachable } } as const;
    expect(await failureOf(handlers.planChanges({ changes: [other] }, call))).toMatchObject({
      code: 'failed-precondition',
    });
    const same = await handlers.planChanges({ changes: [{ kind: 'network', spec: front }] }, call);
    expect(same).toMatchObject({ services: [], nodes: [], networks: [] });
  });

  it('takes a new volume for made, names it and those that change, and refuses what is for life', async () => {
    const plugins = { items: [{ name: 'csi.test', pluginNodeId: 'p', isController: true }] };
    const { handlers } = settledCluster({ w1: { description: { volumePlugins: plugins } }, w2: {} });
    const { spec } = aVolume();
    const named = (name: string, labels = {}) => ({ ...spec, annotations: { name, labels } });
    await handlers.createVolume({ spec: named('old') }, call);
    const db = emptyServiceSpec('db', 'db:1');
    const mount = { type: 'cluster', source: 'new', target: '/data', readOnly: false, tmpfsSizeBytes: 0 } as const;
    const service = { ...db, task: { ...db.task, container: { ...db.task.container, mounts: [mount] } } };
    const changes: readonly HypotheticalChange[] = [
      { kind: 'volume', spec: named('new') },
      { kind: 'volume', spec: named('old', { tier: 'db' }) },
      { kind: 'service', spec: service },
    ];
    const plan = await handlers.planChanges({ changes }, call);
    expect(summarise(plan)).toEqual(['db: create', '1 create >w1']);
    expect(plan.volumes).toEqual([
      { id: '', name: 'new', deed: 'create', fields: [] },
      expect.objectContaining({
        name: 'old',
        deed: 'update',
        fields: [{ path: 'annotations.labels.tier', before: '', after: 'db' }],
      }),
    ]);
    const other = { kind: 'volume', spec: { ...named('old'), sharing: 'all' } } as const;
    expect(await failureOf(handlers.planChanges({ changes: [other] }, call))).toMatchObject({
      code: 'failed-precondition',
    });
  });

  it('goes through a rolling update to its end, and tells what changed in the spec', async () => {
    const { handlers, store } = settledCluster();
    const { service } = await handlers.getService({ reference: 'web' }, call);
    const { container } = service.spec.task;
    const spec = { ...service.spec, task: { ...service.spec.task, container: { ...container, image: 'nginx:2' } } };
    const plan = await handlers.planChanges({ changes: [{ kind: 'service', spec }] }, call);
    expect(summarise(plan)).toEqual(['web: update', '1 update w1>w1', '2 update w2>w2']);
    expect(plan.services[0]?.fields).toContainEqual({
      path: 'task.container.image',
      before: 'nginx:latest',
      after: 'nginx:2',
    });
    expect(plan.incomplete).toBe(false);
    expect(store.view.get('service', service.id)?.spec.task.container.image).toBe('nginx:latest');
  });

  it('moves only tasks whose node does not fit a changed placement', async () => {
    const { handlers } = settledCluster();
    const { service } = await handlers.getService({ reference: 'web' }, call);
    const placedBy = (constraints: readonly string[], priority: number): HypotheticalChange => {
      const placement = { ...emptyPlacement(), constraints, priority };
      return { kind: 'service', spec: { ...service.spec, task: { ...service.spec.task, placement } } };
    };
    const wish = await handlers.planChanges({ changes: [placedBy([`node.id != ${anId('self')}`], 5)] }, call);
    expect(summarise(wish)).toEqual(['web: update']);
    const narrower = await handlers.planChanges({ changes: [placedBy(['node.hostname == w2'], 0)] }, call);
    expect(summarise(narrower)).toEqual(['web: update', '1 move w1>w2']);
  });

  it('scales a job to another number of completions, and refuses what has no number', async () => {
    const { handlers } = settledCluster();
    const job = { ...emptyServiceSpec('job', 'job:1'), mode: { kind: 'replicated-job', totalCompletions: 1 } } as const;
    await handlers.createService({ spec: job }, call);
    const more = { kind: 'service-scaling', reference: 'job', replicas: 2 } as const;
    const plan = await handlers.planChanges({ changes: [more] }, call);
    expect(summarise(plan).filter((line) => line.includes('create'))).toHaveLength(2);
    await handlers.createService({ spec: { ...emptyServiceSpec('all', 'a:1'), mode: { kind: 'global' } } }, call);
    const wrong = handlers.planChanges({ changes: [{ ...more, reference: 'all' }] }, call);
    expect(await failureOf(wrong)).toMatchObject({
      message: 'mode: a "global" service cannot be scaled. Only replicated and replicated-job services can.',
    });
  });

  it('says what would not fit, and why', async () => {
    const { handlers } = settledCluster();
    const large = { nanoCpus: 0, memoryBytes: 100 * 1024 ** 3, pids: 0 };
    const spec = emptyServiceSpec('big', 'big:1');
    const change = {
      kind: 'service',
      spec: { ...spec, task: { ...spec.task, resources: { reservations: large } } },
    } as const;
    const plan = await handlers.planChanges({ changes: [change] }, call);
    expect(summarise(plan)).toEqual(['big: create', '1 wait >']);
    expect(plan.services[0]?.tasks[0]?.reason).toBe('no suitable node (insufficient memory on 3 nodes)');
    expect(plan.waitingTasks).toBe(1);
  });

  it('names the victims of a higher priority in their own services', async () => {
    const { handlers } = settledCluster({ w1: {}, w2: {} });
    const constraints = [`node.hostname == w1`];
    const spec = emptyServiceSpec('urgent', 'urgent:1');
    const full = { nanoCpus: 0, memoryBytes: 8 * 1024 ** 3, pids: 0 };
    const web = await handlers.getService({ reference: 'web' }, call);
    const reserving = { ...web.service.spec.task, resources: { reservations: { ...full, memoryBytes: 1024 ** 3 } } };
    const plan = await handlers.planChanges(
      {
        changes: [
          { kind: 'service', spec: { ...web.service.spec, task: reserving } },
          {
            kind: 'service',
            spec: {
              ...spec,
              task: {
                ...spec.task,
                resources: { reservations: full },
                placement: { ...emptyPlacement(), constraints, priority: 5 },
              },
            },
          },
        ],
      },
      call,
    );
    expect(summarise(plan)).toEqual([
      'urgent: create',
      '1 create >w1',
      'web: update',
      '1 move w1>w2',
      '2 update w2>w2',
    ]);
  });

  it('refuses what the API would refuse, and a store that has moved on', async () => {
    const { handlers, store } = settledCluster();
    const bad = { kind: 'service', spec: emptyServiceSpec('a b', 'x') } as const;
    expect(await failureOf(handlers.planChanges({ changes: [bad] }, call))).toMatchObject({ code: 'invalid-argument' });
    expect(await failureOf(handlers.planChanges({ changes: [drain('w9')] }, call))).toMatchObject({
      code: 'not-found',
    });
    const { versionIndex } = store.view;
    await handlers.planChanges({ changes: [], checkIndex: versionIndex }, call);
    const spec = emptyServiceSpec('late', 'late:1');
    await handlers.createService({ spec, checkIndex: versionIndex }, call);
    const failure = { code: 'aborted', message: expect.stringContaining(`(index ${versionIndex}, now`) as unknown };
    expect(await failureOf(handlers.planChanges({ changes: [], checkIndex: versionIndex }, call))).toMatchObject(
      failure,
    );
    const again = { ...spec, annotations: { name: 'later', labels: {} } };
    expect(await failureOf(handlers.createService({ spec: again, checkIndex: versionIndex }, call))).toMatchObject(
      failure,
    );
  });
});

describe('explainTask', () => {
  it('says why a task is where it is', async () => {
    const { handlers } = settledCluster();
    const answer = await handlers.explainTask({ reference: anId('web1') }, call);
    expect(answer.summary).toBe('it is on w1, the best of the nodes that fit (2 of 3 nodes)');
    expect(answer.nodes.map(({ nodeId, fits, code, copies }) => [nodeId, fits, code, copies])).toEqual([
      [anId('w1'), true, '', 0],
      [anId('w2'), true, '', 1],
      [anId('self'), false, 'constraint', 0],
    ]);
    expect(answer.reasons).toMatchObject([{ code: 'constraint', nodeCount: 1 }]);
  });

  it('says why a task waits, with the numbers', async () => {
    const { handlers, store } = settledCluster();
    const reservations = { nanoCpus: 0, memoryBytes: 9 * 1024 ** 3, pids: 0 };
    const waiting = aTask({
      id: anId('stuck'),
      slot: 3,
      status: { state: 'pending' },
      spec: { resources: { reservations } },
    });
    store.seed({ action: 'create', kind: 'task', object: waiting });
    const answer = await handlers.explainTask({ reference: 'stuck' }, call);
    expect(answer.summary).toBe('no suitable node (insufficient memory on 3 nodes)');
    expect(answer.reasons).toEqual([
      {
        code: 'memory',
        nodeCount: 3,
        text: 'insufficient memory: 9 GiB requested, at most 8 GiB unreserved',
        nodeIds: [anId('self'), anId('w1'), anId('w2')],
      },
    ]);
  });
});

describe('decisions', () => {
  it('are made anew for each store', () => {
    const names = createDecisions(() => '').map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
  });
});

describe('a plan to rebalance', () => {
  it('names the moves that would be made, and why, and moves nothing itself', async () => {
    const { handlers, store } = settledCluster({ w1: {}, w2: {}, w3: {}, w4: {} });
    const [task] = store.view.tasksOfService(aService().id);
    if (task === undefined) throw new Error('there are tasks');
    const crowd = { ...task, id: anId('crowd'), slot: 9, serviceId: anId('other'), serviceName: 'other' };
    const other = aService({ id: anId('other'), spec: { annotations: { name: 'other' } } });
    const pinned = { ...emptyPlacement(), constraints: [`node.id == ${task.nodeId}`] };
    const spec = { ...other.spec, task: { ...task.spec, placement: pinned } };
    store.seed(
      { action: 'create', kind: 'service', object: { ...other, spec: normaliseServiceSpec(spec) } },
      { action: 'create', kind: 'task', object: { ...crowd, slot: 1, spec: spec.task } },
    );
    const plan = await handlers.planChanges({ changes: [{ kind: 'rebalancing' }] }, call);
    expect(summarise(plan)).toEqual(['web: affect', '1 move w1>w3']);
    expect(plan.services[0]?.tasks[0]?.reason).toBe('a better node: 0 other tasks there rather than 1');
    expect(store.view.cluster()?.rebalanceRequestedAtMs).toBeUndefined();
    expect(await handlers.planChanges({ changes: [] }, call)).toMatchObject({ services: [] });
  });
});

it('lists a task that would wait for its lost node', async () => {
  const { handlers, store } = settledCluster();
  const web = store.view.byName('service', 'web');
  store.seed({
    action: 'update',
    kind: 'service',
    object: { ...web, spec: { ...web.spec, onNodeDown: { action: 'keep' } } },
  });
  const plan = await handlers.planChanges({ changes: [{ kind: 'node-loss', reference: 'w2' }] }, call);
  expect(summarise(plan)).toEqual(['web: affect', '2 wait w2>']);
});
