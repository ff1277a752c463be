import { Permits } from '@skep/adapter-system';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import type { ReplicatedStore } from '../replicated-store.ts';
import { DirtyKeys } from './dirty-keys.ts';

/** The key of work that is about the whole cluster. */
export const CLUSTER_KEY = ' cluster';
/** The key of the job that marks the initial keys again, after an event could not be followed. */
const RESYNC_KEY = ' resync';

/** Where a controller reports how the work on each key ended. */
export interface FailureReports {
  /** Returns how long the key must wait before its next attempt. */
  noteFailure(controller: string, key: string, error: unknown, retryMsMin?: number): number;
  noteSuccess(controller: string, key: string): void;
}

/** What every loop of the leader needs. */
export interface LoopDependencies {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly failures: FailureReports;
}

export interface JobOptions {
  /** Jobs that run at the same time. Default: no limit. */
  readonly parallelMax?: number;
  /** How long a job waits after its key was marked, so that a burst of events costs one run. */
  readonly delayMs?: number;
  /** The least pause after a failure, for work that an outside service limits. */
  readonly retryMsMin?: number;
}

interface Job {
  readonly marked: DirtyKeys;
  cancel: AbortController;
}

/**
 * The loop of every controller that waits for something outside the store. Each key has at most one job at a time. A
 * job that throws is reported and repeated with back-off. It delays no other key, and never ends the leader's term.
 */
export abstract class KeyedJobs<Dependencies extends LoopDependencies = LoopDependencies> implements Runnable {
  abstract readonly name: string;
  protected readonly dependencies: Dependencies;
  private readonly options: JobOptions;
  private readonly parallelism: Permits;
  private readonly jobs = new Map<string, Job>();
  private readonly running = new Set<Promise<void>>();
  /** Defined while the loop runs. */
  private end: PromiseWithResolvers<void> | undefined;

  constructor(dependencies: Dependencies, options: JobOptions = {}) {
    this.dependencies = dependencies;
    this.options = options;
    this.parallelism = new Permits(options.parallelMax ?? Number.POSITIVE_INFINITY);
  }

  /**
   * Does the key's work, and returns how soon it is due again without an event. The signal aborts when the job is
   * cancelled, when the term ends, and once the key is due no more.
   */
  protected abstract runJob(key: string, signal: AbortSignal): Promise<number | undefined>;

  /** The keys that a new leader starts with. */
  protected initialKeys(): Iterable<string> {
    return [CLUSTER_KEY];
  }

  /** Marks or cancels the keys that an event affects. */
  protected follow?(event: ChangeEvent): void;

  async run(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const end = (this.end = Promise.withResolvers());
    signal.addEventListener('abort', () => this.stop(), { once: true });
    const unsubscribe = this.follow && this.dependencies.store.subscribe(({ events }) => this.followAll(events));
    try {
      this.markInitialKeys();
    } catch (error) {
      this.resync(error);
    }
    try {
      await end.promise;
    } finally {
      unsubscribe?.();
      this.stop();
      await Promise.all(this.running);
    }
  }

  /** Makes the key's job run, or run again after it has ended. It does not shorten a back-off. */
  protected mark(key: string): void {
    if (this.end === undefined) return;
    const known = this.jobs.get(key);
    const job = known ?? { marked: new DirtyKeys(), cancel: new AbortController() };
    job.marked.mark(key);
    if (known !== undefined) return;
    this.jobs.set(key, job);
    const served = this.serve(key, job).catch(this.end.reject);
    this.running.add(served);
    void served.then(() => this.running.delete(served));
  }

  /** Aborts the key's job or its back-off, and starts it again from the present state. */
  protected restart(key: string): void {
    this.jobs.get(key)?.cancel.abort();
    this.mark(key);
  }

  /** Whether the key's job is running, or waits to run. */
  protected isBusy(key: string): boolean {
    return this.jobs.has(key);
  }

  /** An error must not reach the store, which calls its listeners while it applies the log. */
  private followAll(events: readonly ChangeEvent[]): void {
    for (const event of events) {
      try {
        this.follow?.(event);
      } catch (error) {
        this.resync(error);
      }
    }
  }

  private resync(error: unknown): void {
    this.dependencies.failures.noteFailure(this.name, RESYNC_KEY, error);
    this.mark(RESYNC_KEY);
  }

  private markInitialKeys(): undefined {
    for (const key of this.initialKeys()) this.mark(key);
  }

  private stop(): void {
    this.end?.resolve();
    this.end = undefined;
    for (const { cancel } of this.jobs.values()) cancel.abort();
  }

  private async serve(key: string, job: Job): Promise<void> {
    const { clock } = this.dependencies;
    const { delayMs = 0 } = this.options;
    while (this.end !== undefined) {
      if (job.cancel.signal.aborted) job.cancel = new AbortController();
      const { signal } = job.cancel;
      if (delayMs > 0 && !job.marked.isEmpty) await clock.sleep(delayMs, signal);
      const durationMs = await this.attempt(key, job, signal);
      if (durationMs === undefined && job.marked.isEmpty) break;
      if (durationMs !== undefined) await job.marked.wait({ clock, durationMs }, signal);
    }
    this.jobs.delete(key);
    job.cancel.abort('the job has ended');
  }

  private async attempt(key: string, { marked }: Job, signal: AbortSignal): Promise<number | undefined> {
    const { clock, failures } = this.dependencies;
    try {
      const dueInMs = await this.parallelism.hold(signal, async () => {
        marked.take();
        return key === RESYNC_KEY ? this.markInitialKeys() : this.runJob(key, signal);
      });
      failures.noteSuccess(this.name, key);
      return dueInMs;
    } catch (error) {
      if (signal.aborted) return 0;
      await clock.sleep(failures.noteFailure(this.name, key, error, this.options.retryMsMin), signal);
      return 0;
    }
  }
}
