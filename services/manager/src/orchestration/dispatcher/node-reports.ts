import type { SessionRequest } from '@skep/contracts';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';

/** A node's report about itself, which is stored in its node object. */
export type NodeReport = Extract<SessionRequest, { readonly kind: 'description-changed' | 'container-attachments' }>;

/**
 * A node's reports that are not written yet, only the newest of each kind. They are buffered here so that they do not
 * block the heartbeats behind them in the stream.
 */
export class NodeReports {
  private readonly newest = new Map<NodeReport['kind'], NodeReport>();
  private readonly dirty = new DirtyKeys();

  put(report: NodeReport): void {
    this.newest.set(report.kind, report);
    this.dirty.mark(report.kind);
  }

  /** Writes the reports one at a time until the signal aborts. Rejects if `write` does. */
  async run(write: (report: NodeReport) => Promise<unknown>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.dirty.wait(undefined, signal);
      this.dirty.take();
      for (const [kind, report] of this.newest) {
        this.newest.delete(kind);
        await write(report);
      }
    }
  }
}
