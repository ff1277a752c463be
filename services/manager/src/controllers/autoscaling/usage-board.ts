import type { TaskUsage } from '@skep/contracts';
import type { UsageSample } from '@skep/orchestration';
import type { Clock } from '@skep/ports';
import type { ReplicatedStore } from '../../replicated-store.ts';

/**
 * What workers last measured of the tasks of autoscaled services. In memory alone: a new leader begins with an empty
 * one and waits for the next measures. Bounded by the number of tasks of such services.
 */
export class UsageBoard {
  private readonly store: Pick<ReplicatedStore, 'view'>;
  private readonly clock: Pick<Clock, 'wallTimeMs'>;
  /** Service id -> task id -> sample. */
  private readonly services = new Map<string, Map<string, UsageSample>>();

  constructor({ store, clock }: { store: Pick<ReplicatedStore, 'view'>; clock: Pick<Clock, 'wallTimeMs'> }) {
    this.store = store;
    this.clock = clock;
  }

  /** Takes a node's measures. What is not of its own tasks, or of a service that is not autoscaled, is dropped. */
  note(nodeId: string, usages: readonly TaskUsage[]): void {
    const { view } = this.store;
    const receivedAtMs = this.clock.wallTimeMs();
    for (const { taskId, nanoCpus, memoryBytes } of usages) {
      const task = view.get('task', taskId);
      if (task?.nodeId !== nodeId || view.get('service', task.serviceId)?.spec.autoscale === undefined) continue;
      if (nanoCpus < 0 || memoryBytes < 0) continue;
      const samples = this.services.get(task.serviceId) ?? new Map<string, UsageSample>();
      samples.set(taskId, { nanoCpus, memoryBytes, receivedAtMs });
      this.services.set(task.serviceId, samples);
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
}
