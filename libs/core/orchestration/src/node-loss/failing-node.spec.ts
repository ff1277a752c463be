import type { Task } from '@skep/contracts';
import { anId } from '@skep/objects/testing';
import { computePlacements } from '@skep/scheduling';
import type { Change, Store, StoreAction } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { NOW, storeOf } from '../../testing/plan-summary.ts';
import { computeService } from '../compute-service.ts';

/** More runs than a converging orchestrator ever needs. */
const RUNS_MAX = 10;

/** Runs the orchestrator and scheduler for one replica that always fails. The scheduler has no state but the store. */
class FailingService {
  private readonly store: Store;
  private nowMs = NOW;
  private madeCount = 0;

  constructor(taskHistoryLimit: number) {
    // The task of another service makes n1 the better node.
    const other = { serviceId: anId('other'), on: 'n2' };
    this.store = storeOf({
      cluster: { spec: { taskHistoryLimit } },
      service: { spec: { mode: { kind: 'replicated', replicas: 1 } } },
      nodes: { n1: {}, n2: {} },
      tasks: { other },
    });
  }

  /** Schedules the next task and makes it fail. Returns the name of its node. */
  failOnce(): string {
    this.orchestrate();
    this.changeLive({ status: 'pending' });
    this.orchestrate();
    for (const change of computePlacements(this.store, this.nowMs).changes) this.apply(change);
    this.orchestrate();
    const { nodeId, startNotBeforeMs = 0 } = this.live();
    this.nowMs = Math.max(this.nowMs, startNotBeforeMs) + 100;
    this.changeLive({ status: 'failed' });
    return nodeId.replace(/0+$/, '');
  }

  private orchestrate(): void {
    for (let run = 0; run < RUNS_MAX; run += 1) {
      const { changes } = computeService(this.store, anId('web'), this.nowMs, () => {
        this.madeCount += 1;
        return anId(`made${this.madeCount}x`);
      });
      if (changes.length === 0) return;
      for (const change of changes) this.apply(change);
    }
    throw new Error('the service does not come to rest');
  }

  private live(): Task {
    const [task] = this.store.tasksOfService(anId('web')).filter(({ desiredState }) => desiredState !== 'shutdown');
    if (task === undefined) throw new Error('no task is live');
    return task;
  }

  private changeLive({ status: state }: { readonly status: 'pending' | 'failed' }): void {
    const task = this.live();
    const status = { ...task.status, state, timestampMs: this.nowMs, appliedAtMs: this.nowMs };
    const action: StoreAction = { action: 'update', kind: 'task', object: { ...task, status } };
    this.apply({ preconditions: [], actions: [action] });
  }

  private apply(change: Change): void {
    const outcome = this.store.apply(this.store.versionIndex + 1, { ...change, atMs: this.nowMs });
    if (outcome.kind !== 'applied') throw new Error(JSON.stringify(outcome));
  }
}

describe('a task that fails again and again on one node', () => {
  it.each([0, 1, 2, 4, 5, 20])('moves to another node after five failures, with a history limit of %i', (limit) => {
    const service = new FailingService(limit);
    const nodes = Array.from({ length: 6 }, () => service.failOnce());
    expect(nodes).toEqual(['n1', 'n1', 'n1', 'n1', 'n1', 'n2']);
  });
});
