import type { TaskStatus } from '@skep/contracts';
import type { Clock } from '@skep/ports';
import { noteProgress } from '@skep/task-machine';

/** A pull that has received nothing for this long, while others have, is waiting for them. */
const QUEUED_AFTER_MS = 10_000;

/**
 * Told before a pull begins, with no bytes yet, and of how far it has come as often as the engine tells. While it waits
 * for other pulls, `aheadBytes` is what those have received meanwhile; otherwise it is 0.
 */
export type OnPull = (pulledBytes: number, aheadBytes: number) => void;

interface Pull {
  readonly onPull: OnPull;
  pulledBytes: number;
  aheadBytes: number;
  movedAtMs: number;
}

/** The node's pulls and copies. One that waits for a permit or a download slot advances as long as the others do. */
export class PullTraffic {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly pulls = new Set<Pull>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock;
  }

  /** Runs one pull, including its wait for a turn. `act` reports the bytes that it has received. */
  async follow<T>(onPull: OnPull, act: (onProgress: (pulledBytes: number) => void) => Promise<T>): Promise<T> {
    const pull: Pull = { onPull, pulledBytes: 0, aheadBytes: 0, movedAtMs: this.clock.monotonicMs() };
    this.pulls.add(pull);
    try {
      onPull(0, 0);
      return await act((pulledBytes) => this.note(pull, pulledBytes));
    } finally {
      this.pulls.delete(pull);
    }
  }

  private note(pull: Pull, pulledBytes: number): void {
    const gainedBytes = pulledBytes - pull.pulledBytes;
    pull.pulledBytes = pulledBytes;
    pull.onPull(pulledBytes, 0);
    if (gainedBytes <= 0) return;
    pull.movedAtMs = this.clock.monotonicMs();
    for (const other of this.pulls) {
      if (pull.movedAtMs - other.movedAtMs < QUEUED_AFTER_MS) continue;
      other.aheadBytes += gainedBytes;
      other.onPull(other.pulledBytes, other.aheadBytes);
    }
  }
}

/** The managers take a new message with `pulledBytes` for progress, so an update's deadline starts again. */
export function noteQueuedPull(status: TaskStatus, image: string, aheadBytes: number): TaskStatus {
  const message = `pulling image ${image}: waiting for other pulls, ${Math.ceil(aheadBytes / 1024)} KiB so far`;
  return { ...noteProgress(status, message), pulledBytes: status.pulledBytes ?? 0 };
}
