import type { MeasuredService, TaskUsage } from '@skep/contracts';
import type { Clock, ContainerEngine, ContainerUsage, Logger, Runnable } from '@skep/ports';
import { WakeSignal } from '../wake-signal.ts';

/** The engine reads a few files for each; more at a time would only keep it from other work. */
const MEASURES_AT_A_TIME = 4;
/** Tasks in one report; the contract's bound. */
export const USAGE_REPORT_MAX = 1_000;
/** Nothing to measure until the managers say otherwise. */
const IDLE_MS = 10 * 60_000;
const NANOS_PER_MS = 1_000_000;

/** A container of a task that runs. */
export interface RunningTask {
  readonly taskId: string;
  readonly serviceId: string;
  readonly containerId: string;
}

export interface UsageMeterDependencies {
  readonly engine: Pick<ContainerEngine, 'measureContainer'>;
  /** The node's running tasks, as of now. */
  readonly runningTasks: () => readonly RunningTask[];
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Look extends ContainerUsage {
  readonly containerId: string;
  readonly atMs: number;
}

/**
 * Measures the containers of those services that are scaled by what they use, and no others. A container is told of
 * from its second look on: CPU use is a difference. What is not sent before the next look is replaced by it.
 */
export class UsageMeter implements Runnable {
  readonly name = 'usage-meter';
  private readonly parts: UsageMeterDependencies;
  private readonly wake: WakeSignal;
  /** Service id -> period and when its tasks are due. */
  private services = new Map<string, { readonly periodMs: number; dueMs: number }>();
  private readonly looks = new Map<string, Look>();
  private unsent = new Map<string, TaskUsage>();
  private listener: () => void = () => {};

  constructor(parts: UsageMeterDependencies) {
    this.parts = parts;
    this.wake = new WakeSignal(parts.clock);
  }

  /** Calls back whenever there is something to send. One listener: the session that is open. */
  onReport(listener: () => void): void {
    this.listener = listener;
  }

  /** Which services are to be measured from now on. */
  follow(measured: readonly MeasuredService[]): void {
    const nowMs = this.parts.clock.monotonicMs();
    this.services = new Map(
      measured.map(({ serviceId, periodMs }) => {
        const known = this.services.get(serviceId);
        return [serviceId, { periodMs, dueMs: Math.min(known?.dueMs ?? nowMs, nowMs + periodMs) }];
      }),
    );
    this.wake.raise();
  }

  /** Measures not sent yet, at most one report's; they count as sent. */
  takeUnsent(): readonly TaskUsage[] {
    const taken = [...this.unsent.values()].slice(0, USAGE_REPORT_MAX);
    for (const { taskId } of taken) this.unsent.delete(taskId);
    return taken;
  }

  /** Measures of before a session are of no use to the next one's manager. */
  forgetUnsent(): void {
    this.unsent = new Map();
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.wake.wait(this.msUntilDue(), signal);
      if (!signal.aborted) await this.measureDue(signal);
    }
  }

  private msUntilDue(): number {
    const dueMs = Math.min(...[...this.services.values()].map((service) => service.dueMs));
    return Math.max(0, Math.min(IDLE_MS, dueMs - this.parts.clock.monotonicMs()));
  }

  private async measureDue(signal: AbortSignal): Promise<void> {
    const nowMs = this.parts.clock.monotonicMs();
    const due = new Set<string>();
    for (const [serviceId, service] of this.services) {
      if (service.dueMs > nowMs) continue;
      service.dueMs = nowMs + service.periodMs;
      due.add(serviceId);
    }
    const running = this.parts.runningTasks().filter(({ serviceId }) => this.services.has(serviceId));
    const ids = new Set(running.map(({ taskId }) => taskId));
    for (const taskId of this.looks.keys()) if (!ids.has(taskId)) this.looks.delete(taskId);
    const tasks = running.filter(({ serviceId }) => due.has(serviceId));
    for (let start = 0; start < tasks.length; start += MEASURES_AT_A_TIME) {
      await Promise.all(tasks.slice(start, start + MEASURES_AT_A_TIME).map((task) => this.measure(task, signal)));
    }
    if (this.unsent.size > 0) this.listener();
  }

  /** Never rejects: what could not be measured is missing at the leader, which then takes nothing away. */
  private async measure({ taskId, containerId }: RunningTask, signal: AbortSignal): Promise<void> {
    const { engine, clock, logger } = this.parts;
    let usage: ContainerUsage | undefined;
    try {
      usage = await engine.measureContainer(containerId, signal);
    } catch (error) {
      if (!signal.aborted) logger.debug('container-not-measured', { taskId, error: String(error) });
      return;
    }
    if (usage === undefined) return;
    const look = { ...usage, containerId, atMs: clock.monotonicMs() };
    const before = this.looks.get(taskId);
    this.looks.set(taskId, look);
    if (before === undefined || before.containerId !== containerId) return;
    const elapsedMs = look.atMs - before.atMs;
    if (elapsedMs <= 0 || look.cpuNanos < before.cpuNanos) return;
    const cores = (look.cpuNanos - before.cpuNanos) / (elapsedMs * NANOS_PER_MS);
    const nanoCpus = Math.round(cores * 1_000 * NANOS_PER_MS);
    this.unsent.set(taskId, { taskId, nanoCpus, memoryBytes: look.memoryBytes });
  }
}
