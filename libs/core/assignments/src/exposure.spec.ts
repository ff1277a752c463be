import type { Task, TaskState } from '@skep/contracts';
import { aNode, anId, aTask, type DeepPartial } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { N1, N2, N3, NODES, WEB, World } from '../testing/exposure-world.ts';
import {
  CLOSE_BOUND_MS,
  DRAIN_BOUND_MS,
  ENTER_BOUND_MS,
  ExposureController,
  OVERDUE_NODES_MAX,
  PEERS_BOUND_MS,
  SETTLE_MAX_MS,
  SETTLE_MIN_MS,
} from './exposure.ts';
import type { UnversionedNetworkState } from './network-state.ts';

describe('a replica that has come to run', () => {
  it('is sent connections to its port by other nodes once its own lets them through', () => {
    const world = new World();
    world.create('a', N1, 1);
    world.change('a', { state: 'running' });
    world.advance();
    expect([world.senders('a'), world.isInVirtualIp('a')]).toEqual([[N1], true]);
    expect(world.exposures.nextStepMs).toBe(ENTER_BOUND_MS);
    world.acknowledge(N2, N3);
    world.advance();
    expect(world.senders('a')).toEqual([N1]);
    world.acknowledge(N1);
    world.advance();
    expect([world.senders('a'), world.stage('a')]).toEqual([NODES, 'none']);
  });

  it('leaves by way of its own node when it is told to stop before others have heard of it', () => {
    const world = new World();
    world.create('a', N1, 1);
    world.change('a', { state: 'running' });
    world.change('a', { desired: 'shutdown' });
    world.advance();
    expect([world.stage('a'), world.senders('a'), world.isInVirtualIp('a')]).toEqual(['leaving', [N1], false]);
  });
});

describe('a replica that is told to stop', () => {
  it('has nothing to wait for on a node that is down', () => {
    const world = new World();
    world.open('a', N1);
    world.apply({ action: 'update', kind: 'node', object: aNode({ id: N1, status: { state: 'down' } }) });
    world.change('a', { desired: 'shutdown' });
    expect([world.stage('a'), world.senders('a')]).toEqual(['none', []]);
  });

  it('leaves everywhere but on its own node, then there, takes up the last connections, and may stop', () => {
    const world = new World();
    world.open('a', N1);
    world.change('a', { desired: 'shutdown' });
    world.advance();
    expect([world.senders('a'), world.isInVirtualIp('a'), world.isWithheld('a')]).toEqual([[N1], false, true]);
    world.acknowledge(N2, N3);
    world.advance();
    expect([world.senders('a'), world.stage('a')]).toEqual([[], 'closing']);
    world.acknowledge(N1);
    world.advance();
    expect([world.stage('a'), world.isWithheld('a')]).toEqual(['settling', true]);
    world.advance(SETTLE_MIN_MS);
    expect([world.stage('a'), world.isWithheld('a')]).toEqual(['closed', false]);
    world.change('a', { state: 'shutdown' });
    expect(world.stage('a')).toBe('none');
  });

  it('waits for no acknowledgement longer than the bound, and says whose was missing', () => {
    const world = new World();
    world.open('a', N1);
    world.change('a', { desired: 'remove' });
    world.advance();
    world.acknowledge(N1, N2);
    world.advance();
    expect(world.advance(PEERS_BOUND_MS)).toEqual([N3]);
    expect(world.stage('a')).toBe('closing');
    expect(world.advance(CLOSE_BOUND_MS - PEERS_BOUND_MS)).toEqual([N1]);
    expect(world.isWithheld('a')).toBe(true);
    world.advance(DRAIN_BOUND_MS - CLOSE_BOUND_MS);
    expect(world.isWithheld('a')).toBe(false);
    expect(world.exposures.nextStepMs).toBeUndefined();
  });

  it('names a few of the nodes when thousands have not acknowledged', () => {
    const world = new World();
    world.open('a', N1);
    world.change('a', { desired: 'shutdown' });
    const ids = Array.from({ length: 1_000 }, (_, at) => anId(`other${at}x`));
    const late = world.advance(PEERS_BOUND_MS, new Map(ids.map((id) => [id, -1])));
    expect(late).toEqual(ids.slice(0, OVERDUE_NODES_MAX));
  });

  it.each([
    ['at least the least', 10, SETTLE_MIN_MS],
    ['as long as they took', 700, 700],
    ['at most the most', 1_900, SETTLE_MAX_MS],
  ])('takes up connections after the acknowledgements for %s', (_, tookMs, settleMs) => {
    const world = new World();
    world.open('a', N1);
    world.change('a', { desired: 'shutdown' });
    world.advance(tookMs);
    world.acknowledge(N2, N3);
    world.advance();
    world.acknowledge(N1);
    world.advance();
    world.advance(settleMs - 1);
    expect(world.isWithheld('a')).toBe(true);
    world.advance(1);
    expect(world.isWithheld('a')).toBe(false);
  });

  it('does not wait for nodes that are out of the game', () => {
    const world = new World();
    world.open('a', N1);
    world.change('a', { desired: 'shutdown' });
    world.advance(0, new Map());
    world.advance(SETTLE_MIN_MS, new Map());
    expect(world.stage('a')).toBe('closed');
  });

  it('stays open while another of its service is entering', () => {
    const world = new World();
    world.open('a', N1);
    world.create('b', N2, 2);
    world.change('b', { state: 'running' });
    world.change('a', { desired: 'shutdown' });
    world.advance();
    expect([world.stage('a'), world.senders('a'), world.isInVirtualIp('a')]).toEqual(['held', NODES, true]);
    world.acknowledge(N2);
    world.advance();
    expect([world.stage('a'), world.senders('b')]).toEqual(['leaving', NODES]);
  });

  const atOnce: readonly { name: string; from: DeepPartial<Task> }[] = [
    { name: 'is not ready yet', from: { status: { state: 'starting' } } },
    { name: 'is to run to its end', from: { status: { state: 'running' }, desiredState: 'complete' } },
    { name: 'has had the order already', from: { status: { state: 'running' }, desiredState: 'shutdown' } },
    { name: 'belongs to a service that is gone', from: { status: { state: 'running' }, serviceId: anId('gone') } },
  ];
  it.each(atOnce)('and $name may stop at once', ({ from }) => {
    const world = new World();
    const object = aTask({ id: anId('a'), serviceId: WEB, nodeId: N1, desiredState: 'running', ...from });
    world.apply({ action: 'create', kind: 'task', object });
    world.change('a', { desired: 'remove' });
    expect(world.isWithheld('a')).toBe(false);
  });
});

