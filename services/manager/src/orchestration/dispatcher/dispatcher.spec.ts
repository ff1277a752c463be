import { decode, digestOf, encode } from '@skep/adapter-grpc';
import { DRAIN_BOUND_MS, NetworkDigests, SETTLE_MAX_MS } from '@skep/assignments';
import type { NetworkState, Register, SessionResponse } from '@skep/contracts';
import { aSecret } from '@skep/objects/testing';
import type { Random } from '@skep/ports';
import { PREVIOUS_RELEASE } from '@skep/store';
import { aCluster, aNetwork, aNode, anId, aService, aTask, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { UsageBoard } from '../autoscaling/usage-board.ts';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NodeEnd } from '../../../testing/node-end.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { nodeProblems } from '../../monitoring/problems/node-problems.ts';
import { Dispatcher } from './dispatcher.ts';
import { PROXY_LAG_MS } from './proxy-tracker.ts';

const [N1, N2, WEB, TASK] = [anId('n1'), anId('n2'), anId('web'), anId('task')];
const NETWORK = anId('network');
/** Longer than the settle time after the last acknowledgement, and shorter than any timeout. */
const SOON_MS = SETTLE_MAX_MS + 50;
const random: Random = { bytes: (length) => new Uint8Array(length), nextInt: (low) => low, objectId: () => anId('s') };

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

/** A dispatcher with two nodes, of which N1 runs the only task. */
class World {
  readonly clock = new VirtualClock();
  readonly store = new MemoryReplicatedStore(this.clock);
  readonly ends: NodeEnd[] = [];
  readonly usages = new UsageBoard(this);
  /** Whether the workers support routes. */
  hasProxies = false;
  private dispatcher: Dispatcher | undefined;

  async begin(): Promise<void> {
    const endpoint = { ports: [{ name: '', targetPort: 80, publishedPort: 8080 }], virtualIps: [] };
    const networks = [{ networkId: NETWORK, address: '10.64.0.10', aliases: [] }];
    this.store.seed(
      { action: 'create', kind: 'cluster', object: aCluster({ spec: { nodeDownGraceMs: 60_000 } }) },
      { action: 'create', kind: 'network', object: aNetwork() },
      { action: 'create', kind: 'service', object: aService({ id: WEB, endpoint }) },
      { action: 'create', kind: 'node', object: aNode({ id: N1, meshIndex: 1, status: { address: '192.168.0.1' } }) },
      { action: 'create', kind: 'node', object: aNode({ id: N2, meshIndex: 2, status: { address: '192.168.0.2' } }) },
      {
        action: 'create',
        kind: 'task',
        object: aTask({ id: TASK, serviceId: WEB, nodeId: N1, networks, status: { state: 'running' } }),
      },
    );
    await this.lead();
  }

  /** Starts a new leader's dispatcher, and connects all nodes to it. */
  async lead(): Promise<void> {
    const dispatcher = new Dispatcher({ failures: NO_FAILURES, ...this, random, logger: silentLogger() });
    const stop = new AbortController();
    const running = dispatcher.run(stop.signal);
    disposals.push(async () => {
      stop.abort();
      await running;
    });
    this.dispatcher = dispatcher;
    await this.clock.settle();
    for (const nodeId of [N1, N2]) this.connect(nodeId);
    await this.clock.settle();
  }

  async resign(): Promise<void> {
    await disposals.pop()?.();
  }

