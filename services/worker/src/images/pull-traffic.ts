import type { ImageTransfer, TaskStatus } from '@skep/contracts';
import { isTransferred } from '@skep/objects';
import type { Clock } from '@skep/ports';
import { noteProgress } from '@skep/task-machine';

/** A pull that has received nothing for this long, while others have, is waiting for them. */
const QUEUED_AFTER_MS = 10_000;
/**
 * Each report is a write to the store. Their rate does not grow with the cluster, because the leader runs only a few
 * copies at a time, and only the few tasks that hold one of their node's permits to pull hear of one.
 */
const TRANSFER_NEWS_PERIOD_MS = 2_000;

/**
 * Told before a pull begins, with no bytes yet, and of how far it has come as often as the engine tells. While it waits
 * for other pulls, `aheadBytes` is what those have received meanwhile; otherwise it is 0. A call with a `transfer` is
 * rare enough to be reported.
 */
export type OnPull = (pulledBytes: number, aheadBytes: number, transfer?: ImageTransfer) => void;

/** Told of the bytes that a pull or a copy has received. Only a copy by layers has a `transfer`. */
export type OnReceived = (receivedBytes: number, transfer?: ImageTransfer) => void;

interface Pull {
  readonly onPull: OnPull;
  pulledBytes: number;
  aheadBytes: number;
  movedAtMs: number;
  told?: { readonly transfer: ImageTransfer; readonly atMs: number };
}

/** The node's pulls and copies. One that waits for a permit or a download slot advances as long as the others do. */
export class PullTraffic {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly pulls = new Set<Pull>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock;
  }

  /** Runs one pull, including its wait for a turn. `act` reports the bytes that it has received. */
  async follow<T>(onPull: OnPull, act: (onProgress: OnReceived) => Promise<T>): Promise<T> {
    const pull: Pull = { onPull, pulledBytes: 0, aheadBytes: 0, movedAtMs: this.clock.monotonicMs() };
    this.pulls.add(pull);
    try {
      onPull(0, 0);
      return await act((pulledBytes, transfer) => this.note(pull, pulledBytes, transfer));
    } finally {
      this.pulls.delete(pull);
    }
  }

  private note(pull: Pull, pulledBytes: number, transfer: ImageTransfer | undefined): void {
    const gainedBytes = pulledBytes - pull.pulledBytes;
    pull.pulledBytes = pulledBytes;
    if (transfer === undefined) pull.onPull(pulledBytes, 0);
    else this.maybeTell(pull, transfer);
    if (gainedBytes <= 0) return;
    pull.movedAtMs = this.clock.monotonicMs();
    for (const other of this.pulls) {
      if (pull.movedAtMs - other.movedAtMs < QUEUED_AFTER_MS) continue;
      other.aheadBytes += gainedBytes;
      other.onPull(other.pulledBytes, other.aheadBytes);
    }
  }

  /** A transfer that stands still is not told again, because each report counts as progress. */
  private maybeTell(pull: Pull, transfer: ImageTransfer): void {
    const { told } = pull;
    const atMs = this.clock.monotonicMs();
    if (told !== undefined) {
      const hasMoved = transfer.doneBytes !== told.transfer.doneBytes;
      const hasEnded = isTransferred(transfer) && (hasMoved || !isTransferred(told.transfer));
      if (!hasEnded && (!hasMoved || atMs < told.atMs + TRANSFER_NEWS_PERIOD_MS)) return;
    }
    pull.told = { transfer, atMs };
    pull.onPull(transfer.doneBytes, 0, transfer);
  }
}

/** The managers take a new message with `pulledBytes` for progress, so an update's deadline starts again. */
export function noteQueuedPull(status: TaskStatus, image: string, aheadBytes: number): TaskStatus {
  const message = `pulling image ${image}: waiting for other pulls, ${Math.ceil(aheadBytes / 1024)} KiB so far`;
  return { ...noteProgress(status, message), pulledBytes: status.pulledBytes ?? 0 };
}
