import { assert } from '@skep/base';
import type { LogItem } from './log-item.ts';

/** Bytes in one write and sync, so that a flood of entries is acknowledged piece by piece. */
const GROUP_BYTES_MAX = 8 * 1024 * 1024;
/** Operations that wait. The driver has a handful in flight; more means that it does not wait for anything. */
const WAITING_JOBS_MAX = 4096;

/** Items for the end of the log. */
export interface WriteJob {
  readonly kind: 'write';
  readonly items: readonly LogItem[];
  readonly bytes: number;
  readonly mustSync: boolean;
}

/** Anything else that must not happen beside a write. */
interface TaskJob {
  readonly kind: 'task';
  readonly run: () => Promise<void>;
}

export type LogJob = WriteJob | TaskJob;

interface Waiting {
  readonly job: LogJob;
  readonly settle: PromiseWithResolvers<void>;
}

/** Who carries jobs out, one call at a time. What it rejects with is the end of the jobs it was given. */
export interface JobWorker {
  write(group: readonly WriteJob[]): Promise<void>;
  run(task: TaskJob): Promise<void>;
}

/**
 * Runs jobs in order. Writes that wait together are one group; what arrives while it is written is the next.
 */
export class JobQueue {
  private readonly worker: JobWorker;
  private jobs: Waiting[] = [];
  private draining: Promise<void> | undefined;

  constructor(worker: JobWorker) {
    this.worker = worker;
  }

  /** Settles when the job is done. */
  add(job: LogJob): Promise<void> {
    assert(this.jobs.length < WAITING_JOBS_MAX, () => `more than ${WAITING_JOBS_MAX} log writes wait`);
    const settle = Promise.withResolvers<void>();
    this.jobs.push({ job, settle });
    this.draining ??= this.drain();
    return settle.promise;
  }

  /** Resolves when nothing waits. */
  async idle(): Promise<void> {
    await this.draining;
  }

  private async drain(): Promise<void> {
    // Lets everything that is appended in this turn of the event loop into the first group.
    await Promise.resolve();
    for (;;) {
      const group = this.takeGroup();
      if (group.length === 0) break;
      try {
        const jobs = group.map(({ job }) => job);
        const [first] = jobs;
        if (first?.kind === 'task') await this.worker.run(first);
        else await this.worker.write(jobs.filter((job) => job.kind === 'write'));
        for (const { settle } of group) settle.resolve();
      } catch (error) {
        for (const { settle } of group) settle.reject(error);
      }
    }
    this.draining = undefined;
  }

  /** A single task, or all writes up to the next task. */
  private takeGroup(): readonly Waiting[] {
    let bytes = 0;
    let count = 0;
    for (const { job } of this.jobs) {
      if (job.kind === 'task') {
        if (count === 0) count = 1;
        break;
      }
      bytes += job.bytes;
      if (count > 0 && bytes > GROUP_BYTES_MAX) break;
      count += 1;
    }
    return this.jobs.splice(0, count);
  }
}