  connect(nodeId: string, held: Pick<Register, 'heldAssignments' | 'heldNetworkState' | 'heldFiles'> = {}): void {
    const end = new NodeEnd(nodeId);
    this.ends.push(end);
    const description = {
      hostname: nodeId,
      platform: { os: 'linux', architecture: 'amd64' },
      resources: { nanoCpus: 1, memoryBytes: 1, pids: 0 },
      engine: { version: '1', apiVersion: '1.41', labels: {} },
      routes: [],
      skepVersion: PREVIOUS_RELEASE.version,
      ...(this.hasProxies && { proxy: { problem: '' } }),
    };
    const advertiseAddress = `192.168.0.${nodeId === N1 ? 1 : 2}`;
    end.say({
      kind: 'register',
      description,
      advertiseAddress,
      ...held,
    });
    const caller = { kind: 'certificate', nodeId, role: 'worker', clusterId: 'c' } as const;
    const context = { caller, signal: new AbortController().signal, remoteAddress: '' };
    const out = {
      write: async (response: SessionResponse): Promise<void> => {
        end.take(response);
      },
    };
    end.ended = this.dispatcher?.serve(end.requests(), context, out).then(
      () => '',
      (error: unknown) => String(error),
    );
  }

  end(nodeId: string): NodeEnd {
    const found = this.ends.findLast((end) => end.nodeId === nodeId);
    if (found === undefined) throw new Error(`no session of ${nodeId}`);
    return found;
  }

  async acknowledge(...nodeIds: string[]): Promise<void> {
    for (const nodeId of nodeIds) this.end(nodeId).acknowledge();
    await this.clock.settle();
  }

  async orderStop(): Promise<void> {
    const task = this.store.view.get('task', TASK);
    if (task === undefined) throw new Error('no task');
    this.store.seed({ action: 'update', kind: 'task', object: { ...task, desiredState: 'shutdown' } });
    await this.clock.settle();
  }
}

async function aWorld(): Promise<World> {
  const world = new World();
  await world.begin();
  await world.acknowledge(N1, N2);
  return world;
}

describe('secrets', () => {
  const files = { secrets: [{ source: anId('secret'), name: 'password', target: '', uid: 0, gid: 0 }], configs: [] };
  const secret = aSecret();
  const filesSent = (end: NodeEnd) => end.received.filter(({ kind }) => kind === 'node-files');
  const aTaskWithSecret = (id: string, nodeId: string) =>
    aTask({ id, nodeId, serviceId: WEB, status: { state: 'assigned' }, spec: { container: { files } } });

  it('are sent to a node before the task that needs them, and withdrawn once it runs', async () => {
    const world = await aWorld();
    world.store.seed({ action: 'create', kind: 'secret', object: secret });
    await world.clock.settle();
    expect(filesSent(world.end(N1))).toEqual([]);
    const task = aTaskWithSecret(anId('t1'), N1);
    world.store.seed({ action: 'create', kind: 'task', object: task });
    await world.clock.settle();
    const contents = [{ id: secret.id, data: secret.spec.data }];
    expect(world.end(N1).received.slice(-2)).toMatchObject([
      { kind: 'node-files', fileIds: [secret.id], contents },
      { kind: 'assignment-change', updated: [{ id: task.id }] },
    ]);
    // What the node has kept is not sent again.
    world.connect(N1, { heldFiles: { fileIds: [secret.id] } });
    await world.clock.settle();
    expect(filesSent(world.end(N1))).toEqual([]);
    const running = { ...task, status: { ...task.status, state: 'running' } } as const;
    world.store.seed({ action: 'update', kind: 'task', object: running });
    await world.clock.settle();
    expect(filesSent(world.end(N1))).toEqual([{ kind: 'node-files', fileIds: [], contents: [] }]);
    expect(filesSent(world.end(N2))).toEqual([]);
  });
});

describe('the spec of a task', () => {
  const create = (name: string, nodeId: string) => {
    const object = aTask({ id: anId(name), nodeId, serviceId: WEB, status: { state: 'assigned' } });
    return { action: 'create', kind: 'task', object } as const;
  };
  const lastChange = (end: NodeEnd) => {
    const message = end.received.findLast(({ kind }) => kind === 'assignment-change');
    return decode('SessionResponse', encode('SessionResponse', message));
  };

  it('is left out for a worker that holds it', async () => {
    const world = await aWorld();
    world.store.seed(create('t1', N1));
    await world.clock.settle();
    expect(lastChange(world.end(N1)).specSources).toEqual({ taskIds: { [anId('t1')]: TASK } });
  });

  it('is sent if the only task that had it is being removed', async () => {
    const world = await aWorld();
    world.store.seed({ action: 'remove', kind: 'task', id: TASK }, create('t1', N1));
    await world.clock.settle();
    expect(lastChange(world.end(N1))).toMatchObject({ removedTaskIds: [TASK], updated: [{ spec: aTask().spec }] });
  });
});

