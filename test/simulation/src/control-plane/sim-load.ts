import type { SeededRandom } from '@skep/base';
import type { Service } from '@skep/contracts';
import { resolveReplicas } from '@skep/objects';
import type { ContainerUsage } from '@skep/ports';

const CORE = 1e9;
/** What one replica of an autoscaled service reserves, and the share of it that it should use. */
export const REPLICA_NANO_CPUS = 0.1 * CORE;
export const CPU_PERCENT = 50;
/** As the default of the autoscaler, and a bit for measures of unequal spans. */
const TOLERANCE = 0.12;

/** What autoscaled services have to do: so much work each, whoever of its replicas does it. */
export class SimLoad {
  private readonly random: SeededRandom;
  private readonly nowMs: () => number;
  /** Service -> CPU that keeps all its work done, in billionths of a core. */
  private readonly work = new Map<string, number>();
  private readonly used = new Map<string, { readonly cpuNanos: number; readonly atMs: number }>();

  constructor(random: SeededRandom, nowMs: () => number) {
    this.random = random;
    this.nowMs = nowMs;
  }

  /** What a container has used, one of so many that share the work of its service. */
  measure(containerId: string, serviceId: string, sharers: number): ContainerUsage {
    const before = this.used.get(containerId) ?? { cpuNanos: 1, atMs: this.nowMs() };
    const elapsedS = (this.nowMs() - before.atMs) / 1_000;
    const cpuNanos = before.cpuNanos + (this.workOf(serviceId) / Math.max(1, sharers)) * elapsedS;
    this.used.set(containerId, { cpuNanos, atMs: this.nowMs() });
    return { cpuNanos, memoryBytes: 1 };
  }

  /** Whether the service has as many replicas as its work asks for, within its bounds. */
  isAnswered({ id, spec }: Service): boolean {
    const { autoscale } = spec;
    const replicas = resolveReplicas(spec.mode);
    if (autoscale === undefined || replicas === undefined) return true;
    const needed = this.workOf(id) / ((REPLICA_NANO_CPUS * CPU_PERCENT) / 100);
    const { minReplicas = 1, maxReplicas } = autoscale;
    const isClose = Math.abs(needed / replicas - 1) <= TOLERANCE;
    return isClose || replicas === Math.min(maxReplicas, Math.max(minReplicas, Math.ceil(needed)));
  }

  private workOf(serviceId: string): number {
    const known = this.work.get(serviceId);
    if (known !== undefined) return known;
    const work = this.random.pick([0.02, 0.12, 0.22, 0.5]) * CORE;
    this.work.set(serviceId, work);
    return work;
  }
}
