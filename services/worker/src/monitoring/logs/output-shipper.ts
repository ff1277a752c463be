import { Permits } from '@skep/adapter-system';
import type { TaskOutputMethods } from '@skep/contracts';
import { type Clock, type ContainerInspection, EngineError, type RpcClient, RpcError } from '@skep/ports';
import { WakeSignal } from '../../base/wake-signal.ts';
import { LastOutputs, type LastOutputsDependencies } from './last-outputs.ts';
import { LogOutbox } from './log-outbox.ts';
import { LinePositions } from './output-lines.ts';
import { RateLimit } from './rate-limit.ts';

const CALL_DEADLINE_MS = 10_000;
const RETRY_MS = 1_000;
const IDLE_MS = 60 * 60_000;
/** Lines of a quiet task are collected for this long, so that they share a call. */
const COLLECT_MS = 250;
/** A batch of this size is sent without waiting for more. */
const BUSY_BATCH_BYTES = 32 * 1024;
const RATE_BYTES_PER_SECOND = 10 * 1024 * 1024;
/** The limit on full logs followed concurrently. Each holds an engine connection. Further tasks wait. */
const FOLLOWED_MAX = 256;

type Client = RpcClient<TaskOutputMethods>;

export interface OutputShipperDependencies extends LastOutputsDependencies {
  readonly clock: Clock;
}

interface StartedTask {
  readonly containerId: string;
  readonly removed: AbortController;
  /** Present once the container has ended. */
  captured?: Promise<boolean>;
}

/** What the task runners report. */
export interface OutputCapture {
  /** Reports the result of inspecting a task's container, which is undefined if the task has none. */
  note(taskId: string, container: ContainerInspection | undefined): void;
  /** Resolves when the container may be removed. Waits for the engine only, never for a manager or an archive. */
  beforeRemove(taskId: string, container: ContainerInspection): Promise<void>;
}

/**
 * Sends tasks' output to the leader's archives: the last output of each ended task and, if the archive keeps full logs,
 * everything. A full log's queue is the engine's own log file, and sending resumes at the archive's newest line.
 */
export class OutputShipper implements OutputCapture {
  private readonly dependencies: OutputShipperDependencies;
  private readonly lastOutputs: LastOutputs;
  private readonly queued: WakeSignal;
  private readonly rate: RateLimit;
  private readonly followers = new Permits(FOLLOWED_MAX);
  /** The tasks whose containers have started and still exist. */
  private readonly tasks = new Map<string, StartedTask>();
  /** By task ID, the running upload of its full log. */
  private readonly shipping = new Map<string, Promise<void>>();
  /** Set while the leader's archive accepts full logs. */
  private full: { readonly client: Client; readonly signal: AbortSignal } | undefined;

  constructor(dependencies: OutputShipperDependencies) {
    this.dependencies = dependencies;
    this.queued = new WakeSignal(dependencies.clock);
    this.lastOutputs = new LastOutputs(dependencies, () => this.queued.raise());
    this.rate = new RateLimit(dependencies.clock, RATE_BYTES_PER_SECOND);
  }

  note(taskId: string, container: ContainerInspection | undefined): void {
    if (container === undefined || container.status === 'created') {
      this.forget(taskId);
      return;
    }
    const task = this.tasks.get(taskId) ?? { containerId: container.id, removed: new AbortController() };
    if (!this.tasks.has(taskId)) {
      this.tasks.set(taskId, task);
      this.startShipping(taskId);
    }
    // Capture it now, because the node may be lost long before the container is removed.
    if (container.status === 'exited') task.captured ??= this.lastOutputs.capture(taskId, container.id);
  }

  async beforeRemove(taskId: string, container: ContainerInspection): Promise<void> {
    if (container.status === 'created') return;
    const isCaptured = (await this.tasks.get(taskId)?.captured) === true;
    if (!isCaptured && !(await this.lastOutputs.capture(taskId, container.id)))
      this.dependencies.observer.observeOutputDrop();
    this.forget(taskId);
  }

  /** Sends to one leader until the signal aborts. Never rejects. */
  async serve(client: Client, signal: AbortSignal): Promise<void> {
    await Promise.all([
      this.retry(signal, () => this.followMode(client, signal)),
      this.retry(signal, () => this.sendLastOutputs(client, signal)),
    ]);
  }

  private forget(taskId: string): void {
    this.tasks.get(taskId)?.removed.abort();
    this.tasks.delete(taskId);
  }

