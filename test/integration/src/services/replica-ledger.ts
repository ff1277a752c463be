import type { Task } from '@skep/contracts';
import { isTerminal, listedDesiredState, watchOf } from '@skep/objects';
import type { ClusterNode } from '@skep/testing';
import type { ClusterFixture } from '../cluster-fixture.ts';

/** What the policy in force allows, at every version of the store. */
export interface ReplicaRule {
  /** Replicas that run and are meant to, at least. */
  readonly runningMin: number;
  /** Containers that one slot may have at the same time. */
  readonly perSlotMax: number;
  /** Of one slot, tasks that are meant to run. Only a start-first update asks for two. */
  readonly wantedPerSlotMax: number;
}

/** States in which a task has a container that does, or is about to do, its work. */
const WORKING = new Set(['starting', 'running']);
/** A watch whose manager dies goes on at another one; so often it is tried again before the ledger is given up. */
const RESUMES_MAX = 600;
const RESUME_PERIOD_MS = 100;
/** One fault shows at many versions. */
const BREACHES_MAX = 10;

/**
 * Keeps books on a service by the store's events, and holds every version of the store to a rule: no polling could see
 * what is wrong for a moment only. It goes on behind the last version it saw when its manager dies.
 */
export class ReplicaLedger {
  readonly #fixture: ClusterFixture;
  readonly #serviceId: string;
  readonly #stop = new AbortController();
  readonly #tasks = new Map<string, Task>();
  readonly #lostNodes = new Set<string>();
  readonly #breaches: string[] = [];
  #rule: ReplicaRule = { runningMin: 0, perSlotMax: 1, wantedPerSlotMax: 1 };
  #version: number;
  #resumes = 0;
  #following: Promise<void> | undefined;
  /** The fewest that ran since the rule was last set. */
  runningMin = Number.POSITIVE_INFINITY;

  /** `sinceVersion` is older than the service. */
  constructor(fixture: ClusterFixture, serviceId: string, sinceVersion: number) {
    this.#fixture = fixture;
    this.#serviceId = serviceId;
    this.#version = sinceVersion;
  }

  get running(): readonly Task[] {
    return [...this.#tasks.values()].filter(
      (task) => listedDesiredState(task) === 'running' && task.status.state === 'running',
    );
  }

  /** How often the watch went on at another manager. */
  get resumes(): number {
    return this.#resumes;
  }

  /** Tasks with a container at work, meant to run or not. */
  get working(): readonly Task[] {
    return [...this.#tasks.values()].filter((task) => this.#isWorking(task));
  }

  /** What was seen against the rules, the first of it. */
  get breaches(): readonly string[] {
    return this.#breaches;
  }

  /** From the version after the last one seen. */
  setRule(rule: ReplicaRule): void {
    this.#rule = rule;
    this.runningMin = Number.POSITIVE_INFINITY;
  }

  /** A node that died: what its containers do no longer counts. */
  lose(nodeId: string): void {
    this.#lostNodes.add(nodeId);
  }

  find(nodeId: string): void {
    this.#lostNodes.delete(nodeId);
  }

  start(): void {
    this.#following = this.#follow();
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#following;
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stop;
    for (let attempt = 0; attempt < RESUMES_MAX && !signal.aborted; attempt += 1) {
      const running = this.#fixture.cluster.managers.filter((manager) => manager.isRunning);
      const manager = running[attempt % running.length];
      try {
        if (manager !== undefined) await this.#read(manager);
      } catch {
        // The manager is gone or has lost its leader: another goes on where it ended.
      }
      if (signal.aborted) return;
      this.#resumes += 1;
      await new Promise((resolve) => setTimeout(resolve, RESUME_PERIOD_MS));
    }
    if (!signal.aborted) this.#breach('the watch could not go on');
  }

  async #read(manager: ClusterNode): Promise<void> {
    const request = watchOf({ kinds: ['task'], serviceId: this.#serviceId, sinceVersion: this.#version });
    for await (const { events, versionIndex } of this.#fixture
      .control(manager)
      .watch(request, { signal: this.#stop.signal })) {
      for (const { action, object } of events) {
        if (object.kind !== 'task') continue;
        if (action === 'removed') this.#tasks.delete(object.object.id);
        else this.#tasks.set(object.object.id, object.object);
      }
      this.#version = versionIndex;
      this.#check();
    }
  }

  #check(): void {
    const running = this.running.length;
    this.runningMin = Math.min(this.runningMin, running);
    if (running < this.#rule.runningMin) {
      this.#breach(`${running} run, wanted ${this.#rule.runningMin}`);
    }
    const working = this.#countSlots((task) => this.#isWorking(task));
    const wanted = this.#countSlots((task) => listedDesiredState(task) === 'running' && !isTerminal(task.status.state));
    this.#checkSlots(working, this.#rule.perSlotMax, 'containers');
    this.#checkSlots(wanted, this.#rule.wantedPerSlotMax, 'tasks that are to run');
  }

  #isWorking({ status, nodeId }: Task): boolean {
    return WORKING.has(status.state) && !this.#lostNodes.has(nodeId);
  }

  #breach(what: string): void {
    if (this.#breaches.length < BREACHES_MAX) this.#breaches.push(`version ${this.#version}: ${what}`);
  }

  #countSlots(counts: (task: Task) => boolean): ReadonlyMap<number, readonly Task[]> {
    const slots = new Map<number, Task[]>();
    for (const task of this.#tasks.values()) {
      if (counts(task)) slots.set(task.slot, [...(slots.get(task.slot) ?? []), task]);
    }
    return slots;
  }

  #checkSlots(slots: ReadonlyMap<number, readonly Task[]>, max: number, what: string): void {
    for (const [slot, tasks] of slots) {
      if (tasks.length <= max) continue;
      const seen = tasks.map(({ id, desiredState, status }) => `${id} (${desiredState}, ${status.state})`);
      this.#breach(`slot ${slot} has ${tasks.length} ${what}: ${seen.join(', ')}`);
    }
  }
}