describe('a new leader', () => {
  it('takes for open what runs, and sees out what was told to stop a moment ago', () => {
    const world = new World();
    world.open('a', N1, 1);
    world.open('b', N2, 2);
    world.open('c', N3, 3);
    world.change('b', { desired: 'shutdown' });
    world.nowMs = DRAIN_BOUND_MS - 1;
    world.change('c', { desired: 'shutdown' });
    world.exposures = new ExposureController();
    world.exposures.begin(world.store, DRAIN_BOUND_MS, 70_000);
    expect(['a', 'b', 'c'].map((name) => world.stage(name))).toEqual(['none', 'none', 'leaving']);
    expect([world.senders('a'), world.senders('b'), world.senders('c')]).toEqual([NODES, [], [N3]]);
    expect(world.exposures.nextStepMs).toBe(70_000 - 1 + PEERS_BOUND_MS);
  });
});

/**
 * Nodes whose kernels follow what they are told at their own pace. A replica is alive from `starting` until its stop is
 * no longer withheld and its node has heard of it.
 */
class Cluster extends World {
  readonly kernels = new Map<string, { state: UnversionedNetworkState; generation: number }>();
  private made = 0;

  carry(nodeId: string): void {
    this.kernels.set(nodeId, { state: this.stateOf(nodeId), generation: this.exposures.generation });
  }

  say(nodeId: string): void {
    this.carriers.set(nodeId, this.kernels.get(nodeId)?.generation ?? -1);
    this.advance();
  }

  settle(): void {
    for (const id of NODES) this.carry(id);
    for (const id of NODES) this.say(id);
  }

  startOn(nodeId: string): void {
    this.made += 1;
    this.create(`t${this.made}x`, nodeId, this.made);
  }

  /** The first task in this condition takes its next step. */
  step(from: TaskState, desired: TaskState, change: { state?: TaskState; desired?: TaskState }): void {
    const task = this.store
      .list('task')
      .find((one) => one.status.state === from && one.desiredState === desired && !this.mustWait(one, change));
    if (task === undefined) return;
    const status = { ...task.status, state: change.state ?? from };
    const object = { ...task, desiredState: change.desired ?? desired, status };
    this.apply({ action: 'update', kind: 'task', object });
    this.advance();
  }