describe('network states', () => {
  it('are sent in full once and then as changes', async () => {
    const world = await aWorld();
    await world.orderStop();
    expect([world.end(N1).backends(), world.end(N2).backends()]).toEqual([[TASK], []]);
    // The task's own node is updated only after the other nodes have acknowledged.
    await world.acknowledge(N2);
    await world.clock.advance(SOON_MS);
    const told = [N1, N2].map((nodeId) => {
      const kinds = world.end(nodeId).received.map(({ kind }) => kind);
      return [...new Set(kinds.filter((kind) => kind.startsWith('network')))];
    });
    expect(told).toEqual([N1, N2].map(() => ['network-state', 'network-change']));
    expect(world.end(N1).backends()).toEqual([]);
  });
});

describe('a node that reconnects', () => {
  it('is sent only the assignments that it lacks, even by a new leader', async () => {
    const world = await aWorld();
    world.end(N1).say({ kind: 'heartbeat' });
    await world.clock.settle();
    const { received } = world.end(N1);
    const set = received.find((one) => one.kind === 'assignment-set');
    const asOfIndex = received.findLast((one) => one.kind === 'heartbeat-acknowledgement')?.asOfIndex ?? 0;
    expect(set?.tasks.map(({ id }) => id)).toEqual([TASK]);
    const tasks = set?.tasks.map(({ id, meta }) => ({ taskId: id, versionIndex: meta.versionIndex })) ?? [];
    await world.lead();
    world.connect(N1, { heldAssignments: { asOfIndex, tasks } });
    await world.clock.settle();
    const told = world.end(N1).received.filter(({ kind }) => kind.startsWith('assignment'));
    expect(told).toMatchObject([{ kind: 'assignment-change', appliesTo: 0, updated: [], removedTaskIds: [] }]);
  });
});

describe('a node that holds a network state of an earlier session', () => {
  it('is sent only the difference by a new leader, and later changes as usual', async () => {
    const world = await aWorld();
    const state = world.end(N1).received.find((one) => one.kind === 'network-state');
    if (state === undefined) throw new Error('no network state');
    // Round-trip the state through the wire encoding, as a worker receives it.
    const held = decode('NetworkState', encode('NetworkState', state)) as NetworkState;
    const heldNetworkState = new NetworkDigests(digestOf).describe(held);
    await world.lead();
    world.connect(N1, { heldNetworkState });
    world.end(N1).network = { ...held, version: 0 };
    await world.clock.settle();
    const told = world.end(N1).received.filter(({ kind }) => kind.startsWith('network'));
    expect(told).toMatchObject([{ kind: 'network-change', appliesTo: 0, version: 1, networks: [], ports: [] }]);
    await world.orderStop();
    await world.acknowledge(N2);
    await world.clock.advance(SOON_MS);
    expect(world.end(N1).network).toMatchObject({ version: 2, ports: [{ backends: [] }] });
  });
});

