import { AssertionError } from '@skep/base';
import type { PrepullOrder, PrepullStatus } from '@skep/contracts';
import { deepEqual, describeMisfit } from '@skep/objects';
import { type Clock, EngineError, type Logger } from '@skep/ports';
import { retryDelayMs } from '@skep/task-machine';
import type { OnPull } from './pull-traffic.ts';
import { ERROR_LENGTH_MAX } from '../base/error-length.ts';
import { type ImageDependencies, PULL_ATTEMPTS_MAX, PULL_NEWS_PERIOD_MS, prepareImage } from './prepare-image.ts';

export interface PrepullerDependencies extends ImageDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onStatus: (taskId: string, status: PrepullStatus) => void;
  /** A broken assertion, which ends the worker. */
  readonly onFailure: (error: unknown) => void;
}

type Report = Omit<PrepullStatus, 'orderedAtMs'>;

interface Prepull {
  readonly stop: AbortController;
  /** The latest order for the image. */
  order: PrepullOrder;
  /** Unset until there is something to report. */
  report?: Report;
}

/** Pulls the new images of updates while the old tasks still run, and reports on each pull. */
export class Prepuller {
  private readonly parts: PrepullerDependencies;
  /** By service and image. A finished pull stays until its order is withdrawn, so that it is not repeated. */
  private readonly pulls = new Map<string, Prepull>();

  constructor(parts: PrepullerDependencies) {
    this.parts = parts;
  }

  /** Starts the pulls of new orders, and cancels those that are no longer ordered. A changed order keeps its pull. */
  follow(orders: readonly PrepullOrder[], signal: AbortSignal): void {
    const ordered = new Map(orders.map((order) => [`${order.serviceId} ${order.image} ${order.imageId}`, order]));
    for (const [key, { stop }] of this.pulls) {
      if (ordered.has(key)) continue;
      stop.abort();
      this.pulls.delete(key);
    }
    for (const [key, order] of ordered) {
      const known = this.pulls.get(key);
      const isRenewed = known?.order.orderedAtMs !== order.orderedAtMs;
      if (known === undefined || (isRenewed && known.report?.done === true)) {
        const prepull = { order, stop: new AbortController() };
        this.pulls.set(key, prepull);
        this.pullAndReport(prepull, AbortSignal.any([signal, prepull.stop.signal])).catch(this.parts.onFailure);
      } else if (isRenewed || known.order.taskId !== order.taskId) {
        known.order = order;
        if (known.report !== undefined) this.report(known, known.report);
      }
    }
  }

  private report(prepull: Prepull, report: Report): void {
    prepull.report = report;
    this.parts.onStatus(prepull.order.taskId, { ...report, orderedAtMs: prepull.order.orderedAtMs });
  }

  private async pullAndReport(prepull: Prepull, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.parts;
    const { serviceId, image } = prepull.order;
    let status: Report = { done: false, pulledBytes: 0, error: '' };
    let reportedAtMs = clock.monotonicMs();
    // Later failures are not reported, because the update would count each report as progress.
    const onFirstFailure = (error: string): void =>
      this.report(prepull, { ...status, error: error.slice(0, ERROR_LENGTH_MAX) });
    const error = await this.pull(prepull, signal, onFirstFailure, (pulledBytes, aheadBytes, transfer) => {
      const hasMoved = aheadBytes > 0 || pulledBytes > status.pulledBytes;
      if (transfer === undefined && (!hasMoved || clock.monotonicMs() < reportedAtMs + PULL_NEWS_PERIOD_MS)) return;
      reportedAtMs = clock.monotonicMs();
      const { transfer: _, ...rest } = status;
      status = aheadBytes > 0 ? { ...status, aheadBytes } : { ...rest, pulledBytes, ...(transfer && { transfer }) };
      this.report(prepull, status);
    });
    if (signal.aborted) return;
    if (error !== '') logger.warn('prepull-failed', { serviceId, image, error });
    this.report(prepull, { ...status, done: true, error: error.slice(0, ERROR_LENGTH_MAX) });
  }

  /**
   * Describes why the image cannot run on this node's platform, since an engine pulls it regardless. If the old image
   * has the same platforms, the node evidently runs them, perhaps by emulation.
   */
  private async findMisfit(
    { image, formerImage }: PrepullOrder,
    reference: string,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    if (formerImage === undefined) return undefined;
    const { engine } = this.parts;
    const platforms = await engine.findImagePlatforms(reference, signal);
    if (deepEqual(platforms, await engine.findImagePlatforms(formerImage, signal))) return undefined;
    const { platform } = await engine.describe(signal);
    return describeMisfit(image, platforms, { platform });
  }

  /** Returns why the image cannot be pulled. Empty on success, and for a failure that says nothing about the image. */
  private async pull(
    prepull: Prepull,
    signal: AbortSignal,
    onFirstFailure: (error: string) => void,
    onPull: OnPull,
  ): Promise<string> {
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      try {
        const reference = await prepareImage(this.parts, prepull.order, signal, onPull);
        return (await this.findMisfit(prepull.order, reference, signal)) ?? '';
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        if (!(error instanceof EngineError)) return '';
        if (error.retry === 'terminal') return error.message;
        if (error.code === 'unavailable') return '';
        if (attempt === PULL_ATTEMPTS_MAX) return `${error.message} (gave up after ${attempt} attempts)`;
        if (attempt === 1 && !signal.aborted) onFirstFailure(error.message);
      }
      await this.parts.clock.sleep(retryDelayMs(attempt), signal);
    }
    return '';
  }
}