  private mustWait(task: Task, change: { state?: TaskState }): boolean {
    return change.state === 'shutdown' && this.exposures.withheldStops.has(task.id);
  }

  /** Connections that would go to nobody, with things as they are in the kernels. */
  lost(): string[] {
    const alive = (taskId: string): boolean => this.store.get('task', taskId)?.status.state === 'running';
    const lost: string[] = [];
    for (const [nodeId, { state }] of this.kernels) {
      const byAddress = new Map(state.networks[0]?.endpoints.map(({ address, taskId }) => [address, taskId]));
      for (const address of state.networks[0]?.services[0]?.backends ?? []) {
        if (!alive(byAddress.get(address) ?? '')) lost.push(`${nodeId} sends to ${address}`);
      }
      for (const backend of state.ports[0]?.backends ?? []) {
        const there = this.kernels.get(backend.nodeId)?.state.ports[0]?.backends ?? [];
        const takers = there.filter((one) => one.nodeId === backend.nodeId);
        if (!takers.some(({ taskId }) => alive(taskId))) lost.push(`${nodeId} sends to ${backend.nodeId} in vain`);
        if (backend.nodeId === nodeId && !alive(backend.taskId)) lost.push(`${nodeId} sends to its ${backend.taskId}`);
      }
    }
    return lost;
  }
}

describe('whatever the order in which nodes carry and acknowledge what they are told', () => {
  type Act = readonly [kind: 'start' | 'run' | 'order' | 'end' | 'carry' | 'say' | 'wait', node: number];
  const anAct = fc.tuple(
    fc.constantFrom<Act[0]>('start', 'run', 'order', 'end', 'carry', 'carry', 'carry', 'say', 'say', 'wait'),
    fc.integer({ min: 0, max: 2 }),
  );

  /** Acts as they come, but waits for no longer than all bounds allow: beyond them nothing is promised. */
  const someActs = fc.array(anAct, { minLength: 10, maxLength: 120 }).map((acts) => {
    let waitedMs = 0;
    return acts.filter(([kind]) => kind !== 'wait' || (waitedMs += SETTLE_MIN_MS) < ENTER_BOUND_MS);
  });

  function withReplicas(count: number): Cluster {
    const cluster = new Cluster();
    for (const id of NODES.slice(0, count)) {
      cluster.startOn(id);
      cluster.step('starting', 'running', { state: 'running' });
    }
    for (let round = 0; round < 2; round += 1) cluster.settle();
    return cluster;
  }

  function perform(cluster: Cluster, [kind, node]: Act): void {
    const nodeId = NODES[node] ?? '';
    if (kind === 'start') cluster.startOn(nodeId);
    if (kind === 'run') cluster.step('starting', 'running', { state: 'running' });
    if (kind === 'order') cluster.step('running', 'running', { desired: 'shutdown' });
    if (kind === 'end') cluster.step('running', 'shutdown', { state: 'shutdown' });
    if (kind === 'carry') cluster.carry(nodeId);
    if (kind === 'say') cluster.say(nodeId);
    if (kind === 'wait') cluster.advance(SETTLE_MIN_MS);
  }

  it('no connection is sent to a replica that is not there, nor to a node that does not pass it on', () => {
    fc.assert(
      fc.property(someActs, (acts) => {
        const cluster = withReplicas(2);
        for (const act of acts) {
          perform(cluster, act);
          expect(cluster.lost()).toEqual([]);
        }
      }),
      { numRuns: 500 },
    );
  });

  it('no node is left without a replica while each new one runs before an old one is told to stop', () => {
    fc.assert(
      fc.property(someActs, (acts) => {
        const cluster = withReplicas(1);
        for (const act of acts) {
          const running = cluster.store.list('task').filter((task) => task.status.state === 'running');
          if (act[0] === 'order' && running.filter((task) => task.desiredState === 'running').length < 2) continue;
          perform(cluster, act);
          expect(cluster.lost()).toEqual([]);
          for (const { state } of cluster.kernels.values()) expect(state.ports[0]?.backends).not.toEqual([]);
        }
      }),
      { numRuns: 400 },
    );
  });

  it('every stop is let go within the bound', () => {
    fc.assert(
      fc.property(someActs, (acts) => {
        const cluster = withReplicas(1);
        for (const act of acts) perform(cluster, act);
        cluster.advance(DRAIN_BOUND_MS);
        expect(cluster.exposures.withheldStops.size).toBe(0);
      }),
    );
  });
});