describe('resource usage samples', () => {
  const measured = { taskId: TASK, nanoCpus: 5, memoryBytes: 7 };

  it('are requested and kept only while the service is autoscaled', async () => {
    const world = await aWorld();
    const services = (): unknown =>
      world.end(N1).received.findLast((one) => one.kind === 'node-directives')?.measuredServices;
    world.end(N1).say({ kind: 'resource-usage', usages: [measured] });
    await world.clock.settle();
    expect([services(), world.usages.samplesOf(WEB).size]).toEqual([[], 0]);
    const service = world.store.view.get('service', WEB);
    if (service === undefined) throw new Error('no service');
    const spec = { ...service.spec, autoscale: { maxReplicas: 3, cpuPercent: 50, periodMs: 2_000 } };
    world.store.seed({ action: 'update', kind: 'service', object: { ...service, spec } });
    await world.clock.settle();
    expect(services()).toEqual([{ serviceId: WEB, periodMs: 2_000 }]);
    world.end(N2).say({ kind: 'resource-usage', usages: [{ ...measured, nanoCpus: 99 }] });
    world.end(N1).say({ kind: 'resource-usage', usages: [measured] });
    await world.clock.settle();
    expect(world.usages.samplesOf(WEB).get(TASK)).toMatchObject({ nanoCpus: 5, memoryBytes: 7 });
  });

  it('end the session when a report exceeds the limit', async () => {
    const world = await aWorld();
    world.end(N1).say({ kind: 'resource-usage', usages: Array.from({ length: 1_001 }, () => measured) });
    expect(await world.end(N1).ended).toContain('1001 measures; the limit is 1000.');
  });
});

describe('a worker', () => {
  it('hears that its service is a migration when a dependent is created', async () => {
    const world = await aWorld();
    const ending = () => world.end(N1).received.findLast((one) => one.kind === 'node-directives')?.endingServices;
    const service = world.store.view.get('service', WEB);
    const task = { ...service.spec.task, restart: { condition: 'on-failure' } };
    world.store.seed({ action: 'update', kind: 'service', object: { ...service, spec: { ...service.spec, task } } });
    await world.clock.settle();
    expect(ending()).toBeUndefined();
    const dependsOn = { services: [{ service: service.spec.annotations.name, condition: 'completed' }] };
    const spec = { ...service.spec, annotations: { name: 'dependent', labels: {} }, dependsOn };
    world.store.seed({ action: 'create', kind: 'service', object: { ...service, id: 'dependent', spec } });
    await world.clock.settle();
    expect(ending()).toEqual({ serviceIds: [WEB] });
  });

  it('loses its session when it reports more statuses at once than the contract allows', async () => {
    const world = await aWorld();
    const status = { state: 'running', timestampMs: 1, message: '', error: '' } as const;
    world.end(N1).say({ kind: 'task-statuses', updates: Array(10_001).fill({ taskId: TASK, status }) });
    expect(await world.end(N1).ended).toContain('10001 task statuses; the limit is 10000.');
  });

  it('that registers repeatedly is rate-limited, and its node stays ready', async () => {
    const world = await aWorld();
    for (let times = 0; times < 3; times += 1) {
      world.connect(N1);
      await world.clock.settle();
    }
    expect(world.end(N1).received).toEqual([]);
    expect(world.store.view.get('node', N1)?.status.state).toBe('ready');
    await world.clock.advance(2_000);
    expect(world.end(N1).received[0]?.kind).toBe('registered');
  });

  it('is told to stop a task only after every node has acknowledged removing it as a backend', async () => {
    const world = await aWorld();
    await world.orderStop();
    expect([world.end(N1).backends(), world.end(N2).backends()]).toEqual([[TASK], []]);
    await world.clock.advance(SOON_MS);
    expect(world.end(N1).order(TASK)).toBe('running');
    await world.acknowledge(N2);
    expect(world.end(N1).backends()).toEqual([]);
    await world.clock.advance(SOON_MS);
    expect(world.end(N1).order(TASK)).toBe('running');
    await world.acknowledge(N1);
    await world.clock.advance(SOON_MS);
    expect(world.end(N1).order(TASK)).toBe('shutdown');
  });

  it('is told to stop a task after the drain timeout when no node acknowledges', async () => {
    const world = await aWorld();
    await world.orderStop();
    await world.clock.advance(DRAIN_BOUND_MS - 1);
    expect(world.end(N1).order(TASK)).toBe('running');
    await world.clock.advance(1);
    expect(world.end(N1).order(TASK)).toBe('shutdown');
  });

  it('is told to stop a task by a new leader only after new acknowledgements', async () => {
    const world = await aWorld();
    await world.orderStop();
    await world.lead();
    await world.clock.advance(SOON_MS);
    expect(world.end(N1).order(TASK)).toBe('running');
    await world.acknowledge(N1, N2);
    await world.acknowledge(N1);
    await world.clock.advance(SOON_MS);
    expect(world.end(N1).order(TASK)).toBe('shutdown');
  });

  it('is not left out of the published ports by a new leader while its replica runs', async () => {
    const world = await aWorld();
    await world.lead();
    expect([world.end(N1).backends(), world.end(N2).backends()]).toEqual([[TASK], [TASK]]);
  });

  it('loses its session when its node is removed, and is told why', async () => {
    const world = await aWorld();
    world.store.seed({ action: 'remove', kind: 'node', id: N2 });
    await world.clock.settle();
    expect(await world.end(N2).ended).toContain(`Node ${N2} was removed from this cluster`);
    const told = world.end(N2).received.length;
    await world.orderStop();
    await world.clock.advance(SOON_MS);
    expect(world.end(N2).received.length).toBe(told);
  });
});