  private async retry(signal: AbortSignal, attempt: () => Promise<void>): Promise<void> {
    while (!signal.aborted) {
      try {
        await attempt();
      } catch (error) {
        if (!signal.aborted) this.dependencies.logger.debug('output-not-sent', { error: String(error) });
      }
      await this.dependencies.clock.sleep(RETRY_MS, signal);
    }
  }

  /** Follows the leader's archive mode. Every message restarts the uploads, because the archive may have changed. */
  private async followMode(client: Client, signal: AbortSignal): Promise<void> {
    let mode = new AbortController();
    const stop = async (): Promise<void> => {
      this.full = undefined;
      mode.abort();
      await Promise.all(this.shipping.values());
    };
    try {
      for await (const { keepsFullLogs } of client.watchArchiveMode({}, { signal })) {
        await stop();
        if (!keepsFullLogs) continue;
        mode = new AbortController();
        this.full = { client, signal: mode.signal };
        for (const taskId of this.tasks.keys()) this.startShipping(taskId);
      }
    } finally {
      await stop();
    }
  }

  private async sendLastOutputs(client: Client, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      for (const [taskId, lines] of this.lastOutputs.waiting()) {
        // Wait for the full log. Once the archive has later lines, it would skip the rest of it.
        if (this.shipping.has(taskId)) continue;
        try {
          await client.appendOutput({ taskId, lines, isLast: true }, { deadlineMs: CALL_DEADLINE_MS, signal });
        } catch (error) {
          if (!isRefusal(error)) throw error;
          this.dependencies.observer.observeOutputDrop();
        }
        this.lastOutputs.remove(taskId);
      }
      await this.queued.wait(IDLE_MS, signal);
    }
  }

  private startShipping(taskId: string): void {
    if (this.full === undefined || this.shipping.has(taskId)) return;
    const done = this.ship(taskId, this.full.client, this.full.signal).finally(() => {
      this.shipping.delete(taskId);
      this.queued.raise();
    });
    this.shipping.set(taskId, done);
  }

  /** Uploads a full log with retries, until the container has ended and its log is sent, or it is removed. */
  private async ship(taskId: string, client: Client, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.dependencies;
    for (let task = this.tasks.get(taskId); task !== undefined && !signal.aborted; task = this.tasks.get(taskId)) {
      const { containerId, removed } = task;
      try {
        // Removing the container cancels only the wait for a permit. Lines that were already read are still sent.
        await this.followers.hold(AbortSignal.any([signal, removed.signal]), () =>
          this.sendLog({ taskId, containerId }, client, signal),
        );
        // If the container has not ended, the engine may have closed the stream by restarting, so retry.
        if (task.captured !== undefined) return;
      } catch (error) {
        if (isRefusal(error) || (error instanceof EngineError && error.retry !== 'temporary')) return;
        if (!signal.aborted) logger.debug('output-not-sent', { taskId, error: String(error) });
      }
      await clock.sleep(RETRY_MS, signal);
    }
  }

  private async sendLog(
    { taskId, containerId }: { readonly taskId: string; readonly containerId: string },
    client: Client,
    within: AbortSignal,
  ): Promise<void> {
    const { engine, clock } = this.dependencies;
    const over = new AbortController();
    const signal = AbortSignal.any([within, over.signal]);
    const call = { deadlineMs: CALL_DEADLINE_MS, signal };
    const { positionMs } = await client.getOutputPosition({ taskId }, call);
    const outbox = new LogOutbox();
    const read = async (): Promise<void> => {
      const options = { follow: true, details: true, ...(positionMs > 0 && { sinceMs: positionMs }) };
      for await (const piece of engine.logs(containerId, options, signal))
        await outbox.put({ taskId, ...piece }, signal);
    };
    const reading = read().finally(() => outbox.finish(taskId));
    // Awaited below, unless sending fails first.
    reading.catch(() => undefined);
    const positions = new LinePositions();
    try {
      for (let taken = await outbox.take(signal); taken !== undefined; taken = await outbox.take(signal)) {
        const lines = taken.batch.lines.map((line) => positions.next(line));
        await this.rate.take(taken.bytes, signal);
        if (lines.length > 0) await client.appendOutput({ taskId, lines, isLast: false }, call);
        if (taken.batch.finishedTaskIds.length > 0) return await reading;
        if (taken.bytes < BUSY_BATCH_BYTES) await clock.sleep(COLLECT_MS, signal);
      }
    } finally {
      over.abort();
    }
  }
}

/** Whether the leader rejected the request permanently, so that a retry is pointless. */
function isRefusal(error: unknown): boolean {
  return error instanceof RpcError && (error.code === 'not-found' || error.code === 'invalid-argument');
}
