import type { Node } from '@skep/contracts';
import { Store } from '@skep/store';
import { aCluster, aNode } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { stallProblem } from '../../monitoring/problems/stall-problem.ts';
import { FIRST_EVICTION_MS, recordStall, STALL_BENEFIT_MS } from './down-nodes.ts';
import { computeLiveness } from './node-liveness.ts';

const GRACE_MS = 4_000;

class Cluster {
  readonly store = new Store();
  nowMs = 1_700_000_000_000;
  private index = 0;

  constructor(nodeCount: number) {
    this.apply([{ action: 'create', kind: 'cluster', object: aCluster() }]);
    for (let at = 1; at <= nodeCount; at += 1) {
      this.apply([{ action: 'create', kind: 'node', object: aNode({ id: `n${at}` }) }]);
    }
  }

  node(id: string): Node {
    return this.store.get('node', id) as Node;
  }

  /** One liveness check, in which these nodes have been silent for so long, and the others are heard. */
  check(silentMs: Record<string, number> = {}): void {
    const up = this.store.list('node').filter(({ status }) => status.state !== 'down');
    const sessions = new Map(up.map(({ id }) => [id, { lastHeardAtMs: -(silentMs[id] ?? 0) }]));
    const seen = { sessions, waiting: new Set<string>(), missedSinceMs: new Map(), nowMs: 0, wallTimeMs: this.nowMs };
    for (const { actions } of computeLiveness(this.store, seen, GRACE_MS).changes) this.apply(actions);
  }

  bringBack(id: string): void {
    const node = this.node(id);
    const status = { state: 'ready', message: '', address: node.status.address, sinceAtMs: this.nowMs } as const;
    const object = { ...node, ...recordStall(node, this.nowMs), status };
    this.apply([{ action: 'update', kind: 'node', object }]);
  }

  delays(): (number | undefined)[] {
    return this.store.list('node').map(({ status }) => status.evictionDelayMs);
  }

  private apply(actions: Parameters<Store['apply']>[1]['actions']): void {
    this.index += 1;
    this.store.apply(this.index, { preconditions: [], actions, atMs: this.nowMs });
  }
}

describe('a node that falls silent', () => {
  it('may be stalled for a minute', () => {
    const cluster = new Cluster(3);
    cluster.check({ n1: GRACE_MS });
    const sinceAtMs = cluster.nowMs;
    cluster.nowMs += STALL_BENEFIT_MS - 1;
    cluster.check();
    expect(cluster.node('n1').status).toMatchObject({ state: 'down', mayBeStalled: true });
    cluster.nowMs += 1;
    cluster.check();
    expect(cluster.node('n1').status).toMatchObject({ state: 'down', sinceAtMs });
    expect(cluster.node('n1').status.mayBeStalled).toBeUndefined();
  });

  it('is a problem from its third stall within an hour, until that hour is over', () => {
    const cluster = new Cluster(3);
    const problem = () => stallProblem(cluster.store, cluster.node('n1'), cluster.nowMs);
    for (const downMs of [2_000, 8_000, 400_000, 3_000]) {
      expect(problem()).toBeUndefined();
      cluster.check({ n1: GRACE_MS });
      cluster.nowMs += downMs;
      cluster.bringBack('n1');
    }
    expect(problem()?.title).toMatch(/keeps stalling$/);
    expect(problem()?.reason).toMatch(/3 times in the last hour, for up to 12 ?s/);
    cluster.nowMs += 3_600_000;
    expect(problem()).toBeUndefined();
  });
});

describe('evictions', () => {
  it.each([
    { nodeCount: 1, silent: ['n1'] },
    { nodeCount: 2, silent: ['n1'] },
    { nodeCount: 4, silent: ['n1', 'n2'] },
  ])('are not delayed when $silent of $nodeCount nodes are lost', ({ nodeCount, silent }) => {
    const cluster = new Cluster(nodeCount);
    cluster.check(Object.fromEntries(silent.map((id) => [id, GRACE_MS])));
    expect(cluster.node('n1').status.state).toBe('down');
    expect(cluster.delays().filter(Boolean)).toEqual([]);
  });

  it('are spread out when most nodes are lost, although their last heartbeats were a second apart', () => {
    const cluster = new Cluster(3);
    cluster.check({ n1: GRACE_MS, n2: GRACE_MS - 1_100 });
    cluster.nowMs += 1_100;
    cluster.check({ n2: GRACE_MS });
    expect(cluster.delays()).toEqual([FIRST_EVICTION_MS, FIRST_EVICTION_MS + 10_000, undefined]);
  });

  it('do not count a node that was lost earlier', () => {
    const cluster = new Cluster(3);
    cluster.check({ n1: GRACE_MS });
    cluster.nowMs += 20_000;
    cluster.check({ n2: GRACE_MS });
    expect(cluster.delays()).toEqual([undefined, undefined, undefined]);
  });

  it('all begin within five minutes', () => {
    const cluster = new Cluster(100);
    cluster.check(Object.fromEntries(cluster.store.list('node').map(({ id }) => [id, GRACE_MS])));
    expect(new Set(cluster.delays()).size).toBe(100);
    expect(Math.max(...cluster.delays().map(Number))).toBeLessThanOrEqual(300_000);
  });

  it('go ahead for a node that stays away after the others have had time to return', () => {
    const cluster = new Cluster(3);
    cluster.check({ n1: GRACE_MS, n2: GRACE_MS });
    cluster.bringBack('n1');
    cluster.check();
    expect(cluster.node('n2').status.evictionDelayMs).toBeDefined();
    cluster.nowMs += 10_000;
    cluster.check();
    expect(cluster.node('n2').status.evictionDelayMs).toBeUndefined();
    expect(cluster.node('n2').status.message).toBe('no heartbeat');
  });
});