it('wakes about once a second while all nodes are heard from', async () => {
  const { clock } = await aWorld();
  await clock.advance(1_000);
  const sleep = vi.spyOn(clock, 'sleep');
  await clock.advance(10_000);
  expect(sleep).toHaveBeenCalledTimes(10);
});

describe('a leader that was stalled', () => {
  it('marks no node down when the stall happens during a liveness check', async () => {
    const world = await aWorld();
    const { clock, store } = world;
    const [monotonicMs, count] = [clock.monotonicMs.bind(clock), store.view.count.bind(store.view)];
    store.view.count = (kind) => {
      clock.monotonicMs = () => monotonicMs() + 120_000;
      return count(kind);
    };
    await clock.advance(1_000);
    expect(clock.monotonicMs()).toBeGreaterThan(120_000);
    expect(store.view.list('node').map(({ status }) => status.state)).toEqual(['ready', 'ready']);
  });

  it('does not count the stall towards the grace period', async () => {
    const world = await aWorld();
    await world.clock.advance(59_000);
    // The process stalls for longer than the grace period. Heartbeats buffered in the sockets are then read first.
    world.clock.stall(120_000);
    await world.clock.settle();
    for (const nodeId of [N1, N2]) world.end(nodeId).say({ kind: 'heartbeat' });
    await world.clock.advance(1_000);
    expect([N1, N2].map((id) => world.store.view.get('node', id)?.status.state)).toEqual(['ready', 'ready']);
    await world.clock.advance(61_000);
    expect([N1, N2].map((id) => world.store.view.get('node', id)?.status.state)).toEqual(['down', 'down']);
  });
});

