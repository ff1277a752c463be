import type { SessionRequest, SessionResponse } from '@skep/contracts';
import type { Random } from '@skep/ports';
import { PREVIOUS_RELEASE } from '@skep/store';
import { aCluster, aNetwork, aNode, anId, aTask, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { Dispatcher } from './dispatcher.ts';

const NODES = 1_000;
/** Far below what the Raft log accepts at once, so that registrations do not starve other proposals. */
const IN_FLIGHT_MAX = 32;

const nodeIds = Array.from({ length: NODES }, (_, at) => anId(`n${at}x`));
let drawn = 0;
const random: Random = {
  bytes: (length) => new Uint8Array(length),
  nextInt: (low, high) => {
    drawn += 1;
    return low + (drawn % (high - low));
  },
  objectId: () => anId('session'),
};

/** A fake node that registers and sends heartbeats at the requested period, until `isSilent` is set. */
class BeatingNode {
  readonly gone = new AbortController();
  readonly periods: number[] = [];
  /** The number of updated tasks in each assignment change that it received. */
  readonly changes: number[] = [];
  isSilent = false;
  private readonly clock: VirtualClock;
  private readonly queue: SessionRequest[] = [];
  private wake: () => void = () => undefined;

  constructor(clock: VirtualClock) {
    this.clock = clock;
  }

  async serve(dispatcher: Dispatcher, nodeId: string): Promise<void> {
    const description = aNode({ description: { skepVersion: PREVIOUS_RELEASE.version } }).description;
    if (description === undefined) throw new Error('a node that was made has a description');
    this.queue.push({ kind: 'register', description, advertiseAddress: '10.0.0.1' });
    const caller = { kind: 'certificate', nodeId, role: 'worker', clusterId: 'c' } as const;
    const write = async (response: SessionResponse): Promise<void> => {
      if (response.kind === 'assignment-change') this.changes.push(response.updated.length);
      if (response.kind === 'registered' || response.kind === 'heartbeat-acknowledgement') {
        this.periods.push(response.heartbeatPeriodMs);
        void this.clock.sleep(response.heartbeatPeriodMs, this.gone.signal).then(() => this.beat());
      }
    };
    const context = { caller, signal: this.gone.signal, remoteAddress: '' };
    await dispatcher.serve(this.requests(), context, { write }).catch(() => undefined);
  }

  say(request: SessionRequest): void {
    this.queue.push(request);
    this.wake();
  }

  private beat(): void {
    if (!this.isSilent && !this.gone.signal.aborted) this.say({ kind: 'heartbeat' });
  }

  private async *requests(): AsyncGenerator<SessionRequest> {
    while (!this.gone.signal.aborted) {
      const next = this.queue.shift();
      if (next !== undefined) yield next;
      else {
        await new Promise<void>((resolve) => {
          this.wake = resolve;
          this.gone.signal.addEventListener('abort', () => resolve(), { once: true });
        });
      }
    }
  }
}

/** A store that counts the proposals in flight, and delays each by `latencyMs`. */
class BusyStore extends MemoryReplicatedStore {
  inFlight = 0;
  mostInFlight = 0;
  latencyMs = 0;
  private readonly time: VirtualClock;

  constructor(time: VirtualClock) {
    super(time);
    this.time = time;
  }

  override async propose(...given: Parameters<MemoryReplicatedStore['propose']>) {
    this.inFlight += 1;
    this.mostInFlight = Math.max(this.mostInFlight, this.inFlight);
    try {
      if (this.latencyMs > 0) await this.time.sleep(this.latencyMs, new AbortController().signal);
      return await super.propose(...given);
    } finally {
      this.inFlight -= 1;
    }
  }
}

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

async function aThousandNodes({ latencyMs = 0 } = {}) {
  const clock = new VirtualClock();
  const store = new BusyStore(clock);
  store.seed(
    { action: 'create', kind: 'network', object: aNetwork() },
    { action: 'create', kind: 'cluster', object: aCluster() },
    ...nodeIds.map((id, at) => {
      const object = aNode({ id, meshIndex: at + 1, status: { state: 'unknown', address: '10.0.0.1' } });
      return { action: 'create', kind: 'node', object } as const;
    }),
  );
  const dispatcher = new Dispatcher({
    failures: NO_FAILURES,
    store,
    clock,
    random,
    usages: { note: () => undefined, periodMs: 15_000, onPeriodChange: () => undefined },
    logger: silentLogger(),
  });
  const stop = new AbortController();
  const running = dispatcher.run(stop.signal);
  await clock.settle();
  store.latencyMs = latencyMs;
  const nodes = nodeIds.map(() => new BeatingNode(clock));
  const sessions = nodes.map((node, at) => node.serve(dispatcher, nodeIds[at] ?? ''));
  disposals.push(async () => {
    stop.abort();
    for (const node of nodes) node.gone.abort();
    await Promise.all([running, ...sessions]);
  });
  await clock.settle();
  const count = (state: string): number => store.view.list('node').filter((node) => node.status.state === state).length;
  return { clock, store, dispatcher, nodes, count };
}

/** Makes every node report that its engine was upgraded. */
function upgrade(nodes: readonly BeatingNode[]): void {
  const before = aNode({ description: { skepVersion: PREVIOUS_RELEASE.version } }).description;
  if (before === undefined) throw new Error('a node that was made has a description');
  const description = { ...before, engine: { ...before.engine, version: '99.0' } };
  for (const node of nodes) node.say({ kind: 'description-changed', description });
}

describe('a thousand nodes', { timeout: 60_000 }, () => {
  it('that connect at once are all registered, with a bounded number of proposals in flight', async () => {
    const { store, count } = await aThousandNodes();
    expect(count('ready')).toBe(NODES);
    expect(store.mostInFlight).toBeLessThanOrEqual(IN_FLIGHT_MAX);
  });

  it('that report a change at once are all updated, with a bounded number of proposals in flight', async () => {
    const { clock, store, nodes } = await aThousandNodes();
    store.mostInFlight = 0;
    upgrade(nodes);
    await clock.settle();
    expect(store.view.list('node').every((node) => node.description?.engine.version === '99.0')).toBe(true);
    expect(store.mostInFlight).toBeLessThanOrEqual(IN_FLIGHT_MAX);
  });

  it('are not marked down while they wait for a slow log to register them, unless they disconnect', async () => {
    const { clock, nodes, count } = await aThousandNodes({ latencyMs: 400 });
    await clock.advance(5_000);
    nodes.at(-1)?.gone.abort();
    // Longer than a new leader's grace period for nodes that it has not heard from.
    await clock.advance(4_000);
    expect(count('ready')).toBeLessThan(NODES - 100);
    expect(count('down')).toBe(0);
    await clock.advance(5_500);
    expect([count('ready'), count('down')]).toEqual([NODES - 1, 1]);
  });

  it('still have their heartbeats processed while their reports wait for a slow log', async () => {
    const { clock, store, nodes, count } = await aThousandNodes();
    store.latencyMs = 500;
    upgrade(nodes);
    for (const node of nodes.slice(-10)) node.isSilent = true;
    await clock.advance(6_000);
    expect([count('ready'), count('down')]).toEqual([NODES - 10, 10]);
  });

  it('get jittered heartbeat periods', async () => {
    const { nodes } = await aThousandNodes();
    expect(new Set(nodes.map(({ periods }) => periods[0])).size).toBeGreaterThan(50);
  });

  it('stay ready with heartbeats, and are down within five seconds without, in few transactions', async () => {
    const { clock, store, nodes, count } = await aThousandNodes();
    await clock.advance(3_000);
    expect(count('ready')).toBe(NODES);
    const silent = nodes.slice(0, 100);
    for (const node of silent) node.isSilent = true;
    const versionBefore = store.view.versionIndex;
    await clock.advance(5_000);
    expect([count('down'), count('ready')]).toEqual([100, NODES - 100]);
    expect(store.view.versionIndex - versionBefore).toBeLessThanOrEqual(30);
  });

  it('get no second grace period when their silence causes their connections to close', async () => {
    const { clock, nodes, count } = await aThousandNodes();
    const [silent, crashed] = [nodes.slice(0, 100), nodes.slice(100, 150)];
    for (const node of silent) node.isSilent = true;
    await clock.advance(2_800);
    for (const node of [...silent, ...crashed]) node.gone.abort();
    await clock.advance(2_200);
    expect(count('down')).toBe(silent.length);
    await clock.advance(1_700);
    expect(count('disconnected')).toBe(crashed.length);
  });

  it('whose connections closed while the leader was stalled have time to reconnect', async () => {
    const { clock, nodes, count } = await aThousandNodes();
    for (const node of nodes) node.gone.abort();
    clock.stall(10_000);
    await clock.advance(2_500);
    expect(count('disconnected')).toBe(NODES);
  });

  it('get a new grace period after a session that opened and closed between two liveness checks', async () => {
    const { clock, dispatcher, nodes, count } = await aThousandNodes();
    nodes[0]?.gone.abort();
    await clock.advance(3_000);
    const back = new BeatingNode(clock);
    const session = back.serve(dispatcher, nodeIds[0] ?? '');
    await clock.settle();
    expect(count('ready')).toBe(NODES);
    back.gone.abort();
    await session;
    await clock.advance(3_500);
    expect(count('disconnected')).toBe(1);
    await clock.advance(1_000);
    expect(count('down')).toBe(1);
  });

  it("keep their liveness timing when the leader's wall clock jumps", async () => {
    const { clock, nodes, count } = await aThousandNodes();
    clock.jump(5_000);
    await clock.advance(500);
    expect(count('ready')).toBe(NODES);
    clock.jump(-60_000);
    for (const node of nodes.slice(0, 100)) node.isSilent = true;
    await clock.advance(5_000);
    expect([count('down'), count('ready')]).toEqual([100, NODES - 100]);
  });

  it('that all lose their connection at once are disconnected in a few transactions', async () => {
    const { clock, store, nodes, count } = await aThousandNodes();
    const versionBefore = store.view.versionIndex;
    for (const node of nodes) node.gone.abort();
    await clock.advance(500);
    expect(count('disconnected')).toBe(NODES);
    expect(store.view.versionIndex - versionBefore).toBeLessThanOrEqual(10);
  });

  it('that lost their connection get the full grace period despite a stall of the leader', async () => {
    const { clock, nodes, count } = await aThousandNodes();
    for (const node of nodes) node.gone.abort();
    await clock.advance(500);
    clock.stall(10_000);
    await clock.advance(3_000);
    expect(count('disconnected')).toBe(NODES);
    await clock.advance(1_000);
    expect(count('down')).toBe(NODES);
  });

  it('receive the first task at once, and the following ones in a batch', async () => {
    const { clock, store, nodes } = await aThousandNodes();
    await clock.advance(500);
    for (let round = 0; round < 10; round += 1) {
      const actions = nodeIds.map((nodeId, at) => {
        const object = aTask({ id: anId(`t${round}x${at}x`), nodeId, status: { state: 'assigned' } });
        return { action: 'create', kind: 'task', object } as const;
      });
      store.seed(...actions);
      await clock.settle();
    }
    await clock.advance(500);
    expect(new Set(nodes.map(({ changes }) => changes.join(' ')))).toEqual(new Set(['1 9']));
  });
});
