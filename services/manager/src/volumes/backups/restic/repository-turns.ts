import { Permits } from '@skep/adapter-system';

/** Orders the leader's use of the repository, because restic fails on a lock instead of waiting for it. */
export class RepositoryTurns {
  /** Held from reading the locks until the abandoned ones are removed. */
  readonly unlocking = new Permits(1);
  private readonly gate = new Permits(1);
  private sharerCount = 0;
  private isTaken = false;

  /** Whether a backup or restore uses the repository, or waits for it. */
  get isWanted(): boolean {
    return this.sharerCount > 0;
  }

  /** For backups and restores, which can overlap. */
  async share<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    this.sharerCount += 1;
    try {
      await this.gate.hold(signal, () => Promise.resolve());
      return await work();
    } finally {
      this.sharerCount -= 1;
    }
  }

  /** For tagging, forgetting and pruning. Resolves with undefined at once if the repository is in use. */
  async tryAlone<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T | undefined> {
    if (this.isWanted || this.isTaken) return undefined;
    this.isTaken = true;
    try {
      return await this.gate.hold(signal, work);
    } finally {
      this.isTaken = false;
    }
  }
}
