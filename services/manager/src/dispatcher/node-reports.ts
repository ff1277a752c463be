import type { SessionRequest } from '@skep/contracts';
import { DirtyKeys } from '../reconcile/dirty-keys.ts';

/** What a node says of itself, which belongs into its object. */
export type NodeReport = Extract<SessionRequest, { readonly kind: 'description-changed' | 'container-attachments' }>;

/**
 * What a node has said of itself and is yet to be written, the newest of each kind. It waits here and not in the
 * stream, where the node's heartbeats would wait behind it.
 */
export class NodeReports {
  private readonly newest = new Map<NodeReport['kind'], NodeReport>();
  private readonly news = new DirtyKeys();

  put(report: NodeReport): void {
    this.newest.set(report.kind, report);
    this.news.mark(report.kind);
  }

  /** Has one after the other written until the signal aborts. Rejects when `write` does. */
  async run(write: (report: NodeReport) => Promise<unknown>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.news.wait(undefined, signal);
      this.news.take();
      for (const [kind, report] of this.newest) {
        this.newest.delete(kind);
        await write(report);
      }
    }
  }
}
