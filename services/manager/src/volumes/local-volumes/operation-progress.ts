/** The part of an operation's state that is not stored. */
export interface Progress {
  readonly doneBytes: number;
  /** 0 if unknown. */
  readonly totalBytes: number;
  /** The host name of a node that must return first; empty if none. */
  readonly awaitedNode: string;
  /** Anything else that it waits for; empty if nothing. */
  readonly awaited: string;
}

const UNKNOWN: Progress = { doneBytes: 0, totalBytes: 0, awaitedNode: '', awaited: '' };

/** How far the operations on volumes have come. Only the leader knows. */
export class OperationProgress {
  private readonly byOperation = new Map<string, Progress>();

  of(operationId: string): Progress {
    return this.byOperation.get(operationId) ?? UNKNOWN;
  }

  /** The combined progress of the parts of one operation. Its total is unknown if that of a working part is. */
  ofAll(operationIds: readonly string[]): Progress {
    const parts = operationIds.map((id) => this.of(id));
    const hasTotal = parts.every(({ doneBytes, totalBytes }) => doneBytes === 0 || totalBytes > 0);
    return parts.reduce(
      (a, b) => ({
        doneBytes: a.doneBytes + b.doneBytes,
        totalBytes: hasTotal ? a.totalBytes + b.totalBytes : 0,
        awaitedNode: a.awaitedNode || b.awaitedNode,
        awaited: a.awaited || b.awaited,
      }),
      UNKNOWN,
    );
  }

  report(operationId: string, progress: Partial<Progress>): void {
    this.byOperation.set(operationId, { ...this.of(operationId), ...progress });
  }

  forget(operationId: string): void {
    this.byOperation.delete(operationId);
  }
}
