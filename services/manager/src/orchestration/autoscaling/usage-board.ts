import type { MachineUsage, TaskUsage } from '@skep/contracts';
import type { UsageSample } from '@skep/orchestration';
import type { Clock } from '@skep/ports';
import type { ReplicatedStore } from '../../state/replicated-store.ts';

/** How often workers report all their tasks while somebody watches, and otherwise. */
export const LIVE_PERIOD_MS = 2_000;
export const IDLE_PERIOD_MS = 15_000;
/** A sample is stale when the next one is this late. */
const LATENESS_MAX_MS = 8_000;

type BoardClock = Pick<Clock, 'wallTimeMs' | 'monotonicMs'>;

/**
 * What workers last measured: of every task, and separately of the tasks of autoscaled services, whose CPU usage is
 * averaged over the service's own period. In memory only, so a new leader starts empty. Bounded by the number of tasks
 * and nodes.
 */
export class UsageBoard {
  private readonly store: Pick<ReplicatedStore, 'view'>;
  private readonly clock: BoardClock;
  /** For the autoscaler: service id -> task id -> sample. */
  private readonly services = new Map<string, Map<string, UsageSample>>();
  private readonly latest = new Map<string, { readonly usage: TaskUsage; readonly atMs: number }>();
  private readonly machines = new Map<string, { readonly usage: MachineUsage; readonly atMs: number }>();
  private period = { periodMs: IDLE_PERIOD_MS, sinceMs: 0 };
  private listener: () => void = () => {};

  constructor({ store, clock }: { store: Pick<ReplicatedStore, 'view'>; clock: BoardClock }) {
    this.store = store;
    this.clock = clock;
  }

  /** How often workers should report all their tasks. */
  get periodMs(): number {
    return this.period.periodMs;
  }

  /** The time since the period changed. */
  get periodAgeMs(): number {
    return this.clock.monotonicMs() - this.period.sinceMs;
  }

  get hasLatest(): boolean {
    return this.latest.size > 0 || this.machines.size > 0;
  }

  setPeriod(periodMs: number): void {
    if (periodMs === this.periodMs) return;
    this.period = { periodMs, sinceMs: this.clock.monotonicMs() };
    this.listener();
  }

  /** There is one listener: the dispatcher. */
  onPeriodChange(listener: () => void): void {
    this.listener = listener;
  }

  /** Takes a node's samples. Drops negative ones, and those of other nodes' tasks. */
  note(nodeId: string, usages: readonly TaskUsage[], machine?: MachineUsage): void {
    const { view } = this.store;
    const receivedAtMs = this.clock.wallTimeMs();
    const atMs = this.clock.monotonicMs();
    if (machine !== undefined && Object.values(machine).every((figure) => figure >= 0)) {
      this.machines.set(nodeId, { usage: machine, atMs });
    }
    for (const usage of usages) {
      const { taskId, nanoCpus, memoryBytes, receivedBytesPerSecond = 0, sentBytesPerSecond = 0 } = usage;
      const task = view.get('task', taskId);
      if (task?.nodeId !== nodeId) continue;
      if (Math.min(nanoCpus, memoryBytes, receivedBytesPerSecond, sentBytesPerSecond) < 0) continue;
      if (usage.forStats === true) this.latest.set(taskId, { usage, atMs });
      else if (view.get('service', task.serviceId)?.spec.autoscale !== undefined) {
        const samples = this.services.get(task.serviceId) ?? new Map<string, UsageSample>();
        samples.set(taskId, { nanoCpus, memoryBytes, receivedAtMs });
        this.services.set(task.serviceId, samples);
      }
    }
  }

  /** Looks up the latest sample of a task, unless it is stale now. */
  latestSamples(): (taskId: string) => TaskUsage | undefined {
    const freshSinceMs = this.freshSinceMs();
    return (taskId) => {
      const sample = this.latest.get(taskId);
      return sample !== undefined && sample.atMs >= freshSinceMs ? sample.usage : undefined;
    };
  }

  /** The latest sample of a node's whole machine, unless it is stale. */
  machineOf(nodeId: string): MachineUsage | undefined {
    const sample = this.machines.get(nodeId);
    return sample !== undefined && sample.atMs >= this.freshSinceMs() ? sample.usage : undefined;
  }

  dropStale(): void {
    const freshSinceMs = this.freshSinceMs();
    for (const samples of [this.latest, this.machines]) {
      for (const [id, { atMs }] of samples) if (atMs < freshSinceMs) samples.delete(id);
    }
  }

  /** The samples of a service, after those of tasks that are gone were dropped. */
  samplesOf(serviceId: string): ReadonlyMap<string, UsageSample> {
    const samples = this.services.get(serviceId) ?? new Map<string, UsageSample>();
    for (const taskId of samples.keys()) if (this.store.view.get('task', taskId) === undefined) samples.delete(taskId);
    return samples;
  }

  /** The service is no longer autoscaled. */
  forget(serviceId: string): void {
    this.services.delete(serviceId);
  }

  /** Workers need a moment to follow a shorter period. */
  private freshSinceMs(): number {
    const periodMs = this.periodAgeMs > LATENESS_MAX_MS ? this.periodMs : IDLE_PERIOD_MS;
    return this.clock.monotonicMs() - periodMs - LATENESS_MAX_MS;
  }
}
