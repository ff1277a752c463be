import type { Clock } from '@skep/ports';
import { NodeRefusedError } from '../../state/node-refusals.ts';

/** Twice the time after which a worker gives up and reconnects. An older attempt does not show that it is alive. */
const WAIT_MS_MAX = 10_000;

/** The nodes whose registration is pending. They count as alive, although they have no session yet. */
export class WaitingNodes {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Each node's newest attempt. An earlier one may still be pending because it has not noticed its dead stream. */
  private readonly attempts = new Map<string, { readonly sinceMs: number }>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock;
  }

  /** The IDs of the waiting nodes, except those that have waited too long. */
  get nodeIds(): ReadonlySet<string> {
    const oldestMs = this.clock.monotonicMs() - WAIT_MS_MAX;
    return new Set([...this.attempts].filter(([, { sinceMs }]) => sinceMs > oldestMs).map(([nodeId]) => nodeId));
  }

  /** Counts the node as waiting while `act` runs. It goes on counting after a refusal: its containers serve. */
  async during<T>(nodeId: string, act: () => Promise<T>): Promise<T> {
    const attempt = { sinceMs: this.clock.monotonicMs() };
    this.attempts.set(nodeId, attempt);
    let isRefused = false;
    try {
      return await act();
    } catch (error) {
      isRefused = error instanceof NodeRefusedError;
      throw error;
    } finally {
      if (!isRefused && this.attempts.get(nodeId) === attempt) this.attempts.delete(nodeId);
    }
  }
}