describe('a task with a route', () => {
  async function aRoutedWorld(): Promise<World> {
    const world = new World();
    world.hasProxies = true;
    await world.begin();
    const service = world.store.view.get('service', WEB);
    const routes = { items: [{ host: 'web.test', path: '', stripPrefix: false, allowedAddresses: [] }] };
    const proxy = { enabled: true, email: '', constraints: [], trustedProxies: [], accessLog: false };
    const issued = { source: 'acme', chainPem: 'chain', keyPem: 'key', notBeforeMs: 0, notAfterMs: 1 } as const;
    world.store.seed(
      { action: 'update', kind: 'cluster', object: { ...world.store.view.cluster(), proxy } },
      { action: 'update', kind: 'service', object: { ...service, spec: { ...service.spec, routes } } },
      { action: 'create', kind: 'certificate', object: { id: 'web.test', meta: service.meta, issued, error: '' } },
    );
    await world.clock.settle();
    return world;
  }

  async function acknowledgeProxy(world: World, nodeId: string, drainingTaskIds: string[]): Promise<void> {
    const end = world.end(nodeId);
    end.say({ kind: 'proxy-acknowledgement', version: end.network.version, drainingTaskIds });
    await world.clock.advance(SOON_MS);
  }

  it('reaches a proxy node after its certificate, which is sent once', async () => {
    const world = await aRoutedWorld();
    const end = world.end(N1);
    expect(end.received.slice(-2).map(({ kind }) => kind)).toEqual(['proxy-credentials-change', 'network-change']);
    expect(end.network.routing.backends).toMatchObject([{ tasks: [{ taskId: TASK }] }]);
    await world.orderStop();
    await world.clock.advance(SOON_MS);
    expect(end.network.routing).toMatchObject({ ports: [{ taskId: TASK }], backends: [{ tasks: [] }] });
    expect(end.received.filter(({ kind }) => kind === 'proxy-credentials-change')).toHaveLength(1);
  });

  describe('that has opened its port', () => {
    async function opened() {
      const world = await aRoutedWorld();
      const task = () => world.store.view.get('task', TASK);
      const report = async (open, closed) => {
        const status = { ...task().status, routePorts: { open, closed, listeners: [], lost: [] } };
        world.end(N1).say({ kind: 'task-statuses', updates: [{ taskId: TASK, status }] });
        await world.clock.advance(1_000);
      };
      await report([], [80]);
      for (const nodeId of [N1, N2]) await acknowledgeProxy(world, nodeId, []);
      await report([80], []);
      await acknowledgeProxy(world, N1, []);
      const stateAfter = async (ms) => {
        await world.clock.advance(ms);
        const behind = [N1, N2].filter((id) => world.store.view.get('node', id).status.proxyBehind);
        return { awaits: task().status.routePorts.awaitsProxies === true, behind };
      };
      return { world, stateAfter };
    }

    it('awaits every proxy, also under a new leader, and a slow one is a problem', async () => {
      const { world, stateAfter } = await opened();
      expect(await stateAfter(1_000)).toEqual({ awaits: true, behind: [] });
      expect(await stateAfter(PROXY_LAG_MS)).toEqual({ awaits: true, behind: [N2] });
      expect(nodeProblems(world.store.view, world.store.view.get('node', N2))).toMatchObject([
        { kind: 'proxy', reason: expect.stringContaining('has not confirmed the current routes') },
      ]);
      const { description, status, ...node } = world.store.view.get('node', N2);
      const stopped = {
        ...node,
        description: { ...description, plannedStop: 'worker' },
        status: { ...status, state: 'disconnected', sinceAtMs: world.clock.wallTimeMs() },
      };
      expect(nodeProblems(world.store.view, stopped)).toMatchObject([{ kind: 'proxy' }]);
      await world.resign();
      await world.lead();
      await acknowledgeProxy(world, N1, []);
      expect(await stateAfter(1_000)).toMatchObject({ awaits: true });
      await acknowledgeProxy(world, N2, []);
      expect(await stateAfter(1_000)).toEqual({ awaits: false, behind: [] });
      expect(nodeProblems(world.store.view, stopped)).toEqual([]);
      const beforeTheRoutes = { ...stopped, status: { ...stopped.status, sinceAtMs: -1 } };
      expect(nodeProblems(world.store.view, beforeTheRoutes)).toMatchObject([{ kind: 'proxy' }]);
    });

    it('does not await the proxy of a node that is down', async () => {
      const { world, stateAfter } = await opened();
      expect(await stateAfter(50_000)).toEqual({ awaits: true, behind: [N2] });
      world.end(N1).say({ kind: 'heartbeat' });
      await world.clock.advance(15_000);
      await acknowledgeProxy(world, N1, []);
      expect(await stateAfter(1_000)).toEqual({ awaits: false, behind: [] });
    });
  });

  it('is told to stop when no proxy has a request for it, also by a new leader', async () => {
    const world = await aRoutedWorld();
    await world.orderStop();
    await world.clock.advance(DRAIN_BOUND_MS);
    expect(world.end(N1).order(TASK)).toBe('running');
    await world.lead();
    await acknowledgeProxy(world, N1, []);
    await acknowledgeProxy(world, N2, [TASK]);
    expect(world.end(N1).order(TASK)).toBe('running');
    await acknowledgeProxy(world, N2, []);
    expect(world.end(N1).order(TASK)).toBe('shutdown');
  });
});
