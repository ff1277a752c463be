import type { MachineUsage, MeasuredService, Task, TaskUsage, TrafficReport } from '@skep/contracts';
import type { Clock, ContainerEngine, ContainerUsage, Logger, Runnable } from '@skep/ports';
import { WakeSignal } from '../../base/wake-signal.ts';
import type { MachineMeter } from './machine-meter.ts';

/** More at a time would only keep the engine, or the thread pool, from other work. */
const MEASURES_AT_A_TIME = 4;
/** Tasks in one report; the contract's bound. */
export const USAGE_REPORT_MAX = 1_000;
/** The sleep while there is nothing to measure. An order from the managers ends it early. */
const IDLE_MS = 10 * 60_000;
/** The second sample comes this soon after the leader shortens the period, since a user then waits for rates. */
const FIRST_PERIOD_MS = 1_000;
/** A rate over a shorter time is mostly noise. */
const RATE_WINDOW_MIN_MS = 500;
/** A scrape gets the previous samples rather than wait longer for a slow engine. */
const SCRAPE_WAIT_MS = 2_000;
/** A scrape leaves out a task whose last sample is older. */
const SCRAPE_AGE_MAX_MS = 60_000;
/** The most traffic reports that wait for a session. Beyond it, the oldest are dropped. */
const UNSENT_TRAFFIC_MAX = 16;
const MS_PER_SECOND = 1_000;

/** A running task and its container. */
export interface RunningTask {
  readonly task: Task;
  readonly containerId: string;
}

/** The latest sample of a running task. */
export interface MeasuredTask {
  readonly task: Task;
  readonly usage: ContainerUsage;
}

export interface UsageMeterDependencies {
  readonly engine: Pick<ContainerEngine, 'measureContainer'>;
  readonly machine?: Pick<MachineMeter, 'measure'> | undefined;
  /** The node's running tasks, as of now. */
  readonly runningTasks: () => readonly RunningTask[];
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Sample extends ContainerUsage {
  readonly containerId: string;
  readonly atMs: number;
}

interface Schedule {
  readonly periodMs: number;
  dueMs: number;
}

/** Each purpose has rates over its own period. */
type Purpose = 'autoscaler' | 'stats';

/**
 * Samples the node's tasks: all of them for `swarmctl stats` and for scrapes, and those of autoscaled services at their
 * own periods. A task is reported from its second sample on, because rates are differences. A report that is not sent
 * before the next one is replaced by it.
 */
export class UsageMeter implements Runnable {
  readonly name = 'usage-meter';
  private readonly parts: UsageMeterDependencies;
  private readonly wake: WakeSignal;
  private services = new Map<string, Schedule>();
  private stats: (Schedule & { isFirst: boolean }) | undefined;
  /** By task ID: the latest sample, and those that the next rates start from. */
  private readonly samples = new Map<string, { latest: Sample } & Partial<Record<Purpose, Sample>>>();
  private unsent = new Map<string, TaskUsage>();
  private unsentMachine: MachineUsage | undefined;
  private unsentTraffic: TrafficReport[] = [];
  private listener: () => void = () => {};
  private scrape: Promise<void> | undefined;
  private signal = AbortSignal.abort();

  constructor(parts: UsageMeterDependencies) {
    this.parts = parts;
    this.wake = new WakeSignal(parts.clock);
  }

  /** Calls back whenever there is something to send. One listener: the session that is open. */
  onReport(listener: () => void): void {
    this.listener = listener;
  }

  /** Sets the autoscaled services, and the period for all tasks. */
  follow(measured: readonly MeasuredService[], periodMs?: number): void {
    const nowMs = this.parts.clock.monotonicMs();
    this.services = new Map(
      measured.map((service) => {
        const dueMs = Math.min(this.services.get(service.serviceId)?.dueMs ?? nowMs, nowMs + service.periodMs);
        return [service.serviceId, { periodMs: service.periodMs, dueMs }];
      }),
    );
    if (periodMs === undefined) this.stats = undefined;
    else if (this.stats !== undefined && periodMs >= this.stats.periodMs) this.stats = { ...this.stats, periodMs };
    else this.stats = { periodMs, dueMs: nowMs, isFirst: true };
    this.wake.raise();
  }

  /** Samples not sent yet, at most one report's; they count as sent. */
  takeUnsent(): readonly TaskUsage[] {
    const taken = [...this.unsent].slice(0, USAGE_REPORT_MAX);
    for (const [key] of taken) this.unsent.delete(key);
    return taken.map(([, usage]) => usage);
  }

  /** The machine's sample, if it has not been sent yet. It counts as sent. */
  takeUnsentMachine(): MachineUsage | undefined {
    const machine = this.unsentMachine;
    this.unsentMachine = undefined;
    return machine;
  }

  /** Queues a report of the node's proxy. */
  noteTraffic(report: TrafficReport): void {
    this.unsentTraffic = [...this.unsentTraffic, report].slice(-UNSENT_TRAFFIC_MAX);
    this.listener();
  }

  takeUnsentTraffic(): readonly TrafficReport[] {
    return this.unsentTraffic.splice(0);
  }

  /** Samples from before a session are of no use to the next one's manager. */
  forgetUnsent(): void {
    this.unsent = new Map();
    this.unsentTraffic = [];
    this.unsentMachine = undefined;
  }

