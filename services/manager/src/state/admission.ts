/**
 * A FIFO semaphore. It limits work that thousands of nodes request at once, and that would otherwise starve everything
 * else: a waiting worker costs nothing, but a proposal in the Raft log does.
 */
export class Admission {
  private readonly max: number;
  private admitted = 0;
  private readonly waiting = new Set<() => void>();

  constructor(max: number) {
    this.max = max;
  }

  /** The number of callers that are waiting for a permit. */
  get waitingCount(): number {
    return this.waiting.size;
  }

  /** Runs `act` once a permit is free. Returns false without running it if the signal aborts first. */
  async run(act: () => Promise<void>, signal: AbortSignal): Promise<boolean> {
    if (!(await this.turn(signal))) return false;
    try {
      await act();
      return true;
    } finally {
      this.release();
    }
  }

  private async turn(signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return false;
    if (this.admitted < this.max) {
      this.admitted += 1;
      return true;
    }
    return new Promise((resolve) => {
      const giveUp = (): void => {
        this.waiting.delete(goOn);
        resolve(false);
      };
      const goOn = (): void => {
        signal.removeEventListener('abort', giveUp);
        resolve(true);
      };
      this.waiting.add(goOn);
      signal.addEventListener('abort', giveUp, { once: true });
    });
  }

  /** Hands the permit directly to the next waiter, so that a new caller cannot overtake it. */
  private release(): void {
    const [next] = this.waiting;
    if (next === undefined) {
      this.admitted -= 1;
      return;
    }
    this.waiting.delete(next);
    next();
  }
}
