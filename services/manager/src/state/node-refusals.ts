import type { NodeRefusal } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { type Clock, RpcError } from '@skep/ports';
import { updateOf } from '@skep/store';
import { PROPOSAL_DEADLINE_MS } from './reconcile/propose-changes.ts';
import type { ReplicatedStore } from './replicated-store.ts';

/** A stored refusal stays at least this long, so that a refused node cannot fill the log. */
const REPLACE_AFTER_MS = 60_000;

interface RefusedNode extends NodeRefusal {
  readonly nodeId: string;
  /** When the certificate that was refused expires. */
  readonly certificateUntilMs?: number;
}

/** Turns away a node whose identity is proven. The message is for that node, and `refused` for `swarmctl status`. */
export class NodeRefusedError extends RpcError {
  readonly refused: RefusedNode;

  constructor(message: string, refused: RefusedNode) {
    super('permission-denied', message);
    this.refused = refused;
  }
}

/** Stores in a node's status why the leader turns it away. A registration replaces the whole status. */
export class NodeRefusals {
  private readonly store: ReplicatedStore;
  private readonly clock: Clock;
  private readonly writing = new Set<string>();

  constructor({ store, clock }: { readonly store: ReplicatedStore; readonly clock: Clock }) {
    this.store = store;
    this.clock = clock;
  }

  /** Runs `admit`, and records a NodeRefusedError before passing it on. */
  async recording<T>(admit: () => T | Promise<T>): Promise<T> {
    try {
      return await admit();
    } catch (error) {
      if (error instanceof NodeRefusedError) await this.record(error.refused);
      throw error;
    }
  }

  private async record({ nodeId, certificateUntilMs = Infinity, ...refusal }: RefusedNode): Promise<void> {
    const { store, clock, writing } = this;
    const node = store.view.get('node', nodeId);
    if (node === undefined || writing.has(nodeId)) return;
    const { status, description, meta } = node;
    // Record nothing if the caller is only a copy of the machine, such as an old disk image.
    if (status.state === 'ready' || certificateUntilMs < (description?.certificateExpiresAtMs ?? 0)) return;
    const isRecent = Math.abs(clock.wallTimeMs() - meta.updatedAtMs) < REPLACE_AFTER_MS;
    if (status.refusal !== undefined && (isRecent || deepEqual(status.refusal, refusal))) return;
    writing.add(nodeId);
    const change = updateOf('node', { ...node, status: { ...status, refusal } });
    // The node asks again, which makes up for a write that fails.
    await store.propose(change, { deadlineMs: PROPOSAL_DEADLINE_MS }).catch(() => undefined);
    writing.delete(nodeId);
  }
}
