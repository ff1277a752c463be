import type { Permits } from '@skep/adapter-system';
import type { LogBrokerMethods, LogTask } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { LogOutbox } from './log-outbox.ts';
import type { RateLimit } from './rate-limit.ts';
import { type LogReaderDependencies, readTaskLog } from './task-log-reader.ts';

/** The dependencies that all log publications of a node share. */
export interface LogPublicationDependencies extends LogReaderDependencies {
  /** Bounds what the node sends, over all subscriptions. */
  readonly rate: RateLimit;
  /** Bounds the logs that are read to their end at a time; the others wait. */
  readonly readers: Permits;
  /** Bounds the logs that are followed at a time; what is beyond is left out, for its turn might never come. */
  readonly followers: FollowerCount;
}

/** How many logs are being followed on the node. */
interface FollowerCount {
  present: number;
  readonly max: number;
}

/**
 * This node's part in one subscription: reads the logs it is told of and sends them to the leader over one stream,
 * until the subscription is closed.
 */
export class LogPublication {
  private readonly parts: LogPublicationDependencies;
  private readonly subscriptionId: string;
  private readonly follow: boolean;
  private readonly outbox = new LogOutbox();
  private readonly over = new AbortController();
  private readonly reading = new Set<Promise<void>>();

  constructor(
    parts: LogPublicationDependencies,
    subscription: { readonly subscriptionId: string; readonly follow: boolean },
  ) {
    this.parts = parts;
    this.subscriptionId = subscription.subscriptionId;
    this.follow = subscription.follow;
  }

  /** Reads these as well. */
  add(tasks: readonly LogTask[]): void {
    for (const task of tasks) {
      const reading = this.read(task).finally(() => this.reading.delete(reading));
      this.reading.add(reading);
    }
  }

  /** Nobody wants it any more. */
  close(): void {
    this.over.abort();
  }

  /** Sends what is read. Resolves when it was closed and nothing of it runs any more; rejects when the stream fails. */
  async run(client: RpcClient<LogBrokerMethods>): Promise<void> {
    const { signal } = this.over;
    const stream = client.publishLogs({ signal });
    try {
      await stream.write({ kind: 'begin', subscriptionId: this.subscriptionId });
      for (;;) {
        const taken = await this.outbox.take(signal);
        if (taken === undefined) return;
        await this.parts.rate.take(taken.bytes, signal);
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
    const read = (): Promise<string> =>
      readTaskLog(this.parts, { task, follow: this.follow, signal, put: (line) => this.outbox.put(line, signal) });
    try {
      const warning = this.follow ? await this.whenFewFollow(task, read) : await this.parts.readers.hold(signal, read);
      this.outbox.finish(task.taskId, warning);
    } catch (error) {
      // Only waiting for its turn can fail, and only because the publication is over.
      if (!signal.aborted) throw error;
    }
  }

  private async whenFewFollow(task: LogTask, read: () => Promise<string>): Promise<string> {
    const { followers } = this.parts;
    if (followers.present >= followers.max) {
      return `task ${task.taskId} is skipped because its node already follows ${followers.max} logs`;
    }
    followers.present += 1;
    try {
      return await read();
    } finally {
      followers.present -= 1;
    }
  }
}