  /** Samples all tasks for a scrape, so that counters are as of its timestamp. Concurrent calls share one round. */
  async measureAll(): Promise<readonly MeasuredTask[]> {
    const { clock, runningTasks } = this.parts;
    this.scrape ??= this.sampleEach(this.pruned(), () => {}).finally(() => {
      this.scrape = undefined;
    });
    const done = new AbortController();
    await Promise.race([this.scrape, clock.sleep(SCRAPE_WAIT_MS, done.signal)]);
    done.abort();
    return runningTasks().flatMap(({ task }) => {
      const usage = this.samples.get(task.id)?.latest;
      return usage === undefined || clock.monotonicMs() - usage.atMs > SCRAPE_AGE_MAX_MS ? [] : [{ task, usage }];
    });
  }

  async run(signal: AbortSignal): Promise<void> {
    this.signal = signal;
    while (!signal.aborted) {
      await this.wake.wait(this.msUntilDue(), signal);
      if (!signal.aborted) await this.measureDue();
    }
  }

  private msUntilDue(): number {
    const dueMs = Math.min(...[this.stats, ...this.services.values()].map((one) => one?.dueMs ?? Infinity));
    return Math.max(0, Math.min(IDLE_MS, dueMs - this.parts.clock.monotonicMs()));
  }

  private async measureDue(): Promise<void> {
    const nowMs = this.parts.clock.monotonicMs();
    const due = new Set<string>();
    for (const [serviceId, service] of this.services) {
      if (service.dueMs > nowMs) continue;
      service.dueMs = nowMs + service.periodMs;
      due.add(serviceId);
    }
    const { stats } = this;
    const areAllDue = stats !== undefined && stats.dueMs <= nowMs;
    if (areAllDue) {
      stats.dueMs = nowMs + (stats.isFirst ? FIRST_PERIOD_MS : stats.periodMs);
      stats.isFirst = false;
      this.unsentMachine = await this.parts.machine?.measure(this.signal);
    }
    const tasks = this.pruned().filter(({ task }) => areAllDue || due.has(task.serviceId));
    await this.sampleEach(tasks, ({ id, serviceId }) => {
      if (areAllDue) this.report(id, 'stats');
      if (due.has(serviceId)) this.report(id, 'autoscaler');
    });
    if (this.unsent.size > 0 || this.unsentMachine !== undefined) this.listener();
  }

  /** The running tasks, after dropping the samples that no longer apply. */
  private pruned(): readonly RunningTask[] {
    const running = this.parts.runningTasks();
    const serviceIds = new Map(running.map(({ task }) => [task.id, task.serviceId]));
    for (const [taskId, samples] of this.samples) {
      const serviceId = serviceIds.get(taskId);
      if (serviceId !== undefined && !this.services.has(serviceId)) delete samples.autoscaler;
      if (serviceId !== undefined) continue;
      this.samples.delete(taskId);
      for (const purpose of ['autoscaler', 'stats']) this.unsent.delete(`${purpose}/${taskId}`);
    }
    return running;
  }

  /** Never rejects. A task that cannot be measured is left out of the report. */
  private async sampleEach(tasks: readonly RunningTask[], onSample: (task: Task) => void): Promise<void> {
    const { engine, clock, logger } = this.parts;
    const { signal } = this;
    const sample = async ({ task, containerId }: RunningTask): Promise<void> => {
      try {
        const usage = await engine.measureContainer(containerId, signal);
        if (usage === undefined) return;
        const latest = { ...usage, containerId, atMs: clock.monotonicMs() };
        this.samples.set(task.id, { ...this.samples.get(task.id), latest });
        onSample(task);
      } catch (error) {
        if (!signal.aborted) logger.debug('container-not-measured', { taskId: task.id, error: String(error) });
      }
    };
    for (let start = 0; start < tasks.length && !signal.aborted; start += MEASURES_AT_A_TIME) {
      await Promise.all(tasks.slice(start, start + MEASURES_AT_A_TIME).map(sample));
    }
  }

  private report(taskId: string, purpose: Purpose): void {
    const samples = this.samples.get(taskId);
    if (samples === undefined) return;
    const { latest, [purpose]: before } = samples;
    if (before !== undefined && latest.atMs - before.atMs < RATE_WINDOW_MIN_MS) return;
    samples[purpose] = latest;
    if (before?.containerId !== latest.containerId || latest.cpuNanos < before.cpuNanos) return;
    const perSecond = (from: number, to: number): number =>
      Math.round(((to - from) * MS_PER_SECOND) / (latest.atMs - before.atMs));
    const usage = { taskId, nanoCpus: perSecond(before.cpuNanos, latest.cpuNanos), memoryBytes: latest.memoryBytes };
    const [from, to] = [before.traffic, latest.traffic];
    // The totals fall when an interface is removed.
    const traffic = from &&
      to &&
      to.receivedBytes >= from.receivedBytes &&
      to.sentBytes >= from.sentBytes && {
        receivedBytesPerSecond: perSecond(from.receivedBytes, to.receivedBytes),
        sentBytesPerSecond: perSecond(from.sentBytes, to.sentBytes),
      };
    this.unsent.set(`${purpose}/${taskId}`, purpose === 'stats' ? { ...usage, ...traffic, forStats: true } : usage);
  }
}
