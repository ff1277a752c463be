import type { Permits } from '@skep/adapter-system';
import type { LogBrokerMethods, LogTask } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { LogOutbox } from './log-outbox.ts';
import type { RateLimit } from './rate-limit.ts';
import { type LogGap, type LogReaderDependencies, readTaskLog } from './task-log-reader.ts';

/** The dependencies that all log publications of a node share. */
export interface LogPublicationDependencies extends LogReaderDependencies {
  /** Bounds what the node sends, over all subscriptions. */
  readonly rate: RateLimit;
  /** Limits concurrent reads without `follow`. Further reads wait. */
  readonly readers: Permits;
  /** Limits concurrent reads with `follow`. Further tasks are skipped, because they might wait forever. */
  readonly followers: FollowerCount;
}

/** How many logs are being followed on the node. */
interface FollowerCount {
  present: number;
  readonly max: number;
}

/**
 * This node's side of one subscription. It reads the requested logs and sends them to the leader over one stream, until
 * the subscription is closed.
 */
export class LogPublication {
  private readonly dependencies: LogPublicationDependencies;
  private readonly subscriptionId: string;
  private readonly follow: boolean;
  private readonly outbox = new LogOutbox();
  private readonly over = new AbortController();
  private readonly reading = new Set<Promise<void>>();

  constructor(
    dependencies: LogPublicationDependencies,
    subscription: { readonly subscriptionId: string; readonly follow: boolean },
  ) {
    this.dependencies = dependencies;
    this.subscriptionId = subscription.subscriptionId;
    this.follow = subscription.follow;
  }

  /** Starts reading the logs of these tasks too. */
  add(tasks: readonly LogTask[]): void {
    for (const task of tasks) {
      const reading = this.read(task).finally(() => this.reading.delete(reading));
      this.reading.add(reading);
    }
  }

  /** Stops reading and sending. */
  close(): void {
    this.over.abort();
  }

  /** Sends the lines. Resolves after `close`, once all readers have stopped. Rejects if the stream fails. */
  async run(client: RpcClient<LogBrokerMethods>): Promise<void> {
    const { signal } = this.over;
    const stream = client.publishLogs({ signal });
    try {
      await stream.write({ kind: 'begin', subscriptionId: this.subscriptionId });
      for (;;) {
        const taken = await this.outbox.take(signal);
        if (taken === undefined) return;
        await this.dependencies.rate.take(taken.bytes, signal);
        await stream.write({ kind: 'batch', ...taken.batch });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.close();
      stream.cancel();
      await Promise.all(this.reading);
    }
  }

  private async read(task: LogTask): Promise<void> {
    const { signal } = this.over;
    const read = (): Promise<LogGap | undefined> =>
      readTaskLog(this.dependencies, {
        task,
        follow: this.follow,
        signal,
        put: (line) => this.outbox.put(line, signal),
      });
    try {
      const gap = this.follow
        ? await this.withFollowerLimit(task, read)
        : await this.dependencies.readers.hold(signal, read);
      this.outbox.finish(task.taskId, gap);
    } catch (error) {
      // Only the wait for a permit can fail, and only because the publication was closed.
      if (!signal.aborted) throw error;
    }
  }

  private async withFollowerLimit(task: LogTask, read: () => Promise<LogGap | undefined>): Promise<LogGap | undefined> {
    const { followers } = this.dependencies;
    if (followers.present >= followers.max) {
      return { warning: `task ${task.taskId} is skipped because its node already follows ${followers.max} logs` };
    }
    followers.present += 1;
    try {
      return await read();
    } finally {
      followers.present -= 1;
    }
  }
}
