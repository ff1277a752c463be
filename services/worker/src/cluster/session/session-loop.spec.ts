import type { NetworkState, NodeDescription, SessionResponse, TaskUsage } from '@skep/contracts';
import { type Logger, type Random, RpcError } from '@skep/ports';
import { aTask, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { ManagerEnd } from '../../../testing/manager-end.ts';
import { Contact } from '../../tasks/fencing/contact.ts';
import { Reporter } from '../../tasks/reporter.ts';
import { ManagerList } from './manager-list.ts';
import { WakeSignal } from '../../base/wake-signal.ts';
import { SessionLoop } from './session-loop.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const random: Random = { bytes: () => new Uint8Array(), nextInt: (_low, high) => high - 1, objectId: () => '' };
const description: NodeDescription = {
  hostname: 'w1',
  platform: { os: 'linux', architecture: 'amd64' },
  resources: { nanoCpus: 1, memoryBytes: 1, pids: 0 },
  engine: { version: '1', apiVersion: '1.41', labels: {} },
  routes: [],
};

function registered(heartbeatPeriodMs = 5_000, managerAddresses = ['a:1', 'b:1']): SessionResponse {
  return { kind: 'registered', sessionId: 's1', heartbeatPeriodMs, nodeId: 'n1', managerAddresses };
}

function networkState(version: number): SessionResponse {
  return { kind: 'network-state', version, vxlanPort: 7789, meshIndex: 1, peers: [], networks: [], ports: [] };
}

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

async function begin(addresses = ['a:1', 'b:1']) {
  const clock = new VirtualClock();
  // Suspended time is added to the clock of the boot alone.
  const suspension = { ms: 0 };
  const contact = new Contact({ bootId: 'boot1', sinceBootMs: () => clock.monotonicMs() + suspension.ms });
  const streams: ManagerEnd[] = [];
  const reporter = new Reporter();
  const descriptionChanged = new WakeSignal(clock);
  const sets: string[] = [];
  const images: string[] = [];
  const states: NetworkState[] = [];
  const remembered: string[][] = [];
  const usages: TaskUsage[] = [];
  let reportUsage = (): void => {};
  let acknowledge: (version: number) => void = () => {};
  const proxy = { credentials: [], acknowledge: (_one: unknown): void => {} };
  const world = {
    proxy,
    clock,
    streams,
    reporter,
    sets,
    images,
    states,
    remembered,
    measured: (usage: TaskUsage): void => {
      usages.push(usage);
      reportUsage();
    },
    hardware: description,
    contact,
    suspension,
    descriptionChanged,
    acknowledge: (version: number) => acknowledge(version),
    /** The newest stream. */
    stream: (): ManagerEnd => {
      const newest = streams.at(-1);
      if (newest === undefined) throw new Error('no stream was opened');
      return newest;
    },
  };
  const loop = new SessionLoop({
    connector: {
      connect: (address) => {
        const stream = new ManagerEnd(address);
        streams.push(stream);
        return stream;
      },
    },
    managers: new ManagerList(addresses),
    tasks: {
      takeSet: (tasks) => {
        images.push(...tasks.map(({ spec }) => spec.container.image));
        sets.push(`set ${tasks.map((task) => task.id).join()}`);
      },
      takeRemoval: () => sets.push('removal'),
      takeDirectives: () => undefined,
      takeFiles: () => undefined,
      retainedFileIds: () => [],
      takeChange: (updated, removed) => {
        images.push(...updated.map(({ spec }) => spec.container.image));
        sets.push(`change ${updated.map((task) => task.id).join()} -${removed.join()}`);
      },
    },
    contact,
    nodeRequests: { answer: async ({ inquiry }) => ({ error: `no ${inquiry.kind}` }) },
    containers: { attachments: undefined, onChange: () => {} },
    usage: {
      takeUnsent: () => usages.splice(0),
      takeUnsentTraffic: () => [],
      takeUnsentMachine: () => undefined,
      forgetUnsent: () => {},
      onReport: (call) => (reportUsage = call),
    },
    network: {
      applyState: (state) => states.push(state),
      onAcknowledge: (listener) => {
        acknowledge = listener;
      },
    },
    proxy: {
      takeCredentials: (credentials) => proxy.credentials.push(credentials),
      onAcknowledge: (listener) => {
        proxy.acknowledge = listener;
      },
    },
    reporter,
    describe: async () => world.hardware,
    descriptionChanged,
    advertiseAddress: '10.0.0.5',
    findIpv6Address: () => 'fd00::5',
    onManagersChanged: (changed) => remembered.push([...changed]),
    observer: { connected: () => {}, disconnected: () => {} },
    clock,
    random,
    logger: silent,
  });
  const stop = new AbortController();
  const running = loop.run(stop.signal);
  disposals.push(async () => {
    stop.abort();
    await running;
  });
  await clock.settle();
  return Object.assign(world, { loop });
}

describe('a session', () => {
  it.each([
    ['stops the tasks when the node was removed', true, ['removal']],
    ['stops nothing when it is refused for another reason', false, []],
  ])('%s', async (_name, isNodeRemoved, sets) => {
    const world = await begin();
    world.stream().say(new RpcError('permission-denied', 'Node n1 was removed.', { isNodeRemoved }));
    await world.clock.settle();
    expect(world.sets).toEqual(sets);
  });

  it('tells what containers use once the leader has registered the node', async () => {
    const world = await begin();
    world.stream().say(registered());
    await world.clock.settle();
    world.measured({ taskId: 't1', nanoCpus: 5, memoryBytes: 7 });
    await world.clock.settle();
    expect(world.stream().received.at(-1)).toEqual({
      kind: 'resource-usage',
      usages: [{ taskId: 't1', nanoCpus: 5, memoryBytes: 7 }],
    });
  });

  it('gives tasks the specs that they refer to, and ends if it lacks one', async () => {
    const world = await begin();
    const stream = world.stream();
    const task = (id: string, image = '') => aTask({ id, spec: { container: { image } } });
    const change = (appliesTo: number, id: string, sourceId: string): SessionResponse => {
      const parts = { updated: [task(id)], removedTaskIds: [], specSources: { taskIds: { [id]: sourceId } } };
      return { kind: 'assignment-change', appliesTo, resultsIn: appliesTo + 1, ...parts };
    };
    const tasks = [task('a', 'web:1'), task('b')];
    stream.say(registered());
    stream.say({ kind: 'assignment-set', tasks, resultsIn: 1, specSources: { taskIds: { b: 'a' } } });
    stream.say(change(1, 'c', 'b'));
    stream.say(change(2, 'd', 'unknown'));
    await world.clock.advance(1_000);
    expect(world.images).toEqual(['web:1', 'web:1', 'web:1']);
    expect(world.stream()).not.toBe(stream);
  });

  it('begins with the registration and tells the statuses of all tasks once it is accepted', async () => {
    const world = await begin();
    world.reporter.report('t1', { state: 'running', timestampMs: 1, message: '', error: '' });
    await world.clock.settle();
    expect(world.stream().received).toEqual([
      {
        kind: 'register',
        description,
        advertiseAddress: '10.0.0.5',
        ipv6Address: 'fd00::5',
      },
    ]);
    world.stream().say(registered());
    await world.clock.settle();
    expect(world.stream().kinds()).toEqual(['register', 'task-statuses']);
  });

  it('sends a status at once, and those that follow within a tenth of a second together', async () => {
    const world = await begin();
    world.stream().say(registered());
    await world.clock.settle();
    const status = { state: 'running', timestampMs: 1, message: '', error: '' } as const;
    for (const taskId of ['t1', 't2', 't3']) {
      world.reporter.report(taskId, status);
      await world.clock.advance(10);
    }
    await world.clock.advance(100);
    const batches = world.stream().received.flatMap((request) => {
      return request.kind === 'task-statuses' ? [request.updates.map((update) => update.taskId).join()] : [];
    });
    expect(batches).toEqual(['t1', 't2,t3']);
  });

  it('beats as the manager dictates', async () => {
    const world = await begin();
    world.stream().say(registered(5_000));
    await world.clock.advance(4_400);
    expect(world.stream().kinds()).toEqual(['register']);
    await world.clock.advance(200);
    expect(world.stream().kinds()).toEqual(['register', 'heartbeat']);
    world.stream().say({ kind: 'heartbeat-acknowledgement', heartbeatPeriodMs: 1_000 });
    await world.clock.advance(1_000);
    expect(world.stream().kinds()).toEqual(['register', 'heartbeat', 'heartbeat']);
  });

  it('passes assignments on, and starts anew when a change does not fit', async () => {
    const world = await begin();
    const task = (id: string) => aTask({ id });
    world
      .stream()
      .say(
        registered(),
        { kind: 'assignment-set', tasks: [task('t1')], resultsIn: 1 },
        { kind: 'assignment-change', appliesTo: 1, resultsIn: 2, updated: [task('t2')], removedTaskIds: ['t1'] },
      );
    await world.clock.settle();
    expect(world.sets).toEqual(['set t1', 'change t2 -t1']);
    world.stream().say({ kind: 'assignment-change', appliesTo: 9, resultsIn: 10, updated: [], removedTaskIds: ['t2'] });
    await world.clock.advance(200);
    expect([world.streams.length, world.streams[0]?.isCancelled, world.sets.length]).toEqual([2, true, 2]);
  });

  it('acknowledges a network state by the number it came with', async () => {
    const world = await begin();
    world.stream().say(registered(), networkState(1), networkState(2));
    await world.clock.settle();
    world.acknowledge(world.states.at(-1)?.version ?? 0);
    await world.clock.settle();
    expect(world.stream().received.at(-1)).toEqual({ kind: 'network-acknowledgement', version: 2 });
  });

  it('builds the network state from changes, and starts anew when one does not follow', async () => {
    const world = await begin();
    const peer = (nodeId: string) => ({ nodeId, meshIndex: 2, address: '10.0.0.6' });
    const none = { networks: [], changedNetworks: [], removedNetworkIds: [], portServiceIds: [], ports: [] };
    const change = (appliesTo: number, nodeId: string): SessionResponse => {
      const peers = { updatedPeers: [peer(nodeId)], removedPeerIds: [], vxlanPort: 7789, meshIndex: 1 };
      return { kind: 'network-change', appliesTo, version: appliesTo + 1, ...peers, ...none };
    };
    world.stream().say(registered(), networkState(1), change(1, 'n2'), change(2, 'n3'));
    await world.clock.settle();
    expect(world.states.at(-1)?.peers).toEqual([peer('n2'), peer('n3')]);
    world.acknowledge(world.states.at(-1)?.version ?? 0);
    await world.clock.settle();
    expect(world.stream().received.at(-1)).toEqual({ kind: 'network-acknowledgement', version: 3 });
    world.stream().say(change(7, 'n4'));
    await world.clock.advance(200);
    expect([world.streams.length, world.states.length]).toEqual([2, 3]);
    // The next leader hears what is known, and goes on from there.
    const [register] = world.stream().received;
    expect(register?.kind === 'register' && register.heldNetworkState).toMatchObject({ networks: [] });
    world.stream().say(registered(), change(0, 'n5'));
    await world.clock.settle();
    expect(world.states.at(-1)?.peers).toEqual([peer('n2'), peer('n3'), peer('n5')]);
  });

  it('does not acknowledge to a new leader what an old one sent', async () => {
    const world = await begin();
    world.stream().say(registered(), networkState(5));
    await world.clock.settle();
    world.stream().say(new Error('connection lost'));
    await world.clock.advance(200);
    world.stream().say(registered(), networkState(1));
    await world.clock.settle();
    world.acknowledge(world.states[0]?.version ?? 0);
    await world.clock.settle();
    expect(world.stream().kinds()).toEqual(['register']);
  });

  it('tells when the node has changed', async () => {
    const world = await begin();
    world.stream().say(registered(60_000));
    await world.clock.advance(21_000);
    expect(world.stream().kinds()).toEqual(['register']);
    world.hardware = { ...description, resources: { ...description.resources, memoryBytes: 2 } };
    await world.clock.advance(20_000);
    expect(world.stream().received.at(-1)).toEqual({ kind: 'description-changed', description: world.hardware });
  });
});

describe('news about the node', () => {
  it('is told without waiting for the next look', async () => {
    const world = await begin();
    world.stream().say(registered(60_000));
    await world.clock.settle();
    world.hardware = { ...description, encryption: { keys: [], problem: 'There is no WireGuard.' } };
    world.descriptionChanged.raise();
    await world.clock.settle();
    expect(world.stream().received.at(-1)).toEqual({ kind: 'description-changed', description: world.hardware });
  });
});

describe('finding the leader', () => {
  it('follows a redirection at once', async () => {
    const world = await begin();
    world.stream().say({ kind: 'redirect', leaderAddress: 'c:1' });
    await world.clock.settle();
    expect(world.streams.map((stream) => stream.address)).toEqual(['a:1', 'c:1']);
  });

  it('asks the next manager, soon, while there is no leader', async () => {
    const world = await begin();
    for (let turn = 0; turn < 6; turn += 1) {
      world.stream().say({ kind: 'redirect', leaderAddress: '' });
      await world.clock.advance(500);
    }
    expect(world.streams.map((stream) => stream.address).slice(0, 4)).toEqual(['a:1', 'b:1', 'a:1', 'b:1']);
    expect(world.streams.length).toBe(7);
  });

  it('does not run in circles when two managers name each other', async () => {
    const world = await begin();
    for (let turn = 0; turn < 20; turn += 1) {
      world.stream().say({ kind: 'redirect', leaderAddress: turn % 2 === 0 ? 'b:1' : 'a:1' });
      await world.clock.settle();
    }
    expect(world.streams.length).toBeLessThan(6);
  });

  it('tries another manager when the stream breaks, and tells it everything', async () => {
    const world = await begin();
    world.reporter.report('t1', { state: 'running', timestampMs: 1, message: '', error: '' });
    world.stream().say(registered());
    await world.clock.settle();
    world.stream().say(new Error('connection lost'));
    await world.clock.advance(200);
    expect(world.stream().address).toBe('b:1');
    world.stream().say(registered());
    await world.clock.settle();
    expect(world.stream().kinds()).toEqual(['register', 'task-statuses']);
  });

  it('gives up on a manager that does not answer', async () => {
    const world = await begin();
    await world.clock.advance(4_900);
    expect(world.streams.length).toBe(1);
    await world.clock.advance(400);
    expect([world.streams.length, world.streams[0]?.isCancelled]).toEqual([2, true]);
  });

  it('asks without pauses for as long as it is cut off', async () => {
    const world = await begin();
    await world.clock.advance(300_000 + 100);
    expect(world.streams.length).toBe(1 + 300_000 / 5_000);
  });

  it('gives up on a leader that falls silent', async () => {
    const world = await begin();
    world.stream().say(registered(1_000));
    await world.clock.advance(5_900);
    expect(world.streams.length).toBe(1);
    await world.clock.advance(400);
    expect(world.streams.length).toBe(2);
  });

  it.each([
    [undefined, 4_000],
    [15_000, 16_000],
  ])('waits for a silent leader as long as that has said (%s)', async (patienceMs, limitMs) => {
    const world = await begin();
    world.stream().say(registered(1_000));
    world
      .stream()
      .say({ kind: 'heartbeat-acknowledgement', heartbeatPeriodMs: 1_000, ...(patienceMs && { patienceMs }) });
    await world.clock.advance(limitMs - 100);
    expect(world.streams.length).toBe(1);
    await world.clock.advance(400);
    expect(world.streams.length).toBe(2);
  });

  it('announces a stop at once, and keeps it in later descriptions', async () => {
    const world = await begin();
    world.stream().say(registered());
    await world.clock.settle();
    world.loop.announce('worker');
    await world.clock.settle();
    expect(world.stream().received.at(-1)).toMatchObject({ description: { plannedStop: 'worker' } });
    world.hardware = { ...description, hostname: 'renamed' };
    world.descriptionChanged.raise();
    await world.clock.settle();
    expect(world.stream().received.at(-1)).toMatchObject({
      description: { hostname: 'renamed', plannedStop: 'worker' },
    });
  });

  it('remembers the managers that the leader names', async () => {
    const world = await begin(['a:1']);
    world.stream().say(registered(5_000, ['a:1', 'b:1', 'c:1']));
    await world.clock.settle();
    world.stream().say({ kind: 'managers-changed', managerAddresses: ['b:1', 'c:1'] });
    await world.clock.settle();
    expect(world.remembered).toEqual([
      ['a:1', 'b:1', 'c:1'],
      ['b:1', 'c:1'],
    ]);
  });
});

describe('what counts as contact with a manager', () => {
  const acknowledgement = { kind: 'heartbeat-acknowledgement', heartbeatPeriodMs: 1_000 } as const;

  it('is the sending of what was answered, however late the answer is read', async () => {
    const world = await begin();
    expect(world.contact.partitionedMs()).toBe(Number.POSITIVE_INFINITY);
    await world.clock.advance(300);
    world.stream().say(registered(1_000));
    await world.clock.settle();
    expect(world.contact.partitionedMs()).toBe(300);
    await world.clock.advance(1_000);
    world.suspension.ms = 600_000;
    world.stream().say(acknowledgement);
    await world.clock.settle();
    expect(world.contact.partitionedMs()).toBe(600_100);
    await world.clock.advance(900);
    world.stream().say(acknowledgement);
    await world.clock.settle();
    expect(world.contact.partitionedMs()).toBe(0);
  });

  it('is not an answer to the one before the last, nor anything that answers nothing', async () => {
    const world = await begin();
    world.stream().say(registered(1_000));
    await world.clock.advance(2_700);
    expect(world.stream().kinds()).toEqual(['register', 'heartbeat', 'heartbeat', 'heartbeat']);
    world.stream().say(acknowledgement, networkState(1));
    await world.clock.settle();
    expect(world.contact.partitionedMs()).toBe(1_800);
  });
});

describe("a proxy node's session", () => {
  it('passes credentials on with the next network state, and acknowledges in its own versions', async () => {
    const world = await begin();
    const certificate = { host: 'web.test', chainPem: 'chain', keyPem: 'key' };
    const nothingElse = { removedHosts: [], updatedPasswordFiles: [], removedSecretIds: [] };
    world.stream().say(registered());
    world.stream().say({ kind: 'proxy-credentials-change', updatedCertificates: [certificate], ...nothingElse });
    await world.clock.settle();
    expect(world.proxy.credentials).toEqual([]);
    for (const version of [1, 2]) world.stream().say(networkState(version));
    await world.clock.settle();
    expect(world.proxy.credentials.at(-1)).toEqual({ certificates: [certificate], passwordFiles: [] });
    world.proxy.acknowledge({ version: world.states[1].version, drainingTaskIds: ['t1'] });
    // The saved state of an earlier process.
    world.proxy.acknowledge({ version: world.states[0].version - 1, drainingTaskIds: [] });
    await world.clock.settle();
    expect(world.stream().received.at(-1)).toEqual({
      kind: 'proxy-acknowledgement',
      version: 2,
      drainingTaskIds: ['t1'],
    });
  });
});
